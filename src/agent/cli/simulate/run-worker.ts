// A worker process that executes random runs for `gossip simulate --runs`, one at a time. It imports the measured code
// only after coverage collection has started, so that no execution is missed.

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
  // Yield to the event loop, because pending callbacks of the run's peers keep the whole simulation in memory until
  // then.
  await nextTurn();
}

/** Executes one run. A thrown error fails only this run. */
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

/** Resolves once the report is sent. */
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
// The parent has exited, or has all its results.
process.on("disconnect", () => process.exit());
