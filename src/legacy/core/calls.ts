// Tracks this peer's outgoing calls in the legacy protocol: which are pending, which records each call sends, and what
// this peer knew about the callee when each call began.

import type { PeerRecord } from "../../base/core/members/record.js";
import type { CallPurpose } from "./legacy-io.js";
import type { LegacyState } from "./legacy-state.js";
import { recordsFor } from "./outgoing-records.js";

export interface PendingCall {
  readonly callId: number;
  readonly address: string;
  readonly purpose: CallPurpose;
  readonly isPing: boolean;
  readonly begunAtMs: number;
  /** The version of our record of the called member at the time the call began, or -1 if we had no record. */
  readonly heldVersion: number;
  /** The version of this peer's own record that was sent in the call. */
  readonly sentVersion: number;
  /** Whether another peer had already told us that the called member had left, at the time the call began. */
  readonly saidToLeave: boolean;
}

/** The pending outgoing calls. This class does not limit their number; its callers do. */
export class Calls {
  readonly #state: LegacyState;
  readonly #pending = new Map<number, PendingCall>();
  readonly #inRotation = new Set<string>();
  #lastCallId = 0;

  constructor(state: LegacyState) {
    this.#state = state;
  }

  /**
   * The number of pending calls that count towards `limits.maxExchanges`: the exchanges and pings whose purpose is
   * `rotation` or `correction`.
   */
  get rotationCount(): number {
    return this.#inRotation.size;
  }

  get size(): number {
    return this.#pending.size;
  }

  isInRotation(address: string): boolean {
    return this.#inRotation.has(address);
  }

  /** Sends our records to an address, which answers with its own. */
  exchange(address: string, purpose: CallPurpose, now: number): void {
    const { counters, timing, effects } = this.#state;
    const { callId } = this.#begin(this.#callTo(address, purpose, now));
    const records = this.#recordsFor(address, purpose);
    const timeoutMs = timing.exchangeTimeoutMs;
    counters.exchangesStarted += 1;
    effects.push({ type: "call-exchange", callId, address, purpose, records, timeoutMs });
  }

  ping(address: string, now: number): void {
    this.pingAfter(this.#callTo(address, { type: "rotation" }, now), now);
  }

  /** Pings an address after an exchange of member lists with that address has failed. */
  pingAfter(failed: Omit<PendingCall, "callId">, now: number): void {
    const { counters, timing, effects } = this.#state;
    const { callId, address } = this.#begin({ ...failed, isPing: true, begunAtMs: now });
    counters.pingsStarted += 1;
    effects.push({ type: "call-ping", callId, address, timeoutMs: timing.pingTimeoutMs });
  }

  /** Removes a pending call and returns it. Returns undefined if the call is not pending. */
  end(callId: number): PendingCall | undefined {
    const call = this.#pending.get(callId);
    if (call === undefined) return undefined;
    this.#pending.delete(callId);
    if (takesRotationSlot(call)) this.#inRotation.delete(call.address);
    return call;
  }

  #callTo(address: string, purpose: CallPurpose, now: number): Omit<PendingCall, "callId"> {
    const held = this.#state.members.get(address);
    return {
      address,
      purpose,
      isPing: false,
      begunAtMs: now,
      heldVersion: held?.claim.record.version ?? -1,
      sentVersion: this.#state.own.record.version,
      saidToLeave: held?.saidToLeave ?? false,
    };
  }

  #begin(call: Omit<PendingCall, "callId">): PendingCall {
    this.#lastCallId += 1;
    const begun = { ...call, callId: this.#lastCallId };
    this.#pending.set(begun.callId, begun);
    if (takesRotationSlot(begun)) this.#inRotation.add(begun.address);
    return begun;
  }

  #recordsFor(address: string, purpose: CallPurpose): readonly PeerRecord[] {
    const { own, members, natives } = this.#state;
    if (purpose.type === "leave") return [own.record];
    if (purpose.type === "correction") return [own.record, ...purpose.records];
    return members.withoutUnheard(recordsFor(address, own.record, members, natives));
  }
}

/**
 * Whether a call counts towards `maxExchanges`. Periodic exchanges (purpose `rotation`) count. A follow-up call that
 * corrects the other peer's stale records also counts, because it continues the exchange that revealed those records.
 */
function takesRotationSlot({ purpose }: PendingCall): boolean {
  return purpose.type === "rotation" || purpose.type === "correction";
}
