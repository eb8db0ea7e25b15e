// `gossip/events`: what one member drops from its `lru-cache`, all drop.

import type { Peer } from "gossip";
import { invalidator } from "gossip/events";
import { LRUCache } from "lru-cache";
import { expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";

test("a key that one member drops is gone at all, and no other", async () => {
  const peers = (await startCluster(3)) as [Peer, Peer, Peer];
  const caches = peers.map(() => new LRUCache<string, string>({ max: 10 }));
  const [drop] = peers.map((peer, index) =>
    invalidator(peer, "prices", caches[index] ?? new Map()),
  );
  for (const cache of caches) {
    cache.set("café", "3");
    cache.set("tea", "4");
  }
  drop?.("café");
  await eventually(() =>
    expect(caches.map((cache) => [...cache.keys()])).toEqual([["tea"], ["tea"], ["tea"]]),
  );
});

test("a topic too many is told to whoever asks for it", async () => {
  const peer = await startPeer({ limits: { maxTopics: 1 } });
  peer.topic("other").publish(Uint8Array.of(1));
  expect(() => invalidator(peer, "prices", new Map())).toThrow("limits.maxTopics");
});

test("a cache that fails ends nothing, and gets the next key", async () => {
  const [here, there] = (await startCluster(2)) as [Peer, Peer];
  const asked: string[] = [];
  const failing = {
    delete(key: string): unknown {
      asked.push(key);
      if (key === "thrown") throw new Error("a cache that throws");
      return Promise.reject(new Error("a cache that rejects"));
    },
    clear: () => {},
  };
  invalidator(there, "prices", failing);
  const drop = invalidator(here, "prices", new Map());
  for (const key of ["thrown", "rejected", "last"]) drop(key);
  await eventually(() => expect(asked).toEqual(["thrown", "rejected", "last"]));
  await eventually(() => expect(there.stats().callbacksFailed).toBe(3));
});
