// Runs as a separate process. Holds one shard, and prints each call of its callbacks.

import { Peer } from "../../dist/index.js";

const peer = await Peer.start({
  address: "127.0.0.1:0",
  seeds: process.argv.slice(2),
  pingPeriodMs: 50,
});
const shards = peer.shards("counters", {
  count: 1,
  open: () => console.log("open"),
  close: (_state, _shard, { reason }) => console.log(`close ${reason}`),
});
shards.handle("add", {}, () => {
  console.log("ran here");
  return 0;
});
// Suspend this process with SIGSTOP when the test sends a message. When the process resumes, send a request in the same
// tick, before the process has read anything from the network.
process.on("message", () => {
  process.kill(process.pid, "SIGSTOP");
  void shards.request("key", "add").then((count) => process.send(count));
});
