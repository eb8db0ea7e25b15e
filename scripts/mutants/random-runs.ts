// What random runs say of a mutant. A run counts against it only where the same seed is sound without it,
// so that what is wrong with the core as it is kills no mutant.

import type { SimulationOutcome } from "./simulation-task.js";
import type { Simulations } from "./simulations.js";

/** Which runs. */
export interface RunsOrder {
  readonly firstSeed: number;
  readonly runs: number;
  /** They end once so much CPU time is used. */
  readonly cpuMs: number;
}

/** What came of the random runs of a mutant. */
export interface RandomRunsOutcome {
  /** Runs that were made. */
  readonly runs: number;
  /** Those of them that failed, and do not without the mutant. */
  readonly failed: number;
  /** Those of them that were the same as without it, to the last step. */
  readonly unchanged: number;
  /** The first that failed, and why. */
  readonly first?: { readonly seed: number; readonly fault: string } | undefined;
}

/** The random runs from a seed on, and how they are without a mutant. */
export class RandomRuns {
  readonly #simulations: Simulations;
  readonly #order: RunsOrder;
  readonly #sound = new Map<number, SimulationOutcome>();
  #soundCpuMs = 0;

  /** Makes each run without a mutant only once a mutant needs it. */
  constructor(simulations: Simulations, order: RunsOrder) {
    this.#simulations = simulations;
    this.#order = order;
  }

  /** Makes all runs without a mutant first. */
  static async without(simulations: Simulations, order: RunsOrder): Promise<RandomRuns> {
    const randomRuns = new RandomRuns(simulations, order);
    for await (const _ of randomRuns.#soundRuns());
    return randomRuns;
  }

  /** The runs without a mutant, by seed; as many as there is time for bound those of each mutant. */
  async *#soundRuns(): AsyncGenerator<readonly [number, SimulationOutcome]> {
    const { firstSeed, runs, cpuMs } = this.#order;
    yield* this.#sound;
    while (this.#sound.size < runs && this.#soundCpuMs < cpuMs) {
      const seed = firstSeed + this.#sound.size;
      const outcome = await this.#simulations.without({ seed });
      this.#soundCpuMs += outcome.cpuMs;
      this.#sound.set(seed, outcome);
      yield [seed, outcome];
    }
  }

  /** How many runs there are without a mutant, and how many of them fail. */
  get withoutMutant(): { readonly runs: number; readonly failed: number } {
    const lines = [...this.#sound.values()];
    return { runs: lines.length, failed: lines.filter(({ fault }) => fault !== undefined).length };
  }

  /** Makes the runs of a mutant; where `isForKill`, up to the first that fails. */
  async of(mutant: number, isForKill: boolean): Promise<RandomRunsOutcome> {
    const outcome = { runs: 0, failed: 0, unchanged: 0 };
    let first: RandomRunsOutcome["first"];
    let leftMs = this.#order.cpuMs;
    for await (const [seed, sound] of this.#soundRuns()) {
      if (leftMs <= 0) break;
      const { traceHash, fault, cpuMs } = await this.#simulations.with(mutant, { seed });
      leftMs -= cpuMs;
      outcome.runs += 1;
      if (traceHash !== undefined && traceHash === sound.traceHash) outcome.unchanged += 1;
      if (fault === undefined || sound.fault !== undefined) continue;
      outcome.failed += 1;
      first ??= { seed, fault };
      if (isForKill) break;
    }
    return { ...outcome, first };
  }
}
