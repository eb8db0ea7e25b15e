// The messages between `gossip simulate --runs` and the worker processes that run its simulations.

import type { RandomRunResult } from "gossip/internal/simulator.js";
import type { ScriptCoverage } from "./run-coverage.js";

/** A message to a worker. */
export type RunOrder =
  | { readonly type: "run"; readonly seed: number; readonly peers: number | undefined }
  /** There are no more simulations to run. The worker sends its code coverage, if it collects any, and exits. */
  | { readonly type: "end" };

/** A message from a worker. */
export type RunReport =
  /** The worker has loaded its modules. */
  | { readonly type: "ready" }
  | { readonly type: "ran"; readonly outcome: RunOutcome }
  | { readonly type: "coverage"; readonly scripts: readonly ScriptCoverage[] };

/** The outcome of one simulation with random faults. */
export interface RunOutcome {
  readonly seed: number;
  readonly fired: RandomRunResult["fired"];
  readonly violations: RandomRunResult["violations"];
  readonly doubtfulRemovals: number;
  /** A hash of the simulation's event trace. Undefined if the simulation did not finish. */
  readonly traceHash: string | undefined;
  /** The thrown error, or how the worker process exited, if the simulation did not finish. */
  readonly error: string | undefined;
  /**
   * The command that replays the smallest simulation that was found to reproduce the failure; undefined if nothing
   * failed.
   */
  readonly replay: string | undefined;
  /** A line-by-line account of the smallest simulation that was found to reproduce the failure. */
  readonly story: readonly string[];
}

/**
 * Returns the outcome of a simulation that did not finish. Its replay command repeats the whole simulation, not a
 * reduced variant.
 */
export function brokenRun(seed: number, peers: number | undefined, error: string): RunOutcome {
  const given = peers === undefined ? "" : ` --peers ${peers}`;
  const replay = `gossip simulate --seed ${seed}${given}`;
  const nothing = { fired: [], violations: [], doubtfulRemovals: 0, story: [] };
  return { seed, ...nothing, traceHash: undefined, error, replay };
}
