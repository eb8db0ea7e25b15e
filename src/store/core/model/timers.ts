// All deadlines of one store, in one table. A part sets its timer when it has work, so an idle part costs nothing.

/** Timers that are due together fire in this order. */
const TIMER_NAMES = [
  // A frame has waited long enough for further items.
  "linger",
  "compaction",
  // The holders must hear of the near cache's hits.
  "hit-report",
  "call-timeout",
  "receipt-release",
  // A lease ends: that of a reader which has not answered a revocation, and that of a replaced holder.
  "revocation",
  "succession",
  // The wait for absent journals ends.
  "recovery",
  // Counts the silence of members, and tries waiting calls again.
  "tick",
  "sweep",
  // Placement must be looked at again.
  "plan",
  // These two go on with work that is too much for one step.
  "sorting",
  "eviction",
] as const;

export type TimerName = (typeof TIMER_NAMES)[number];

type Handler = (now: number, dueAtMs: number) => void;

interface Timer {
  atMs: number;
  handler: Handler | undefined;
}

/** The timers of one store. Each fires once for each time that it is set. */
export class Timers {
  #nextAtMs = Infinity;
  readonly #all = TIMER_NAMES.map((): Timer => ({ atMs: Infinity, handler: undefined }));

  get nextAtMs(): number {
    return this.#nextAtMs;
  }

  /** A timer without a handler only causes an update of the store. */
  on(name: TimerName, handler: Handler): void {
    this.#named(name).handler = handler;
  }

  /** Infinity stops it. */
  set(name: TimerName, atMs: number): void {
    this.#move(this.#named(name), atMs);
  }

  /** For a timer that stands for many deadlines: an idle wake-up costs less than moving it with each of them. */
  setIfEarlier(name: TimerName, atMs: number): void {
    const timer = this.#named(name);
    if (atMs < timer.atMs) this.#move(timer, atMs);
  }

  fire(now: number): void {
    for (const timer of this.#all) {
      const { atMs } = timer;
      if (now < atMs) continue;
      this.#move(timer, Infinity);
      timer.handler?.(now, atMs);
    }
  }

  #named(name: TimerName): Timer {
    return this.#all[TIMER_NAMES.indexOf(name)] as Timer;
  }

  #move(timer: Timer, atMs: number): void {
    timer.atMs = atMs;
    this.#nextAtMs = Infinity;
    for (const each of this.#all) this.#nextAtMs = Math.min(this.#nextAtMs, each.atMs);
  }
}
