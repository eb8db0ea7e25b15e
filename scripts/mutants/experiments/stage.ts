// What small experiments are built of: a cluster in virtual time, every checker, and bounds that the
// documents promise. The first that does not hold is what is wrong.

import { isDeepStrictEqual } from "node:util";
import { CheckerSet } from "../../../src/simulator/checkers/checker-set.js";
import { Simulator } from "../../../src/simulator/simulator.js";
import type { SimulatorOptions } from "../../../src/simulator/simulator-options.js";

/** A small experiment. */
export interface Experiment {
  readonly name: string;
  run(seed: number): Found | Promise<Found>;
}

/** What came of an experiment. */
interface Found {
  readonly traceHash: string;
  /** What is wrong; undefined where nothing is. */
  readonly fault: string | undefined;
}

/** How the cluster of an experiment is made: {@link SimulatorOptions} without a seed. */
type StageOptions = Omit<SimulatorOptions, "seed"> & {
  /** Whether the checkers watch. Default true; not where a member lies, which they do not reckon with. */
  readonly isChecked?: boolean;
};

/** Ends an experiment: nothing more is to be learnt. */
class Beyond extends Error {}

/** Long enough after the start for the world to count as calm. */
export const CALM_MS = 6_000;

/** The cluster of an experiment. */
export class Stage {
  readonly sim: Simulator;
  readonly checkers: CheckerSet;

  constructor(seed: number, { isChecked = true, ...options }: StageOptions) {
    this.sim = new Simulator({ seed, start: "converged", ...options });
    const { pingPeriodMs, probeTimeoutMs, limits } = options.options ?? {};
    this.checkers = new CheckerSet(this.sim, {
      ...(pingPeriodMs === undefined ? {} : { pingPeriodMs }),
      ...(probeTimeoutMs === undefined ? {} : { probeTimeoutMs }),
      ...(limits === undefined ? {} : { limits }),
    });
    if (isChecked) this.sim.observe(this.checkers);
  }

  /** Lets time pass, unless something is wrong by now. */
  pass(durationMs: number): void {
    this.sim.runFor(durationMs);
    const [first] = this.checkers.violations;
    if (first !== undefined) throw new Beyond(`${first.invariant}: ${first.message}`);
  }

  /** Lets time pass until it is so, which has to be within that time; returns how long it took. */
  until(what: string, isReached: () => boolean, withinMs: number): number {
    const tookMs = this.sim.runUntil(isReached, { withinMs });
    this.expect(`${what} within ${withinMs} ms`, tookMs !== undefined);
    this.pass(0);
    return tookMs ?? withinMs;
  }

  /** Lets time pass until all that run list each other alike. */
  untilAgreed(withinMs: number): number {
    return this.until("all agree", () => this.sim.agrees, withinMs);
  }

  /** That has to be so. */
  expect(what: string, isSo: boolean): void {
    if (!isSo) throw new Beyond(`not so: ${what}`);
  }

  /** Something that has to be exactly that. */
  equal(what: string, found: unknown, wanted: unknown): void {
    if (isDeepStrictEqual(found, wanted)) return;
    throw new Beyond(`${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`);
  }

  /** A figure that has a bound. */
  atMost(what: string, figure: number, most: number): void {
    if (figure <= most) return;
    const shown = Number.isInteger(figure) ? figure : figure.toFixed(2);
    throw new Beyond(`${what}: ${shown}, at most ${most}`);
  }
}

type Play = (stage: Stage) => void | Promise<void>;

/** An experiment with one cluster. */
export function experiment(name: string, options: StageOptions, play: Play): Experiment {
  return { name, run: (seed) => played(new Stage(seed, options), play) };
}

async function played(stage: Stage, play: Play): Promise<Found> {
  try {
    await play(stage);
    stage.pass(0);
    return { traceHash: stage.sim.traceHash, fault: undefined };
  } catch (error) {
    if (!(error instanceof Beyond)) throw error;
    return { traceHash: stage.sim.traceHash, fault: error.message };
  }
}
