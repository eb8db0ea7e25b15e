// A test program that holds a store of counters at default settings. A call that fails gives "failed".

import { optionsFromEnv, Peer } from "gossip";
import { serve } from "../../support/child.js";

const [address = "", seeds = ""] = process.argv.slice(2);
const keys = [Buffer.alloc(32, 7).toString("base64")];
const peer = await Peer.start({ ...optionsFromEnv(), address, seeds: seeds.split(","), keys });
const store = peer.store("counters");
let latestError = "no call has failed";

function failed({ message }: Error) {
  latestError = message;
  return "failed";
}

serve({
  async holders() {
    // The second wait only gives a failing test the reason. It also resolves while shards are still moving.
    await Promise.all([store.ready(), store.ready({ timeoutMs: 30_000 })]);
    return peer.storeStats()[0].holders.length;
  },
  get: (key: string) => store.get(key).then((value) => value ?? 0, failed),
  increment: (key: string) => store.increment(key).then(({ value }) => value, failed),
  latestError: () => latestError,
  /** Whether every shard has a current copy on each of two machines. */
  isSpread() {
    const { directory, shardCount } = peer.runtime.features.stores.members.get("counters");
    const machineOf = (at) => peer.detail(at)?.info.metadata.machine;
    const isSpread = (_, shard) =>
      new Set(directory.copiesOf(shard).keys().map(machineOf)).size > 1;
    return directory.isAtRest(shardCount) && Array.from({ length: shardCount }).every(isSpread);
  },
  leave: () => peer.leave(),
});
