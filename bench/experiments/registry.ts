// All experiments by name.

import { ask } from "./ask.js";
import { churn } from "./churn.js";
import { coldStart } from "./cold-start.js";
import type { Experiment } from "./experiment.js";
import { hostile } from "./hostile.js";
import { idle } from "./idle.js";
import { join } from "./join.js";
import { kill } from "./kill.js";
import { lifeguardInterval } from "./lifeguard-interval.js";
import { lifeguardThreshold } from "./lifeguard-threshold.js";
import { owners } from "./owners.js";
import { rapidFaults } from "./rapid-faults.js";
import { takenAddress } from "./taken-address.js";
import { topics } from "./topics.js";
import { trouble } from "./trouble.js";
import { update } from "./update.js";

/** All experiments, in the order in which they appear in the results table. */
export const EXPERIMENTS: readonly Experiment[] = [
  lifeguardInterval,
  lifeguardThreshold,
  rapidFaults,
  join,
  update,
  topics,
  ask,
  owners,
  kill,
  trouble,
  idle,
  churn,
  hostile,
  coldStart,
  takenAddress,
];

/** Returns the experiment with the given name, or undefined if there is none. */
export function findExperiment(name: string): Experiment | undefined {
  return EXPERIMENTS.find((experiment) => experiment.name === name);
}

/** An experiment's CPU budget at the given scale, in milliseconds. */
export function budgetMs(experiment: Experiment, scale: "part" | "tenth" | "full"): number {
  const factor = { part: 1, tenth: 10, full: 100 }[scale];
  return experiment.budgetSeconds * 1_000 * factor;
}
