// One process of the store benchmark.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { Peer, type Store } from "gossip";
import { Redis } from "ioredis";
import { serve } from "../../test/support/child.js";

/** 200 bytes as JSON. */
const VALUE = "v".repeat(198);
const delays = monitorEventLoopDelay({ resolution: 1 });
let peer: Peer;
let store: Store;
let journaled: Store;
let redis: Redis;
let durableRedis: Redis;

/** Eleven bytes. */
const keyOf = (index: number): string => `key${10_000_000 + index}`;

const CALLS: Record<string, (key: string, turn: number) => Promise<unknown>> = {
  get: (key) => store.get(key),
  set: (key) => store.set(key, VALUE),
  journalSet: (key) => journaled.set(key, VALUE),
  durableRedisSet: (key) => Promise.all([durableRedis.set(key, VALUE), durableRedis.wait(1, 0)]),
  request: (key, turn) => peer.request(holders[turn % holders.length] ?? "", "get", key),
  redisGet: (key) => redis.get(key),
  redisSet: (key) => Promise.all([redis.set(key, VALUE), redis.wait(1, 0)]),
};
let holders: readonly string[] = [];

/** Runs lanes of calls until one returns false. */
async function inLanes(count: number, call: () => Promise<unknown> | false): Promise<void> {
  const lane = async (): Promise<void> => {
    for (let next = call(); next !== false; next = call()) await next;
  };
  await Promise.all(Array.from({ length: count }, lane));
}

serve({
  async start(seeds: string[], hold: boolean, dataDir?: string) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds, dataDir });
    peer.handle("get", {}, () => VALUE);
    store = peer.store("bench", { hold, maxBytes: 2 ** 30, journal: false });
    journaled = peer.store("journaled", { hold, maxBytes: 2 ** 30 });
    await Promise.all([store.ready(), journaled.ready()]);
    holders = peer.storeStats()[0]?.holders ?? [];
    delays.enable();
    return peer.address;
  },
  connect(address: string, durableAddress: string) {
    durableRedis = new Redis(`redis://${durableAddress}`);
    redis = new Redis(`redis://${address}`);
  },
  async fill(keys: number, kinds: string[]) {
    for (const kind of kinds) {
      let next = 0;
      await inLanes(256, () => next < keys && (CALLS[kind]?.(keyOf(next++), 0) ?? false));
    }
  },
  async rate(kind: string, inFlight: number, keys: number, forMs: number) {
    const startMs = performance.now();
    let calls = 0;
    const call = () => CALLS[kind]?.(keyOf(Math.floor(Math.random() * keys)), calls++) ?? false;
    await inLanes(inFlight, () => performance.now() - startMs < forMs && call());
    return (1_000 * calls) / (performance.now() - startMs);
  },
  async rebuilt(holderCount: number) {
    while (peer.storeStats()[0]?.holders.length !== holderCount) await sleep(20);
    await store.ready();
  },
  journaledBytes: () => peer.storeStats()[1]?.own?.bytes,
  residentBytes() {
    globalThis.gc?.();
    return process.memoryUsage.rss();
  },
  lateMs() {
    const lateMs = delays.percentile(99) / 1e6;
    delays.reset();
    return lateMs;
  },
});
