// What a peer does about itself when its clock, its address or an earlier boot of it turn out wrong.

import type { Limits } from "../base/limits.js";
import type { NativeTiming } from "../base/native-timing.js";
import { FUTURE_WARNING_MS } from "../base/native-timing.js";
import type { RejectionReason } from "../base/rejection.js";
import type { FormerMembers } from "../discovery/former-members.js";
import type { SeedDials } from "../discovery/seed-dials.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkTable } from "../links/link-table.js";
import type { History } from "../membership/history.js";
import type { MemberRecord, SentRecord } from "../membership/member-record.js";
import type { MembershipTable } from "../membership/membership-table.js";
import {
  MAX_COUNTER,
  risenAbove,
  versionAboveFormer,
  wholeRecord,
} from "../membership/own-member.js";
import type { NodeView } from "../node-view.js";
import type { RumorQueue } from "../replication/rumor-queue.js";
import type { Updates } from "../updates/updates.js";
import type { AddressConflict } from "./address-conflict.js";
import type { ClaimKind, Refutation } from "./refutation.js";
import type { WallClock } from "./wall-clock.js";
import type { Warnings } from "./warnings.js";

/** How often a peer rises above an earlier boot's version at most. Two peers at one address would do so for ever. */
const MAX_FORMER_BOOTS = 16;

/** The dependencies of {@link SelfCorrection}. */
export interface SelfCorrectionContext {
  readonly address: string;
  readonly former: FormerMembers;
  readonly history: History;
  readonly limits: Limits;
  readonly links: LinkTable;
  pingAtMs: number;
  readonly rumors: RumorQueue<SentRecord>;
  readonly seeds: SeedDials;
  readonly table: MembershipTable;
  readonly timing: NativeTiming;
  readonly updates: Updates;
  readonly refutation: Refutation;
  readonly addressConflict: AddressConflict;
  readonly wallClock: WallClock;
  readonly warnings: Warnings;
  readonly control: LinkControl;
  readonly view: NodeView;
}

/** Corrects this peer's own record and state. */
export class SelfCorrection {
  readonly #parts: SelfCorrectionContext;
  /** How often we rose above an earlier boot of ours. */
  #formerBoots = 0;

  constructor(parts: SelfCorrectionContext) {
    this.#parts = parts;
  }

  /** Raises our version: peers that know no incarnations hold us dead. */
  raiseVersion(version: number, now: number): void {
    const { own } = this.#parts.table;
    if (version <= own.version || version > MAX_COUNTER) return;
    this.#parts.updates.tell({ ...own, version }, now);
  }

  /**
   * A peer that heard nothing for longer than tombstones last cannot know which of its members died and were
   * forgotten meanwhile. It learns the list anew, and dials its former members.
   */
  forgetOfOld(now: number): void {
    const reason = "nobody was heard for longer than the dead are remembered";
    this.#seek(
      this.#parts.table.forgetWhere(({ status }) => status === "live", reason),
      now,
    );
  }

  /** Looks for these former members, which may still be alive. */
  #seek(addresses: readonly string[], now: number): void {
    const remainingMs = this.#parts.timing.deadRetentionMs;
    for (const address of addresses) this.#parts.former.add({ address, remainingMs }, now);
  }

  /**
   * Our wall clock changed. If our generation now lies in the far future, no peer accepts it, so we begin a new
   * one in the present. So do the peers that accepted it, since their clocks were equally wrong.
   */
  onClockChanged(now: number): void {
    this.warnOfClock(now);
    // Peers that rely on the time in our earlier hello may follow the change.
    this.#parts.control.tellHello();
    const reason = "its clock is far ahead";
    // No peer would accept the times that the old clock wrote, such as a tombstone's expiry.
    const isRefused = (record: MemberRecord) =>
      this.#parts.wallClock.faultOf(record, now) !== undefined;
    this.#seek(this.#parts.table.forgetWhere(isRefused, reason), now);
    this.#beginInPresent(now);
  }

  #beginInPresent(now: number): void {
    const { own } = this.#parts.table;
    if (!this.#parts.wallClock.isAhead(own.generation, now)) return;
    const generation = Math.max(1, Math.floor(this.#parts.wallClock.wallMs(now)));
    this.#parts.table.restate({ ...own, generation, incarnation: 0 });
    this.#parts.rumors.add(wholeRecord(this.#parts.table.own), undefined, false, now);
  }

  /** Legacy peers ignore our record if it is older than the one that they hold of an earlier boot. */
  riseAboveFormer(former: MemberRecord, now: number): void {
    const version = versionAboveFormer(this.#parts.table.own, former);
    if (
      version === undefined ||
      this.#parts.view.isLeaving ||
      this.#formerBoots >= MAX_FORMER_BOOTS
    )
      return;
    this.#formerBoots += 1;
    this.raiseVersion(version, now);
  }

  /**
   * Dials neighbours that we have no outbound link to, because only the clocks of peers that we dialled are trusted.
   */
  dialForClocks(count: number, now: number): void {
    const dialled = new Set(
      Array.from(this.#parts.links.values(), (link) =>
        link.isOutbound ? link.address : undefined,
      ),
    );
    const others = [...this.#parts.table.neighbours()].filter((address) => !dialled.has(address));
    for (const address of others.slice(0, count)) this.#parts.control.openOther(address, now);
  }

  /**
   * Called once a period with how far most linked peers' time is from ours; undefined if it is not. Inbound
   * peers can claim anything, so we do not believe them, but an operator who reads the warning can check.
   */
  onClocksCompared(leadMs: number | undefined, now: number): void {
    // Clocks that are hours apart may agree on a time by which our own start lies in the far future.
    this.#beginInPresent(now);
    if (leadMs === undefined) return this.#parts.warnings.clear("clock-wrong", "doubted");
    const hours = Math.abs(leadMs / 3_600_000).toFixed(1);
    const message = `those that are linked to this peer go by a time that is ${hours} h ${leadMs > 0 ? "ahead of" : "behind"} its own, and do not list it, or it not them: set the clock that is wrong`;
    this.#parts.warnings.raise("clock-wrong", "doubted", message, now, "stays");
  }

  warnOfClock(now: number): void {
    const { systemFault } = this.#parts.wallClock;
    if (systemFault === undefined) return this.#parts.warnings.clear("clock-wrong", "");
    const message = `this machine's clock is ${systemFault} the clocks of most others, and this peer uses theirs: set it`;
    this.#parts.warnings.raise("clock-wrong", "", message, now, "stays");
  }

  /** No boot begins in the future: an earlier one had a clock that was ahead, or somebody lies. */
  warnOfFuture({ generation }: MemberRecord, from: string, now: number): void {
    const leadMs = generation - this.#parts.wallClock.wallMs(now);
    if (leadMs <= FUTURE_WARNING_MS || generation <= this.#parts.table.own.generation) return;
    const hours = (leadMs / 3_600_000).toFixed(1);
    const message = `${from} reports a start of this peer that is ${hours} h ahead: unless this machine's clock was ahead before, that peer or its source is lying`;
    this.#parts.warnings.raise("generation-ahead", "", message, now);
  }

  /** Handles another peer's claim about us. */
  onClaim(record: MemberRecord, claimKind: ClaimKind, from: string, now: number): void {
    const { view, table, refutation, addressConflict, updates } = this.#parts;
    if (view.isLeaving) return;
    // A live record that we did not write, or a later boot, means another process at our address, or a wrong clock.
    const isLater = record.generation > table.own.generation;
    const isOther = (record.status === "live" || isLater) && !refutation.isDeclaredFailed;
    const isOutdone = isOther && risenAbove(table.own, record) !== undefined;
    if (isOutdone) addressConflict.onOutdone(record, now);
    else if (record.status === "live" && claimKind === "reported") updates.confirmOwn(from);
    else refutation.onClaim(record, claimKind, from, now);
  }

  dialOwnAddress(now: number): void {
    this.#parts.control.open(this.#parts.address, { type: "own-address" }, false, now);
  }

  riseAbove(claim: MemberRecord, now: number): void {
    const risen = risenAbove(this.#parts.table.own, claim);
    if (risen !== undefined) this.#parts.updates.tell(risen, now);
  }

  /** The process that yields checks again, and so renews the warning at both ends while both run. */
  onConflict(message: string, now: number): void {
    this.#parts.warnings.raise("address-taken", "", message, now);
  }

  /** Another process answers at our address, so peers that hear of us reach that process. */
  onYield(now: number): void {
    const reason = "another process goes by the address of this peer, which keeps still";
    for (const link of [...this.#parts.links.values()]) this.#parts.control.close(link, reason);
    for (const { address } of [...this.#parts.table.entries()]) {
      if (address === this.#parts.address || !this.#parts.view.lists(address)) continue;
      this.#parts.history.add(address, { type: "out-of-reach" }, now);
      this.#parts.table.setUnreachable(address, true, reason);
    }
    this.#parts.seeds.hurry(now);
  }

  /** We are alone at our address again, and start a new generation. */
  onResume(now: number): void {
    this.#parts.warnings.clear("address-taken", "");
    const generation = Math.max(
      this.#parts.table.own.generation + 1,
      Math.floor(this.#parts.wallClock.wallMs(now)),
    );
    this.#parts.updates.tell({ ...this.#parts.table.own, generation, incarnation: 0 }, now);
    this.#parts.pingAtMs = now + this.#parts.timing.pingPeriodMs;
    this.#parts.seeds.hurry(now);
  }

  /** We rejected a record of a member. `explain` shows why, and we warn if only an operator can help. */
  onRefused(record: MemberRecord, fault: RejectionReason, from: string, now: number): void {
    const { address, status } = record;
    if (status !== "live") return;
    const reason = this.#rejectionOf(record, fault, now);
    const isFirstHand = from === address;
    // A third-party record may be invented, but its size is a fact.
    const isKept = isFirstHand || (fault === "metadata-full" && this.#parts.view.lists(address));
    if (isKept && this.#parts.history.of(address).at(-1)?.type !== "rejected") {
      this.#parts.history.add(address, { type: "rejected", reason, by: from }, now);
    }
    if (fault === "metadata-full") {
      const message = `${reason}: members with more than their share of it are not listed, and changes that need more are rejected`;
      this.#parts.warnings.raise("metadata-full", "", message, now);
    }
    // Warn only of a member's own record. If a third party relayed it, that peer gets the warning.
    if (fault !== "generation-out-of-range" || !isFirstHand) return;
    const message = `${address} is not listed, since ${reason}`;
    this.#parts.warnings.raise("clock-wrong", address, message, now);
  }

  #rejectionOf({ generation }: MemberRecord, fault: RejectionReason, now: number): string {
    const { maxMetadataOfAllBytes, maxMembers } = this.#parts.limits;
    switch (fault) {
      case "generation-out-of-range": {
        const leadMs = generation - this.#parts.wallClock.wallMs(now);
        const hours = (leadMs / 3_600_000).toFixed(1);
        return `it says that it was started ${hours} h from now: set the clock of its machine, and start it again`;
      }
      case "metadata-full":
        return `the metadata of all members has reached its limit (limits.maxMetadataOfAllBytes, ${maxMetadataOfAllBytes})`;
      case "members-full":
        return `there are as many members as there may be (limits.maxMembers, ${maxMembers})`;
      default:
        return `it breaks a rule (${fault})`;
    }
  }
}
