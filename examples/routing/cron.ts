// Two members have one schedule, and one of them runs the job.

import { Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { schedule } from "node-cron";

await using first = await Peer.start({ address: "127.0.0.1:0" });
await using second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();

const tasks = [first, second].map((peer) => {
  const options = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
  return schedule("* * * * * *", () => console.log("the report is written"), options);
});
await new Promise<void>((resolve) => {
  for (const task of tasks) task.once("execution:finished", () => resolve());
});
for (const task of tasks) await task.destroy();
