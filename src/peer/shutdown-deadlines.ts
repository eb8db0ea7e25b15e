// The time that each step of a shutdown may take.

import { monotonicMs } from "../base/platform-timers.js";

/** Kubernetes and ECS kill a process this long after the stop signal. */
export const DEFAULT_GRACE_PERIOD_MS = 30_000;

/**
 * The time reserved at the end of the grace period for the steps after the drain, by the work that remains for those
 * steps. A reserve is at most `maxMs`, and at most `share` of the period.
 */
const RESERVES = {
  handOver: { maxMs: 15_000, share: 1 / 2 },
  cleanUp: { maxMs: 7_500, share: 1 / 4 },
  leave: { maxMs: 2_000, share: 1 / 5 },
};
/**
 * The margin between the deadline of the leave and the end of the grace period. It lets the process exit a second
 * before the platform would kill it.
 */
const EXIT_MS = 1_250;
/** How long a platform needs to route requests to a successor: one readiness probe, and an update of its proxies. */
const ROUTING_MS = 5_000;
/** The largest fraction of the reserve that routing may take. It comes out of the leave's share, which is 7/15. */
const ROUTING_SHARE = 6 / 15;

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

export class Deadlines {
  readonly #reserveMs: number;
  readonly #reserveAtMs: number;
  #postponedMs = 0;

  constructor(beganAtMs: number, gracePeriodMs: number, work: keyof typeof RESERVES) {
    const { maxMs, share } = RESERVES[work];
    const reserveMs = Math.min(maxMs, share * gracePeriodMs);
    this.#reserveAtMs = beganAtMs + gracePeriodMs - reserveMs;
    this.#reserveMs = reserveMs - Math.min(EXIT_MS, reserveMs / 2);
  }

  /** How long a last holder keeps serving after a successor has taken its keys. */
  get routingMs(): number {
    return Math.min(ROUTING_MS, ROUTING_SHARE * this.#reserveMs);
  }

  /**
   * Postpones the deadlines before the leave by the time spent on routing, so that the application's steps lose no
   * time. The leave can spare it, because the successor already has the keys.
   */
  postpone(servedMs: number): void {
    this.#postponedMs = Math.min(servedMs, this.routingMs);
  }

  /** Returns the time that is left for a step, but at most `timeoutMs`. */
  leftMs(step: Step, timeoutMs = Infinity): number {
    const postponedMs = step === "leave" ? 0 : this.#postponedMs;
    const atMs = this.#reserveAtMs + STEPS[step] * this.#reserveMs + postponedMs;
    return Math.max(0, Math.min(timeoutMs, atMs - monotonicMs()));
  }
}
