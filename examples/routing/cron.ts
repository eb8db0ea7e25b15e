// Two members have one schedule, and one of them runs the job.

import { Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { schedule } from "node-cron";

await using first = await Peer.start({ address: "127.0.0.1:0" });
await using second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();

const outcomes = [first, second].map(async (peer) => {
  const options = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
  const task = schedule("* * * * * *", () => console.log("the report is written"), options);
  await new Promise<void>((resolve) => {
    task.once("execution:finished", () => resolve());
    task.once("execution:skipped", () => resolve());
  });
  await task.destroy();
});
await Promise.all(outcomes);
