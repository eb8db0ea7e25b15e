// The time that each step of a shutdown may take.

import { monotonicMs } from "../../base/platform-timers.js";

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
  #postponedMs = 0;

  /** `beganAtMs` is the time of the signal if the grace period is known, and otherwise the end of the notice. */
  constructor(beganAtMs: number, gracePeriodMs?: number) {
    this.hasGracePeriod = gracePeriodMs !== undefined;
    this.#reserveAtMs = beganAtMs + DEFAULT_DRAIN_MS;
    if (gracePeriodMs === undefined) return;
    const reserveMs = Math.min(RESERVE_MS, gracePeriodMs / 2);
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
    const postponedMs = step === "leave" ? 0 : this.#postponedMs;
    return this.#reserveAtMs + STEPS[step] * this.#reserveMs + postponedMs;
  }
}
