// A member of a cluster of two builds, which has key owners, shards, a map and presence.

import type * as Gossip from "gossip";
import { serve } from "../support/child.js";

const [url = "", ...seeds] = process.argv.slice(2);
const { Peer }: typeof Gossip = await import(url);
const peer = await Peer.start({ address: "127.0.0.1:0", seeds, probeTimeoutMs: 2_000 });
const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`);
const errors: string[] = [];
let shards: Gossip.Shards<Record<string, number>>;
peer.handle("who", {}, () => peer.address);

serve({
  address: () => peer.address,
  view: () => ({
    members: peer.members().size,
    epoch: peer.epoch,
    open: peer.stats().shardsOpen,
    errors,
  }),
  askOwners: () => Promise.all(KEYS.map((key) => peer.requestOwner(key, "who"))),
  hold() {
    shards = peer.shards("counters", {
      count: 32,
      open: (_, bytes) => (bytes ? JSON.parse(Buffer.from(bytes).toString()) : {}),
      close: (counts) => Buffer.from(JSON.stringify(counts)),
      onError: ({ message }) => errors.push(message),
    });
    shards.handle("add", {}, (counts, _, { key }) => {
      counts[key] = (counts[key] ?? 0) + 1;
      return counts[key];
    });
  },
  add: async () => [...new Set(await Promise.all(KEYS.map((key) => shards.request(key, "add"))))],
  async write() {
    peer.presence("online").set("ann", Uint8Array.of(1));
    await peer.map("flags").set("checkout", Uint8Array.of(1), { seenBy: "all" });
  },
  async read() {
    const [online, flags] = [peer.presence("online"), peer.map("flags")];
    await Promise.all([online.ready(), flags.ready()]);
    return [...online.keys(), ...flags.keys()];
  },
  rejected: () => Object.entries(peer.stats().rejected).filter(([, count]) => count > 0),
  leave: () => peer.leave(),
});
