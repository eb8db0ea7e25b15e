// Builds a JSON report of an experiment: its results, together with its parameters, its seed and the command that
// reproduces it.

import type { Experiment, ExperimentResult, Scale } from "./experiment.js";
import { budgetMs } from "./registry.js";

/** The results of one execution of an experiment, with its parameters. */
export interface Report extends ExperimentResult {
  readonly experiment: string;
  readonly summary: string;
  readonly anchor: string;
  readonly parameters: Experiment["parameters"];
  readonly seed: number;
  readonly scale: Scale;
  /** The command that reproduces these figures. */
  readonly command: string;
  readonly budgetMs: number;
  /** The CPU time that the experiment used. */
  readonly tookMs: number;
}

export function makeReport(
  experiment: Experiment,
  run: Pick<Report, "seed" | "scale" | "budgetMs" | "tookMs">,
  result: ExperimentResult,
): Report {
  const { name, summary, anchor, parameters } = experiment;
  const command = commandOf(experiment, run);
  return { experiment: name, summary, anchor, parameters, command, ...run, ...result };
}

function commandOf(
  experiment: Experiment,
  { seed, scale, budgetMs: givenMs }: Pick<Report, "seed" | "scale" | "budgetMs">,
): string {
  const flag = scale === "part" ? "" : ` --scale ${scale}`;
  const budget = givenMs === budgetMs(experiment, scale) ? "" : ` --budget ${givenMs}ms`;
  return `npm run bench -- experiments ${experiment.name} --seed ${seed}${flag}${budget}`;
}
