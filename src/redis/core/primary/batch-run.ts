// One batch at the primary: its units in their order, the replies so far, and what earlier attempts have shown.

import { CHAINED, MARK } from "../batch-format.js";
import { detached, pack, packOne, unpack } from "../packing.js";
import { type ErrorReply, encodeReply } from "../replies.js";
import type { Postponed } from "../steps.js";
import type { CallChain, RunCall } from "./call-chain.js";

export class BatchRun {
  readonly from: string;
  readonly requestBytes: number;
  /** The time from the agent's call until the batch began. */
  readonly ageMs: number;
  readonly isAfterFailure: boolean;
  /** The id of the agent's start, and the call's number. An agent of release 0.12.0 sends neither. */
  readonly startId: string;
  readonly number: number;
  /** The number of units that this attempt has answered. */
  index = 0;
  replyBytes = 0;
  endMicros = 0;
  /** Whether a unit is running. After an exception, it shows whether a unit or other work was interrupted. */
  isInUnit = false;
  mayMaintain = true;
  /** Whether the units so far only read keys that they name, and follow no batch that may be unanswered. */
  mayOvertake = true;
  /** Whether no attempt can succeed. */
  hasFailed = false;
  /** Each lane's ticket and units. */
  readonly #lanes: (readonly string[])[];
  /** The number of each lane's units that this attempt has run. */
  #runCounts: number[] = [];
  /** The tickets of the lanes that have been left out. */
  readonly #skipped: string[] = [];
  /** The index of the mark with the call's number, or -1. */
  readonly #callLane: number;
  /** The packed replies of each lane. */
  #replies: string[] = [];
  /** The index of the mark that asks for the order, or -1. */
  readonly #orderLane: number;
  /** The packed times of each lane's units, if the agent has asked for them. */
  #times: string[] | undefined;
  #lane = 0;
  #position = 1;
  /** The unit that has stopped an earlier attempt. It is named by its place, because lanes can end elsewhere in each attempt. */
  #stop: { lane: number; position: number; failure: ErrorReply | Postponed } | undefined;

  constructor(request: string, from: string, ageMs: number) {
    this.from = from;
    this.ageMs = ageMs;
    this.requestBytes = request.length;
    this.#lanes = unpack(request).map((lane) => unpack(lane));
    this.isAfterFailure = this.#lanes.at(-1)?.[0] === MARK.afterFailure;
    this.#orderLane = this.#lanes.findLastIndex((lane) => lane[0] === MARK.order);
    this.#callLane = this.#lanes.findLastIndex((lane) => lane[0]?.[0] === MARK.call);
    const [startId = "", number = 0] = unpack(this.#lanes[this.#callLane]?.[0] ?? "", 1);
    this.startId = startId;
    this.number = Number(number);
  }

  /** Unwraps the chained lanes, and leaves out the lanes that would run out of their connection's order. */
  admit(chain: CallChain, isWrite: boolean): void {
    const isOutdated = !isWrite && chain.isOutdated(this.number);
    for (let index = 0; index < this.#lanes.length; index += 1) {
      const lane = this.#lanes[index] as readonly string[];
      if (lane[0]?.[0] !== CHAINED && !isOutdated) continue;
      const [after, ...own] = lane[0]?.[0] === CHAINED ? unpack(lane[0], 1) : [];
      const [ticket = ""] = after === undefined ? lane : own;
      const mayRun = !isOutdated && chain.mayChain(Number(after), ticket);
      this.#lanes[index] = mayRun ? own : [ticket];
      this.mayOvertake &&= chain.hasOvertaken(Number(after));
      if (!mayRun) this.#skipped.push(ticket);
    }
  }

  /** With `isLarge`, no lane may be followed, because a connection's replies in flight must stay bounded. */
  outcome(isLarge: boolean, overtakes: boolean): RunCall {
    const stopped = new Set(this.#skipped.map(detached));
    this.#lanes.forEach((lane, index) => {
      if (isLarge || (this.#runCounts[index] as number) < lane.length - 1)
        stopped.add(detached(lane[0] ?? ""));
    });
    return { number: this.number, stopped, overtakes };
  }

  /** The ticket of the next unit's lane. */
  get ticket(): string {
    return this.#lanes[this.#lane]?.[0] ?? "";
  }

  /** The reply that takes the next unit's place, because that unit has stopped an earlier attempt. */
  get failure(): ErrorReply | Postponed | undefined {
    const stop = this.#stop;
    return stop?.lane === this.#lane && stop.position === this.#position ? stop.failure : undefined;
  }

  restart(endMicros: number): void {
    this.endMicros = endMicros;
    this.index = 0;
    this.replyBytes = 0;
    this.isInUnit = false;
    this.#replies = this.#lanes.map(() => "");
    this.#runCounts = this.#lanes.map(() => 0);
    if (this.#orderLane >= 0) this.#times = this.#lanes.map(() => "");
    this.#lane = 0;
    this.#position = 1;
  }

  /** Returns the next unit, until {@link add} has its reply. */
  next(): string | undefined {
    while (this.#position >= (this.#lanes[this.#lane]?.length ?? Infinity)) this.#endLane();
    if (this.#lane > (this.#stop?.lane ?? Infinity)) return undefined;
    return this.#lanes[this.#lane]?.[this.#position];
  }

  /** With `mustWait`, the reply says that the unit has not run, and the lane's later units do not run either. */
  add(reply: string, mustWait: boolean, micros: number): void {
    if (this.#times !== undefined) this.#times[this.#lane] += packOne(String(micros));
    const isLast = mustWait || this.failure !== undefined;
    if (!mustWait) this.#runCounts[this.#lane] = this.#position;
    this.#replies[this.#lane] += packOne(reply);
    this.replyBytes += reply.length;
    this.index += 1;
    this.#position += 1;
    if (isLast) this.#endLane();
  }

  /** Ends the lane before its next unit. The agent sends that unit again, if its client is still there. */
  postpone(): void {
    this.index += 1;
    this.#endLane();
  }

  /** The next attempt answers or postpones the running unit with `failure`, and ends there. */
  fail(failure: ErrorReply | Postponed): void {
    this.#stop = { lane: this.#lane, position: this.#position, failure };
  }

  /** Answers each lane's first unit with `failure`, and runs nothing. */
  failAll(failure: ErrorReply): void {
    const reply = packOne(encodeReply(failure, 2));
    this.#replies = this.#lanes.map((lane) => (lane.length > 1 ? reply : ""));
    this.#runCounts.fill(0);
    this.hasFailed = true;
  }

  answer(log: { readonly lastNumber: number }): string {
    if (this.#times !== undefined)
      this.#replies[this.#orderLane] = pack([String(log.lastNumber), ...this.#times]);
    if (this.#callLane >= 0) this.#replies[this.#callLane] = "+";
    return pack(this.#replies);
  }

  #endLane(): void {
    this.#lane += 1;
    this.#position = 1;
  }
}
