// Tracks this peer's outgoing calls: what each sends, what the peer held when it began, and which are pending.

import type { PeerRecord } from "../base/record.js";
import type { CallPurpose } from "./legacy-io.js";
import type { LegacyState } from "./legacy-state.js";
import { recordsFor } from "./outgoing-records.js";

/** A call under way. */
export interface PendingCall {
  readonly callId: number;
  readonly address: string;
  readonly purpose: CallPurpose;
  /** True for a ping, false for an exchange. */
  readonly isPing: boolean;
  readonly begunAtMs: number;
  /** The version of that address's record that we held when the call began; -1 for none. */
  readonly heldVersion: number;
  /** The version of our own record that it was sent. */
  readonly sentVersion: number;
  /** Whether that address was said to leave when the call began. */
  readonly saidToLeave: boolean;
}

/** The calls under way. Their number is bounded by those that begin them. */
export class Calls {
  readonly #state: LegacyState;
  readonly #pending = new Map<number, PendingCall>();
  readonly #inRotation = new Set<string>();
  #lastCallId = 0;

  constructor(state: LegacyState) {
    this.#state = state;
  }

  /** How many exchanges of the rotation are under way. */
  get rotationCount(): number {
    return this.#inRotation.size;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** True while an exchange of the rotation with that member is under way. */
  isInRotation(address: string): boolean {
    return this.#inRotation.has(address);
  }

  /** Tells an address what we know, and asks for what it knows. */
  exchange(address: string, purpose: CallPurpose, now: number): void {
    const { counters, timing, effects } = this.#state;
    const { callId } = this.#begin(this.#callTo(address, purpose, now));
    const records = this.#recordsFor(address, purpose);
    const timeoutMs = timing.exchangeTimeoutMs;
    counters.exchangesStarted += 1;
    effects.push({ type: "call-exchange", callId, address, purpose, records, timeoutMs });
  }

  /** Asks a member whether it is there. */
  ping(address: string, now: number): void {
    this.pingAfter(this.#callTo(address, { type: "rotation" }, now), now);
  }

  /** Asks whether somebody is there who did not answer that exchange. */
  pingAfter(failed: Omit<PendingCall, "callId">, now: number): void {
    const { counters, timing, effects } = this.#state;
    const { callId, address } = this.#begin({ ...failed, isPing: true, begunAtMs: now });
    counters.pingsStarted += 1;
    effects.push({ type: "call-ping", callId, address, timeoutMs: timing.pingTimeoutMs });
  }

  /** Ends a call and returns it; undefined when it is not, or no longer, under way. */
  end(callId: number): PendingCall | undefined {
    const call = this.#pending.get(callId);
    if (call === undefined) return undefined;
    this.#pending.delete(callId);
    if (isOfRotation(call)) this.#inRotation.delete(call.address);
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
    if (isOfRotation(begun)) this.#inRotation.add(begun.address);
    return begun;
  }

  #recordsFor(address: string, purpose: CallPurpose): readonly PeerRecord[] {
    const { own, members, natives } = this.#state;
    if (purpose.type === "leave") return [own.record];
    if (purpose.type === "correction") return [own.record, ...purpose.records];
    return members.withoutUnheard(recordsFor(address, own.record, members, natives));
  }
}

/** A correction follows the exchange that showed that it is needed, in its place. */
function isOfRotation({ purpose }: PendingCall): boolean {
  return purpose.type === "rotation" || purpose.type === "correction";
}
