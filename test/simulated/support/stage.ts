// Runs a scenario on its own simulated cluster. By default, all invariant checkers are attached.

import { expect, test } from "vitest";
import { CheckerSet } from "../../../src/simulator/checkers/checker-set.js";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import type { SimulatorOptions } from "../../../src/simulator/world/simulator-options.js";

/**
 * The random seed of all scenarios. Some scenarios assert bounds that are close to the results with this seed, and
 * those bounds do not hold for every seed.
 */
const SEED = 1;

/** After this long, a cluster that has just started counts as stable. */
export const STABLE_AFTER_MS = 6_000;

type StageOptions = Omit<SimulatorOptions, "seed"> & {
  /**
   * Whether the invariant checkers run. Default true. Turn it off if a member lies, because the checkers assume honest
   * members.
   */
  readonly isChecked?: boolean;
};

/** Declares a test that plays a scenario on a cluster of its own. */
export function scenario(
  name: string,
  options: StageOptions,
  play: (stage: Stage) => void | Promise<void>,
): void {
  test(name, async () => {
    const stage = new Stage(options);
    await play(stage);
    stage.pass(0);
  });
}

export class Stage {
  readonly sim: Simulator;
  readonly checkers: CheckerSet;

  constructor({ isChecked = true, ...options }: StageOptions) {
    this.sim = new Simulator({ seed: SEED, start: "converged", ...options });
    const { pingPeriodMs, probeTimeoutMs, limits } = options.options ?? {};
    this.checkers = new CheckerSet(this.sim, {
      ...(pingPeriodMs === undefined ? {} : { pingPeriodMs }),
      ...(probeTimeoutMs === undefined ? {} : { probeTimeoutMs }),
      ...(limits === undefined ? {} : { limits }),
    });
    if (isChecked) this.sim.observe(this.checkers);
  }

  /** Advances virtual time. Fails the test if an invariant checker has found a violation. */
  pass(durationMs: number): void {
    this.sim.runFor(durationMs);
    expect(this.checkers.violations).toEqual([]);
  }

  /**
   * Advances virtual time until `isReached` returns true, and returns the elapsed time. Fails the test if that takes
   * longer than `withinMs`.
   */
  until(what: string, isReached: () => boolean, withinMs: number): number {
    const tookMs = this.sim.runUntil(isReached, { withinMs });
    this.check(`${what} within ${withinMs} ms`, tookMs !== undefined);
    this.pass(0);
    return tookMs ?? withinMs;
  }

  /** Advances virtual time until all running peers have the same member list, and returns the elapsed time. */
  untilAgreed(withinMs: number): number {
    return this.until("all peers agree", () => this.sim.agrees, withinMs);
  }

  check(what: string, condition: boolean): void {
    expect(condition, what).toBe(true);
  }

  equal(what: string, found: unknown, wanted: unknown): void {
    expect(found, what).toStrictEqual(wanted);
  }

  atMost(what: string, figure: number, most: number): void {
    expect(figure, what).toBeLessThanOrEqual(most);
  }
}
