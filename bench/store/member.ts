// One process of the store benchmark. Its argument names the build of another release.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type { Peer, PeerOptions, Store } from "gossip";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { serve } from "../../test/support/child.js";

const library: typeof import("gossip") = await import(process.argv[2] ?? "gossip");
/** 200 bytes as JSON. */
const VALUE = "v".repeat(198);
const delays = monitorEventLoopDelay({ resolution: 1 });
let peer: Peer;
let store: Store;
let journaled: Store;
let redis: Redis;
let durableRedis: Redis;
let cachingRedis: ReturnType<typeof cachingClient>;

function cachingClient(address: string) {
  return createClient({ url: `redis://${address}`, RESP: 3, clientSideCache: {} });
}

/** Eleven bytes. */
const keyOf = (index: number): string => `key${10_000_000 + index}`;

/** From 20 to 2,000 bytes, with as many below 200 as above. */
const mixedValue = (): string => "v".repeat(20 * 100 ** Math.random());

/** A store parses the value at each get, also from its cache. A missing key throws. */
const parse = (text: string | null): unknown => JSON.parse(text ?? "");

const CALLS: Record<string, (key: string, turn: number) => Promise<unknown>> = {
  get: (key) => store.get(key),
  set: (key) => store.set(key, VALUE),
  mixedSet: (key) => store.set(key, mixedValue()),
  mixedRedisSet: (key) => redis.set(key, mixedValue()),
  journalSet: (key) => journaled.set(key, VALUE),
  durableRedisSet: (key) =>
    Promise.all([durableRedis.set(key, JSON.stringify(VALUE)), durableRedis.wait(1, 0)]),
  request: (key, turn) => peer.request(holders[turn % holders.length] ?? "", "get", key),
  redisGet: (key) => redis.get(key).then(parse),
  cachedRedisGet: (key) => cachingRedis.get(key).then(parse),
  redisSet: (key) => Promise.all([redis.set(key, JSON.stringify(VALUE)), redis.wait(1, 0)]),
};
let holders: readonly string[] = [];
let turn = 0;

/** Runs lanes of calls until one returns false. */
async function inLanes(count: number, call: () => Promise<unknown> | false): Promise<void> {
  const lane = async (): Promise<void> => {
    for (let next = call(); next !== false; next = call()) await next;
  };
  await Promise.all(Array.from({ length: count }, lane));
}

function usedBytes(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

serve({
  async start(seeds: string[], hold: boolean, options: Partial<PeerOptions> = {}) {
    peer = await library.Peer.start({ address: "127.0.0.1:0", seeds, ...options });
    peer.handle("get", {}, () => VALUE);
    store = peer.store("bench", {
      hold,
      maxBytes: 2 ** 30,
      ...(options.dataDir && { journal: false }),
    });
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
  async connectWithCache(address: string) {
    cachingRedis = cachingClient(address);
    await cachingRedis.connect();
  },
  redisHitRate: () => cachingRedis.clientSideCache?.stats().hitRate(),
  async fill(keys: number, kinds: string[]) {
    for (const kind of kinds) {
      let next = 0;
      await inLanes(1_024, () => next < keys && (CALLS[kind]?.(keyOf(next++), 0) ?? false));
    }
  },
  async fillUntil(keys: number, expiresAtMs: number) {
    const set = (key: string) =>
      journaled.set(key, VALUE, { ttlMs: Math.max(1, Math.ceil(expiresAtMs - Date.now())) });
    let next = 0;
    await inLanes(1_024, () => next < keys && set(keyOf(next++)));
  },
  async listKeys() {
    let count = 0;
    for await (const _ of journaled.keys()) count += 1;
    return count;
  },
  clear: (prefix: string) => journaled.clear({ prefix }),
  async rate(kind: string, inFlight: number, keys: number, forMs: number) {
    const startMs = performance.now();
    let calls = 0;
    // The step is prime, so a key repeats only after all others.
    const call = () => CALLS[kind]?.(keyOf((turn++ * 7_919) % keys), calls++) ?? false;
    await inLanes(inFlight, () => performance.now() - startMs < forMs && call());
    return (1_000 * calls) / (performance.now() - startMs);
  },
  /** Starts a call every 10 ms, and gives the longest time of one. It rejects if one fails. */
  async longestMs(kinds: string[], keys: number, count: number) {
    const timed = async (_: unknown, index: number): Promise<number> => {
      await sleep(10 * index);
      const startMs = performance.now();
      await CALLS[kinds[index % kinds.length] ?? ""]?.(keyOf(index % keys), index);
      return performance.now() - startMs;
    };
    return Math.max(...(await Promise.all(Array.from({ length: count }, timed))));
  },
  /** Gives the memory of these writes while they wait. */
  async queue(count: number, bytes: number) {
    const before = usedBytes();
    for (let index = 0; index < count; index += 1) void store.set(keyOf(index), "v".repeat(bytes));
    await sleep(200);
    return usedBytes() - before;
  },
  block(forMs: number) {
    setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs));
  },
  /** A shard that has moved has another claim, even if it has moved back. */
  claims() {
    const directory = peer.runtime.features.stores.members.get("bench")?.directory;
    return Array.from({ length: 64 }, (_, shard) =>
      Array.from(directory?.claimsOf(shard) ?? [], ([address, { id }]) => [address, id]).join(),
    );
  },
  collectionMs() {
    const before = process.cpuUsage();
    globalThis.gc?.();
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  },
  peakBytes: () => 1_024 * process.resourceUsage().maxRSS,
  redisBytes: async () => Number(/used_memory_rss:(\d+)/.exec(await redis.info("memory"))?.[1]),
  countedBytes: () => peer.storeStats()[0]?.own?.bytes,
  journaledBytes: () => peer.storeStats()[1]?.own?.bytes,
  journaledKeys: () => peer.storeStats()[1]?.own?.keys,
  residentBytes() {
    globalThis.gc?.();
    return process.memoryUsage.rss();
  },
  /** Since the last call. The monitor records a stall only after it, and misses the first turn after a reset. */
  async longestStallMs() {
    await sleep(10);
    const longestMs = delays.max / 1e6;
    delays.reset();
    await sleep(10);
    return longestMs;
  },
  lateMs() {
    const lateMs = delays.percentile(99) / 1e6;
    delays.reset();
    return lateMs;
  },
});
