// Handles other peers' records of this peer's address: claims about it, an earlier boot, or a rival process.

import { FUTURE_WARNING_MS } from "../../../base/core/native-timing.js";
import { type LinkControl, YIELDED_REASON } from "../links/link-control.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import type { MemberRecord } from "../table/member-record.js";
import { MAX_COUNTER, risenAbove, versionAboveFormer } from "../table/own-member.js";
import { AddressConflict, type ConflictActions } from "./address-conflict.js";
import type { ClaimKind, Refutation } from "./refutation.js";

/** How often a peer rises above an earlier boot's version at most. Two peers at one address would do so for ever. */
const MAX_FORMER_BOOTS = 16;

/** The dependencies of {@link SelfCorrection}. */
export interface SelfCorrectionContext
  extends ModuleContext<"table" | "wallClock" | "history" | "warnings" | "seedSchedule" | "links"> {
  readonly control: LinkControl;
  readonly rumorSender: RumorSender;
  readonly refutation: Refutation;
}

/** Corrects this peer's own record. */
export class SelfCorrection implements Module, ConflictActions {
  readonly #context: SelfCorrectionContext;
  readonly #conflict: AddressConflict;
  /** How often we rose above an earlier boot of ours. */
  #formerBoots = 0;

  readonly facts: FactHandlers = {
    "own-address-claimed": ({ link, hello: { generation }, isOurs }, now) => {
      // An answer from another address does not show which process is at ours.
      const isAtOurs = link.isOutbound && link.address === this.#context.address;
      const ip = link.isOutbound ? undefined : link.host;
      this.#conflict.onAnswer({ isOurs, generation, ip }, isAtOurs, now);
    },
    "dial-ended": ({ purpose, outcome }, now) => {
      const isAnswered = outcome === "served" || outcome === "self";
      if (purpose.type === "own-address" && !isAnswered) this.#conflict.onNoAnswer(now);
    },
  };

  constructor(context: SelfCorrectionContext, now: number) {
    this.#context = context;
    this.#conflict = new AddressConflict(context.address, context.wallClock.wallMs(now), this);
  }

  nextAtMs(): number {
    return this.#conflict.nextAtMs();
  }

  onTimeout(now: number): void {
    this.#conflict.onTimeout(now);
  }

  /** Raises our version: peers that know no incarnations hold us dead. */
  raiseVersion(version: number, now: number): void {
    const { own } = this.#context.table;
    if (version <= own.version || version > MAX_COUNTER) return;
    this.#context.rumorSender.announce({ ...own, version }, now);
  }

  /** Handles another peer's record of our address. */
  onClaim(record: MemberRecord, claimKind: ClaimKind, from: string, now: number): void {
    const { table, wallClock, refutation, links, control, rejections, state } = this.#context;
    // These two apply even to a record that is rejected below.
    this.#warnOfFuture(record, from, now);
    if (!state.isLeaving) this.#riseAboveFormer(record, now);
    const fault = wallClock.ownFaultOf(record, now);
    if (fault !== undefined) return rejections.add(fault, record.address);
    if (state.isLeaving) return;
    // A live record that we did not write, or a later boot, means another process at our address, or a wrong clock.
    const isLater = record.generation > table.own.generation;
    const isOther = (record.status === "live" || isLater) && !table.isDeclaredFailed;
    const isOutdone = isOther && risenAbove(table.own, record) !== undefined;
    if (isOutdone) this.#conflict.onOutdone(record, now);
    else if (record.status === "live" && claimKind === "reported") {
      // A linked peer that heard our update from a third party waits for us to confirm it.
      const link = links.readyTo(from);
      if (link !== undefined) control.sendRecord(link, table.own);
    } else refutation.onClaim(record, claimKind, from, now);
  }

  /** Legacy peers ignore our record if it is older than the one that they hold of an earlier boot. */
  #riseAboveFormer(former: MemberRecord, now: number): void {
    const version = versionAboveFormer(this.#context.table.own, former);
    if (version === undefined || this.#formerBoots >= MAX_FORMER_BOOTS) return;
    this.#formerBoots += 1;
    this.raiseVersion(version, now);
  }

  /** No boot begins in the future: an earlier one had a clock that was ahead, or somebody lies. */
  #warnOfFuture({ generation }: MemberRecord, from: string, now: number): void {
    const leadMs = generation - this.#context.wallClock.wallMs(now);
    if (leadMs <= FUTURE_WARNING_MS || generation <= this.#context.table.own.generation) return;
    const hours = (leadMs / 3_600_000).toFixed(1);
    const message = `${from} reports a start of this peer that is ${hours} h ahead: unless this machine's clock was ahead before, that peer or its source is lying`;
    this.#context.warnings.raise("generation-ahead", "", message, now);
  }

  dialOwnAddress(now: number): void {
    this.#context.control.open(this.#context.address, { type: "own-address" }, false, now);
  }

  riseAbove(claim: MemberRecord, now: number): void {
    const risen = risenAbove(this.#context.table.own, claim);
    if (risen !== undefined) this.#context.rumorSender.announce(risen, now);
  }

  /** The process that yields checks again, and so renews the warning at both ends while both run. */
  onConflict(message: string, now: number): void {
    this.#context.warnings.raise("address-taken", "", message, now);
  }

  /** Another process answers at our address, so peers that hear of us reach that process. */
  onYield(now: number): void {
    const { table, links, control, history, seedSchedule, state } = this.#context;
    state.hasYielded = true;
    for (const link of [...links.values()]) control.close(link, YIELDED_REASON);
    for (const { address } of [...table.entries()]) {
      if (address === table.own.address || table.live(address) === undefined) continue;
      history.add(address, { type: "out-of-reach" }, now);
      table.setUnreachable(address, true, YIELDED_REASON);
    }
    seedSchedule.hurry(now);
  }

  /** We are alone at our address again, and start a new generation. */
  onResume(now: number): void {
    const { table, wallClock, warnings, rumorSender, seedSchedule, state, outbox } = this.#context;
    state.hasYielded = false;
    warnings.clear("address-taken", "");
    const generation = Math.max(table.own.generation + 1, Math.floor(wallClock.wallMs(now)));
    rumorSender.announce({ ...table.own, generation, incarnation: 0 }, now);
    seedSchedule.hurry(now);
    outbox.report({ type: "resumed" });
  }
}
