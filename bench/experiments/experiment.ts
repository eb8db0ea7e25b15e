// The types that describe an experiment: a named scenario with its parameters, the published figures that it is
// compared with, its goals and budget, and the rows and charts that it produces.

import type { Budget } from "./budget.js";
import type { Chart } from "./chart.js";

/**
 * How many of an experiment's runs to perform: a small sample (`part`), a tenth, or all. An experiment with a fixed set
 * of runs only gets a larger CPU budget.
 */
export type Scale = "part" | "tenth" | "full";

/** The unit of a figure. Durations are held in milliseconds, and amounts of data in bytes. */
export type Unit = "ms" | "bytes" | "bytes/s" | "count" | "share";

/** The target for a measured figure: an upper or a lower bound. */
export type Goal = { readonly atMost: number } | { readonly atLeast: number };

/**
 * One line of the experiments' results table: a measured figure, with its goal and the published figure to compare it
 * with.
 */
export interface Row {
  /** A description of what was measured. */
  readonly what: string;
  readonly unit: Unit;
  /** The published figure to compare with, or a description if no number was published. */
  readonly anchor?: number | string | undefined;
  readonly goal?: Goal | undefined;
  /**
   * The figure that this experiment measured. Undefined if the run ended without one, for example because the CPU
   * budget ran out.
   */
  readonly ours: number | undefined;
  /** For an unfinished run: a lower bound on the figure, from the part that was simulated. */
  readonly atLeast?: number | undefined;
  /** Context for the figure, such as the number of runs, or how far an unfinished one got. */
  readonly note: string;
}

/** The measurements of one simulated cluster. */
export interface RunNumbers {
  readonly label: string;
  readonly seed: number;
  readonly peers: number;
  /** False if the simulation ran out of CPU time or virtual time before its scenario completed. */
  readonly isFinished: boolean;
  readonly virtualMs: number;
  /**
   * A hash of the run's events. The same run gives the same hash on every machine, unless the CPU budget cut it short.
   */
  readonly traceHash: string;
  readonly perPeer: {
    readonly messages: number;
    readonly bytes: number;
    readonly dials: number;
    readonly cpuMs: number;
    /** The connections that were open at the end of the run. */
    readonly connections: number;
  };
  /** The number of removals of running, healthy members. Each observer's removal counts separately. */
  readonly falsePositives: number;
  /** The number of wrong removals of a healthy member in which the removing peer was healthy too. */
  readonly healthyFalsePositives: number;
  /** The number of distinct sizes that the peers' member lists had during the run. */
  readonly listSizes: number;
  /**
   * The durations that the scenario measured, in virtual milliseconds. An entry is undefined if its event did not
   * happen.
   */
  readonly timesMs: Readonly<Record<string, number | undefined>>;
}

/** The results of an experiment. */
export interface ExperimentResult {
  readonly rows: readonly Row[];
  readonly runs: readonly RunNumbers[];
  readonly charts: readonly Chart[];
}

interface ExperimentContext {
  /** The seed of all randomness. */
  readonly seed: number;
  readonly scale: Scale;
  /** The CPU time that the experiment may use. It is passed in because the simulator itself reads no real clock. */
  readonly budget: Budget;
  onProgress(done: number, total: number): void;
}

/** A named experiment. */
export interface Experiment {
  readonly name: string;
  /** A one-sentence description of the scenario. */
  readonly summary: string;
  /** The published result that the experiment is compared with. */
  readonly anchor: string;
  /** The experiment's main settings, by label. */
  readonly parameters: Readonly<Record<string, string | number | readonly number[]>>;
  /**
   * The CPU budget in seconds at the default scale, `part`. The scale `tenth` gets ten times as much, and `full` a
   * hundred times. Runs that do not complete within it are reported as unfinished.
   */
  readonly budgetSeconds: number;
  run(context: ExperimentContext): ExperimentResult | Promise<ExperimentResult>;
}
