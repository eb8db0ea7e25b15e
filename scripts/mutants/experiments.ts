// What small experiments say of a mutant.

import { EXPERIMENTS } from "./experiments/all.js";
import type { Simulations } from "./simulations.js";

/** The bounds of the experiments are close to what the core does with this seed, and do not hold for every other. */
const SEED = 1;

/** What is wrong in the first of them that is not as it should be; those that take least are made first. */
export async function experimentsOf(
  simulations: Simulations,
  mutant: number,
): Promise<string | undefined> {
  const costs = new Map<string, number>();
  for (const { name: experiment } of EXPERIMENTS) {
    costs.set(experiment, (await simulations.without({ experiment, seed: SEED })).cpuMs);
  }
  for (const [experiment] of [...costs].sort(([, a], [, b]) => a - b)) {
    const { fault } = await simulations.with(mutant, { experiment, seed: SEED });
    if (fault !== undefined) return `${experiment}: ${fault.split("\n")[0] ?? ""}`;
  }
  return undefined;
}

/** What the core as it is does not keep is no measure for mutants. */
export async function checkExperiments(simulations: Simulations): Promise<void> {
  for (const { name: experiment } of EXPERIMENTS) {
    const { fault } = await simulations.without({ experiment, seed: SEED });
    if (fault !== undefined) throw new Error(`without a mutant, too: ${experiment}: ${fault}`);
  }
}
