// Announces that this peer is leaving. It calls each member once, with bounded concurrency, until all calls have
// completed or the deadline has passed.

export interface LeaveContext {
  readonly maxUnderWay: number;
  /**
   * Sends the leave announcement to one member. The call's result must be reported to {@link LeaveCalls.onCallEnded}.
   */
  call(address: string, now: number): void;
  /** Receives the numbers of members that did and did not acknowledge the leave. */
  onEnded(told: number, untold: number): void;
}

/**
 * Makes the calls that announce to each member that this peer is leaving. An instance is used for at most one leave.
 */
export class LeaveCalls {
  readonly #context: LeaveContext;
  #waiting: string[] = [];
  /** The time at which the leave stops waiting for acknowledgements. Undefined until the leave begins. */
  deadlineMs: number | undefined;
  #pending = 0;
  #answered = 0;
  #failed = 0;
  hasEnded = false;

  constructor(context: LeaveContext) {
    this.#context = context;
  }

  get isBegun(): boolean {
    return this.deadlineMs !== undefined;
  }

  begin(members: string[], deadlineMs: number, now: number): void {
    this.#waiting = members;
    this.deadlineMs = deadlineMs;
    this.#callNext(now);
  }

  onCallEnded(answered: boolean, now: number): void {
    this.#pending -= 1;
    if (answered) this.#answered += 1;
    else this.#failed += 1;
    this.#callNext(now);
  }

  onTimeout(now: number): void {
    if (this.deadlineMs !== undefined && now >= this.deadlineMs) this.#end();
  }

  #callNext(now: number): void {
    if (this.hasEnded) return;
    while (this.#pending < this.#context.maxUnderWay) {
      const address = this.#waiting.pop();
      if (address === undefined) break;
      this.#pending += 1;
      this.#context.call(address, now);
    }
    if (this.#waiting.length === 0 && this.#pending === 0) this.#end();
  }

  #end(): void {
    this.hasEnded = true;
    this.#context.onEnded(this.#answered, this.#waiting.length + this.#pending + this.#failed);
  }
}
