// A key that one member drops from its cache leaves the caches of all.

import { Peer } from "gossip";
import { invalidator } from "gossip/events";
import { LRUCache } from "lru-cache";

await using first = await Peer.start({ address: "127.0.0.1:0" });
await using second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();

const dropped = new Promise((resolve) => {
  const cache = new LRUCache<string, number>({ max: 100, dispose: (_price, key) => resolve(key) });
  invalidator(second, "prices", cache.set("tea", 3));
});
const drop = invalidator(first, "prices", new LRUCache<string, number>({ max: 100 }));
drop("tea");
console.log(`the other member dropped ${await dropped}`);
