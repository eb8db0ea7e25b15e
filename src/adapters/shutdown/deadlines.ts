// The time that each step of a shutdown may take.

import { monotonicMs, pause } from "../../base/platform-timers.js";

/**
 * The time at the end of a shutdown that is reserved for the hand-over, `onShutdown` and the leave. The reserve is at
 * most half of the grace period.
 */
const RESERVE_MS = 15_000;
/** Without a stated grace period, the reserve begins this long after the notice. Kubernetes kills a pod after 30 s. */
const DEFAULT_DRAIN_MS = 13_000;
/**
 * The margin between the deadline of the leave and the end of the grace period. It lets the process exit a second
 * before the platform would kill it.
 */
const EXIT_MS = 1_250;

/** The steps in their order, each with its deadline as a fraction of the reserve. */
const STEPS = {
  // A last holder keeps serving while it waits for a successor. The wait ends before the drain's deadline, so that the
  // requests accepted last have time to finish.
  successor: -2 / 15,
  drain: 0,
  handOver: 4 / 15,
  onShutdown: 8 / 15,
  leave: 1,
};

export type Step = keyof typeof STEPS;

/**
 * The promises that later steps await while one call drains its requests. Each is named after the step that it blocks.
 */
export interface Drain {
  readonly handOver: Promise<unknown>;
  readonly ownOnShutdown: Promise<unknown>;
  readonly everyOnShutdown: Promise<unknown>;
  readonly leave: Promise<unknown>;
}

/** The option `timeoutMs` of each call that waits for a step. */
type Timeouts = readonly (number | undefined)[];

export class Deadlines {
  readonly hasGracePeriod: boolean;
  readonly #reserveMs: number = RESERVE_MS;
  #reserveAtMs: number;

  /** `beganAtMs` is the time of the signal if the grace period is known, and otherwise the end of the notice. */
  constructor(beganAtMs: number, gracePeriodMs?: number) {
    this.hasGracePeriod = gracePeriodMs !== undefined;
    this.#reserveAtMs = beganAtMs + DEFAULT_DRAIN_MS;
    if (gracePeriodMs === undefined) return;
    const reserveMs = Math.min(RESERVE_MS, gracePeriodMs / 2);
    this.#reserveAtMs = beganAtMs + gracePeriodMs - reserveMs;
    this.#reserveMs = reserveMs - Math.min(EXIT_MS, reserveMs / 2);
  }

  /**
   * Returns the time that is left for a step. If the calls have different timeouts, the longest applies. A call's
   * `timeoutMs` replaces the default deadline, but never extends a grace period. `share` is the fraction of `timeoutMs`
   * that this wait may take.
   */
  leftMs(step: Step, timeouts: Timeouts = [undefined], share = 1): number {
    const leftMs = Math.max(0, this.#atMs(step) - monotonicMs());
    const longestMs = Math.max(...timeouts.map((ms) => (ms === undefined ? leftMs : ms * share)));
    return this.hasGracePeriod ? Math.min(leftMs, longestMs) : longestMs;
  }

  /** Postpones the default deadlines if one call's `timeoutMs` has let a step overrun, so that later steps keep their time. */
  onStepEnded(step: Step, timeouts: Timeouts): void {
    if (this.hasGracePeriod || timeouts.every((ms) => ms === undefined)) return;
    this.#reserveAtMs += Math.max(0, monotonicMs() - this.#atMs(step));
  }

  #atMs(step: Step): number {
    return this.#reserveAtMs + STEPS[step] * this.#reserveMs;
  }
}

/** Waits for `work` for up to `durationMs`, and then aborts its signal. Returns whether the work has ended. */
export async function waitAtMost(
  durationMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<boolean> {
  const over = new AbortController();
  const ended = work(over.signal).then(() => true);
  const timedOut = pause(Math.max(0, durationMs), over.signal).then(() => false);
  return await Promise.race([ended, timedOut]).finally(() => over.abort());
}
