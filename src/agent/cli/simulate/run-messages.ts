// The messages between the pool of random runs and its workers.

import type { RandomRunResult } from "gossip/internal/simulator.js";
import type { ScriptCoverage } from "./run-coverage.js";

/** A message to a worker. */
export type RunOrder =
  | { readonly type: "run"; readonly seed: number; readonly peers: number | undefined }
  /** No more runs: the worker sends its coverage, if it collects any, and exits. */
  | { readonly type: "end" };

/** A message from a worker. */
export type RunReport =
  /** The worker has loaded its modules. */
  | { readonly type: "ready" }
  | { readonly type: "ran"; readonly outcome: RunOutcome }
  | { readonly type: "coverage"; readonly scripts: readonly ScriptCoverage[] };

/** The outcome of one run. */
export interface RunOutcome {
  readonly seed: number;
  readonly fired: RandomRunResult["fired"];
  readonly violations: RandomRunResult["violations"];
  readonly doubtfulRemovals: number;
  /** Undefined if the run did not finish. */
  readonly traceHash: string | undefined;
  /** The thrown error or the worker's exit, if the run did not finish. */
  readonly error: string | undefined;
  /** The command that replays the shrunk run; undefined if nothing failed. */
  readonly replay: string | undefined;
  /** A line-by-line account of the shrunk run. */
  readonly story: readonly string[];
}

/** The outcome of a run that did not finish. Its command replays the run unshrunk. */
export function brokenRun(seed: number, peers: number | undefined, error: string): RunOutcome {
  const given = peers === undefined ? "" : ` --peers ${peers}`;
  const replay = `gossip simulate --seed ${seed}${given}`;
  const nothing = { fired: [], violations: [], doubtfulRemovals: 0, story: [] };
  return { seed, ...nothing, traceHash: undefined, error, replay };
}
