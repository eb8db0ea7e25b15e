// Handles the member records that other peers hold for this peer's address. Such a record may describe this peer, an
// earlier process instance at this address, or another running process that uses the same address.

import { FUTURE_WARNING_MS } from "../../../base/core/timing/native-timing.js";
import { type LinkControl, YIELDED_REASON } from "../links/link-control.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import type { MemberRecord } from "../table/member-record.js";
import { MAX_COUNTER, superseding, versionAboveFormer } from "../table/own-member.js";
import { AddressConflict, type ConflictActions } from "./address-conflict.js";
import type { ClaimKind, Refutation } from "./refutation.js";

/**
 * The maximum number of times that a peer raises its record's version above the version of an earlier process at the
 * same address. Without a limit, two running peers with one address would outbid each other indefinitely.
 */
const MAX_FORMER_BOOTS = 16;

export interface SelfCorrectionContext
  extends ModuleContext<"table" | "wallClock" | "history" | "warnings" | "seedSchedule" | "links"> {
  readonly control: LinkControl;
  readonly rumorSender: RumorSender;
  readonly refutation: Refutation;
}

/** Corrects this peer's own member record when another peer holds a conflicting record of our address. */
export class SelfCorrection implements Module, ConflictActions {
  readonly #context: SelfCorrectionContext;
  readonly #conflict: AddressConflict;
  /** How many times we have raised our version above that of an earlier process instance. */
  #versionRaises = 0;

  readonly facts: FactHandlers = {
    "own-address-claimed": ({ link, hello: { generation }, isOurs }, now) => {
      // Check whether we opened this link by dialling our own address. Only such a link shows which process is
      // reachable at that address.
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

  /** Raises our version. This is the only way to refute our death to legacy peers, which have no incarnations. */
  raiseVersion(version: number, now: number): void {
    const { own } = this.#context.table;
    if (version <= own.version || version > MAX_COUNTER) return;
    this.#context.rumorSender.announce({ ...own, version }, now);
  }

  /** Handles another peer's record of our address. */
  onClaim(record: MemberRecord, claimKind: ClaimKind, from: string, now: number): void {
    const { table, wallClock, refutation, links, control, rejections, state } = this.#context;
    // Warn of a start time in the future, and raise our version above an earlier process's version, even if the record
    // is rejected below.
    this.#warnOfFuture(record, from, now);
    if (!state.isLeaving) this.#riseAboveFormer(record, now);
    const fault = wallClock.ownFaultOf(record, now);
    if (fault !== undefined) return rejections.add(fault, record.address);
    if (state.isLeaving) return;
    // If the record is live and we did not write it, or it has a later generation than ours, then another process uses
    // our address or a clock is wrong.
    const isLater = record.generation > table.own.generation;
    const isOther = (record.status === "live" || isLater) && !table.isDeclaredFailed;
    const isOutdone = isOther && superseding(table.own, record) !== undefined;
    if (isOutdone) this.#conflict.onSuperseded(record, now);
    else if (record.status === "live" && claimKind === "reported") {
      // Send our current record to this peer. It received our update from a third party, and is waiting for us to
      // confirm the update.
      const link = links.readyTo(from);
      if (link !== undefined) control.sendRecord(link, table.own);
    } else refutation.onClaim(record, claimKind, from, now);
  }

  /**
   * Raises our version above that of an earlier process instance. Legacy peers ignore our record if its version is
   * lower than the version that they hold for that instance.
   */
  #riseAboveFormer(former: MemberRecord, now: number): void {
    const version = versionAboveFormer(this.#context.table.own, former);
    if (version === undefined || this.#versionRaises >= MAX_FORMER_BOOTS) return;
    this.#versionRaises += 1;
    this.raiseVersion(version, now);
  }

  /**
   * Warns of a record that puts our start time in the future. Either an earlier process instance had a clock that was
   * ahead, or a peer is lying.
   */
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
    const risen = superseding(this.#context.table.own, claim);
    if (risen !== undefined) this.#context.rumorSender.announce(risen, now);
  }

  /**
   * Raises the warning that another process uses our address. Of the two processes, the one that has withdrawn from the
   * cluster dials the address periodically. Each dial renews the warning in both processes, for as long as both run.
   */
  onConflict(message: string, now: number): void {
    this.#context.warnings.raise("address-taken", "", message, now);
  }

  /**
   * Closes all links and marks all other members as unreachable, because another process answers at our address. Peers
   * that dial us would reach that process.
   */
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

  /** Resumes with a new generation, because the other process has stopped using our address. */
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
