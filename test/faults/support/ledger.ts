// A test program with counters that are cached in shards and written through to a database. The database is a folder of
// files.

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Peer } from "gossip";
import { serve } from "../../support/child.js";

const [address = "", seed = "", folder = ""] = process.argv.slice(2);
const pathOf = (shard: number) => join(folder, String(shard));
const load = (shard: number) =>
  existsSync(pathOf(shard)) ? JSON.parse(readFileSync(pathOf(shard), "utf8")) : {};

const peer = await Peer.start({ address, seeds: [seed], ready: "auto", whenSplit: "continue" });
const ledger = peer.shards("ledger", {
  count: 16,
  open: (shard) => ({ counts: load(shard) }),
  close: () => undefined,
  merge(state, _lost, shard) {
    state.counts = load(shard);
  },
});
ledger.handle("add", {}, ({ counts }, _task, { key, shard }) => {
  counts[key] = (counts[key] ?? 0) + 1;
  writeFileSync(`${pathOf(shard)}.new`, JSON.stringify(counts));
  renameSync(`${pathOf(shard)}.new`, pathOf(shard));
  return counts[key];
});

serve({
  add: (keys: string[]) =>
    Promise.all(keys.map((key) => ledger.request(key, "add", null, { timeoutMs: 60_000 }))),
  view: () => ({ members: peer.members().size, open: peer.stats().shardsOpen }),
});
