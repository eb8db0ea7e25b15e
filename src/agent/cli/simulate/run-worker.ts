// A worker process for `gossip simulate --runs`, which runs one simulation at a time. It imports the library only after
// coverage collection has started, so that no executed line is missed.

import { setImmediate as nextTurn } from "node:timers/promises";
import { takeCoverage } from "./run-coverage.js";
import { brokenRun, type RunOrder, type RunOutcome, type RunReport } from "./run-messages.js";

const coverage = process.argv.includes("--coverage") ? takeCoverage() : undefined;
const loading = Promise.all([
  import("gossip/internal/simulator.js"),
  import("gossip/internal/peer.js"),
]);

async function handleOrder(order: RunOrder): Promise<void> {
  if (order.type === "end") return await end();
  await tell({ type: "ran", outcome: await run(order.seed, order.peers) });
  // Yield to the event loop before the next simulation. Until the pending callbacks of the simulated peers have run,
  // they keep the finished simulation in memory.
  await nextTurn();
}

/** Runs one simulation with random faults. A thrown error fails only this simulation, not the worker. */
async function run(seed: number, peers: number | undefined): Promise<RunOutcome> {
  const [{ tryRandom, replayCommand, shrink, storyOf }, { thrownStack }] = await loading;
  try {
    const result = await tryRandom({ seed, peers, hasStoreRun: true });
    const { fired, violations, doubtfulRemovals, thrown } = result;
    const outcome = {
      ...{ seed, fired, violations, doubtfulRemovals },
      traceHash: thrown === undefined ? result.traceHash : undefined,
      error: thrown === undefined ? undefined : thrownStack(thrown.error),
    };
    if (violations.length === 0 && thrown === undefined) {
      return { ...outcome, replay: undefined, story: [] };
    }
    const smallest = await shrink(result);
    return { ...outcome, replay: replayCommand(smallest), story: await storyOf(smallest) };
  } catch (error) {
    const text = thrownStack(error);
    return brokenRun(seed, peers, text);
  }
}

async function end(): Promise<void> {
  if (coverage !== undefined) await tell({ type: "coverage", scripts: coverage() });
  process.disconnect();
}

/** Sends a message to the parent process, and resolves once it is sent. */
function tell(report: RunReport): Promise<void> {
  return new Promise((resolve) => {
    if (process.send === undefined)
      throw new Error("only the simulator's pool can start this worker");
    process.send(report, () => resolve());
  });
}

let turn = loading.then(() => tell({ type: "ready" }));
process.on("message", (order: RunOrder) => {
  turn = turn.then(() => handleOrder(order));
});
// Exit when the IPC channel closes: the parent has exited, or has received all results.
process.on("disconnect", () => process.exit());
