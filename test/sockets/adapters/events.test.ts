// Tests `gossip/events`: a key that one member invalidates is dropped from the `lru-cache` of every member.

import type { Peer } from "gossip";
import { invalidator } from "gossip/events";
import { LRUCache } from "lru-cache";
import { expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";

test("a key that one member drops with invalidator() is dropped from all members' LRU caches, and other keys stay", async () => {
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

test("invalidator throws if its topic would exceed limits.maxTopics", async () => {
  const peer = await startPeer({ limits: { maxTopics: 1 } });
  peer.topic("other").publish(Uint8Array.of(1));
  expect(() => invalidator(peer, "prices", new Map())).toThrow("limits.maxTopics");
});

test("invalidator() keeps delivering invalidations to a cache whose delete() throws or rejects, and counts the failures", async () => {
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
