// Announces this peer's leave: calls each member once, a bounded number at a time, until all know or the time
// runs out.

/** What a farewell works on. */
export interface FarewellContext {
  readonly maxUnderWay: number;
  /** Tells a member; {@link FarewellCalls.onCallEnded} has to be told what came of it. */
  call(address: string, now: number): void;
  /** So many members have heard it, so many not. */
  onEnded(told: number, untold: number): void;
}

/** A peer's farewell, which begins at most once. */
export class FarewellCalls {
  readonly #context: FarewellContext;
  #untold: string[] = [];
  #deadlineMs: number | undefined;
  #underWay = 0;
  #told = 0;
  #failed = 0;
  #hasEnded = false;

  constructor(context: FarewellContext) {
    this.#context = context;
  }

  get isBegun(): boolean {
    return this.#deadlineMs !== undefined;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** When it ends, whoever was told by then; undefined before it begins. */
  get deadlineMs(): number | undefined {
    return this.#deadlineMs;
  }

  begin(members: string[], deadlineMs: number, now: number): void {
    this.#untold = members;
    this.#deadlineMs = deadlineMs;
    this.#goOn(now);
  }

  onCallEnded(answered: boolean, now: number): void {
    this.#underWay -= 1;
    if (answered) this.#told += 1;
    else this.#failed += 1;
    this.#goOn(now);
  }

  onTimeout(now: number): void {
    if (this.#deadlineMs !== undefined && now >= this.#deadlineMs) this.#end();
  }

  #goOn(now: number): void {
    if (this.#hasEnded) return;
    while (this.#underWay < this.#context.maxUnderWay) {
      const address = this.#untold.pop();
      if (address === undefined) break;
      this.#underWay += 1;
      this.#context.call(address, now);
    }
    if (this.#untold.length === 0 && this.#underWay === 0) this.#end();
  }

  #end(): void {
    this.#hasEnded = true;
    this.#context.onEnded(this.#told, this.#untold.length + this.#underWay + this.#failed);
  }
}
