// What an experiment is: a named scenario with its parameters, the published figures it stands
// beside, the goals, a budget, and the rows and charts that come of it.

import type { Budget } from "./budget.js";
import type { Chart } from "./chart.js";

/** How much of an experiment is run: a stated random part, a tenth, or all of it. */
export type Scale = "part" | "tenth" | "full";

/** The unit of a figure. Durations are held in milliseconds, and amounts of data in bytes. */
export type Unit = "ms" | "bytes" | "bytes/s" | "count" | "share";

/** What a figure should be. */
export type Goal = { readonly atMost: number } | { readonly atLeast: number };

/** One line of the scoreboard. */
export interface Row {
  /** What was measured, with the size of the cluster. */
  readonly what: string;
  readonly unit: Unit;
  /** The published figure: a number to compare with, or words where there is none. */
  readonly anchor?: number | string | undefined;
  readonly goal?: Goal | undefined;
  /** What we measured; undefined when it did not finish within the budget. */
  readonly ours: number | undefined;
  /** For an unfinished run: a lower bound on the figure, from the part that was simulated. */
  readonly atLeast?: number | undefined;
  /** Context for the figure, such as the number of runs, or how far an unfinished one got. */
  readonly note: string;
}

/** What one simulated cluster did. */
export interface RunNumbers {
  readonly label: string;
  readonly seed: number;
  readonly peers: number;
  /** False when the budget ended it. */
  readonly isFinished: boolean;
  readonly virtualMs: number;
  /** The same on every machine for the same run, unless the CPU budget ended it. */
  readonly traceHash: string;
  readonly perPeer: {
    readonly messages: number;
    readonly bytes: number;
    readonly dials: number;
    readonly cpuMs: number;
    /** Open at the end. */
    readonly connections: number;
  };
  /** Removals of members that ran and were in no trouble, counted for each observer. */
  readonly falsePositives: number;
  /** Those of them by observers that were in no trouble either. */
  readonly healthyFalsePositives: number;
  /** How many different lengths of member lists were seen. */
  readonly listSizes: number;
  /** What this scenario timed, in virtual milliseconds; undefined for what did not happen. */
  readonly timesMs: Readonly<Record<string, number | undefined>>;
}

/** The results of an experiment. */
export interface ExperimentResult {
  readonly rows: readonly Row[];
  readonly runs: readonly RunNumbers[];
  readonly charts: readonly Chart[];
}

/** What an experiment is run with. */
interface ExperimentContext {
  /** The seed of all randomness. */
  readonly seed: number;
  readonly scale: Scale;
  /** How much CPU time there is; the simulator itself reads no clock. */
  readonly budget: Budget;
  /** Reports progress. */
  onProgress(done: number, total: number): void;
}

/** A named experiment. */
export interface Experiment {
  readonly name: string;
  /** What is done, in a sentence. */
  readonly summary: string;
  /** What it is compared with. */
  readonly anchor: string;
  /** Every parameter that is not a default of the peer. */
  readonly parameters: Readonly<Record<string, string | number | readonly number[]>>;
  /**
   * CPU time for the part that is run by default, in seconds; a tenth has ten times as much and the
   * whole a hundred times. What is not done by then is reported as unfinished.
   */
  readonly budgetSeconds: number;
  run(context: ExperimentContext): ExperimentResult | Promise<ExperimentResult>;
}
