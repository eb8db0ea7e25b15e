// A worker process for `npm run simulate -- --runs`, which runs one simulation at a time.

import workerpool from "workerpool";
import { thrownStack } from "../../../src/base/core/thrown.js";
import { type RandomRunResult, tryRandom } from "../random-run.js";
import { replayCommand, shrink } from "../shrink.js";
import { storyOf } from "../story.js";

/** The outcome of one simulation with random faults. */
export interface RunOutcome
  extends Pick<RandomRunResult, "seed" | "fired" | "violations" | "doubtfulRemovals"> {
  /** A hash of the simulation's event trace. Undefined if the simulation did not finish. */
  readonly traceHash: string | undefined;
  /** The thrown error, or how the worker process exited, if the simulation did not finish. */
  readonly error: string | undefined;
  /** The command that replays the smallest simulation that reproduces the failure; undefined if nothing failed. */
  readonly replay: string | undefined;
  /** A line-by-line account of that smallest simulation. */
  readonly story: readonly string[];
}

async function run(order: { seed: number; peers?: number }): Promise<RunOutcome> {
  const result = await tryRandom({ ...order, hasStoreRun: true });
  const { seed, fired, violations, doubtfulRemovals, thrown } = result;
  const outcome = {
    ...{ seed, fired, violations, doubtfulRemovals },
    traceHash: thrown === undefined ? result.traceHash : undefined,
    error: thrown === undefined ? undefined : thrownStack(thrown.error),
  };
  if (violations.length === 0 && thrown === undefined)
    return { ...outcome, replay: undefined, story: [] };
  const smallest = await shrink(result);
  return { ...outcome, replay: replayCommand(smallest), story: await storyOf(smallest) };
}

workerpool.worker({ run });
