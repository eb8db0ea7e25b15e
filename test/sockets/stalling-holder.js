// Run as a process of its own: a holder of one shard, which prints what it is asked to do.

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
// A request of its own, in the turn in which it wakes: it has read nothing from the network yet.
process.on("message", () => {
  process.kill(process.pid, "SIGSTOP");
  void shards.request("key", "add").then((count) => process.send(count));
});
