// Runs simulations with random faults in worker processes. Outcomes are yielded in the order of their random seeds, so
// that the result does not depend on the number of workers.

import { fileURLToPath } from "node:url";
import workerpool from "workerpool";
import { thrownStack } from "../../../src/base/core/thrown.js";
import type { RunOutcome } from "./run-worker.js";

const WORKER_FILE = fileURLToPath(new URL("run-worker.ts", import.meta.url));
/** The number of simulations that may finish while an earlier, slow one still runs. */
const SEEDS_AHEAD = 1_000;
/**
 * V8 flags for the worker processes. Garbage collection is single-threaded, because the workers already keep all cores
 * busy. Inlining is limited, because compilation dominates a short batch of simulations. Together these two flags save
 * a fifth of the CPU time. A large young generation lets most objects of a simulation die before they are copied, which
 * saves another eighth.
 */
const V8_FLAGS = [
  "--single-threaded-gc",
  "--max-inlined-bytecode-size-cumulative=300",
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
];

/** The random seeds to simulate, and the number of worker processes. */
export interface PoolOptions {
  readonly firstSeed: number;
  readonly runs: number;
  readonly peers: number | undefined;
  readonly workers: number;
}

export async function* runInWorkers(options: PoolOptions): AsyncGenerator<RunOutcome> {
  const { firstSeed, runs, peers, workers } = options;
  const pool = workerpool.pool(WORKER_FILE, {
    workerType: "process",
    maxWorkers: workers,
    forkOpts: { execArgv: [...process.execArgv, ...V8_FLAGS] },
  });
  const run = async (seed: number): Promise<RunOutcome> => {
    try {
      return await pool.exec("run", [{ seed, peers }]);
    } catch (error) {
      // After a worker process has died, workerpool resumes its queue only when it gets another task.
      if (pool.stats().pendingTasks > 0) pool.exec("methods").catch(() => {});
      return brokenRun(seed, peers, error);
    }
  };
  const started: Promise<RunOutcome>[] = [];
  try {
    for (let seed = firstSeed; seed < firstSeed + runs; seed += 1) {
      started.push(run(seed));
      yield* started.splice(0, started.length - SEEDS_AHEAD);
    }
    yield* started;
  } finally {
    await pool.terminate(true);
  }
}

/** Returns the outcome of a simulation whose worker died. Its replay command repeats the whole simulation. */
function brokenRun(seed: number, peers: number | undefined, error: unknown): RunOutcome {
  const given = peers === undefined ? "" : ` --peers ${peers}`;
  const replay = `npm run simulate -- --seed ${seed}${given}`;
  const nothing = { fired: [], violations: [], doubtfulRemovals: 0, story: [] };
  return { seed, ...nothing, traceHash: undefined, error: thrownStack(error), replay };
}
