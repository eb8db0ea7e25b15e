// Tests the rate limiter adapters with a `tolerance`, using the calls that their host frameworks make.

import { promisify } from "node:util";
import {
  expressRateLimitStore,
  fastifyRateLimitStore,
  nestThrottlerStorage,
} from "gossip/rate-limit";
import { expect, onTestFinished, test, vi } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { Store } from "../../../src/store/store.js";
import { settle } from "../support/settle.js";

const WINDOW_MS = 600_000;
const LIMIT = 40;
/** With this tolerance, each of the two members may count four hits locally before it must write them to the store. */
const OPTIONS = { tolerance: 0.2, prefix: "api" };

/** A limiter factory for each framework. The limiter records one hit, and resolves to whether the hit is admitted. */
const HOSTS = {
  express(peer, rule = {}) {
    const store = expressRateLimitStore(peer, OPTIONS);
    store.init({ windowMs: WINDOW_MS, limit: LIMIT, ...rule });
    return Object.assign(async () => (await store.increment("ada")).totalHits <= LIMIT, { store });
  },
  fastify(peer, rule = {}) {
    const store = new (fastifyRateLimitStore(peer, OPTIONS))({ max: LIMIT, ban: -1, ...rule });
    const hit = promisify((done) => store.incr("ada", done, WINDOW_MS, LIMIT));
    return async () => (await hit()).current <= LIMIT;
  },
  nest(peer, { blockMs = 0 } = {}) {
    const storage = nestThrottlerStorage(peer, OPTIONS);
    return async () => !(await storage.increment("ada", WINDOW_MS, LIMIT, blockMs, "a")).isBlocked;
  },
};

async function limiters(host = "express", rule = {}) {
  const sim = new Simulator({ seed: 1, peers: 2 });
  const peers = sim.peers.map((each) => each.peer);
  vi.spyOn(Date, "now").mockImplementation(() => Math.round(peers[0].environment.wallClockMs()));
  const writes = vi.spyOn(Store.prototype, "increment").mock.calls;
  onTestFinished(() => vi.restoreAllMocks());
  const run = (promise) => settle(sim, promise);
  // Few shards make the simulation cheaper.
  const stores = peers.map(({ runtime }) =>
    runtime.features.stores.open("rate-limits", { whenFull: "evict" }, 4),
  );
  const [here, there, twin] = [...peers, peers[0]].map((peer) => HOSTS[host](peer, rule));
  await run(Promise.all(stores.map((store) => store.ready())));
  const admitted = async (hit, count) => {
    const decisions = Promise.all(Array.from({ length: count }, hit));
    // Fastify's callbacks need a real event-loop tick, which `settle` does not provide.
    await sim.runForAsync(60);
    return (await decisions).filter(Boolean).length;
  };
  return { sim, peer: peers[0], store: stores[1], here, there, twin, run, admitted, writes };
}

test.each([
  ["express", {}],
  ["express", { limit: `${LIMIT}`, windowMs: `${WINDOW_MS}` }],
  ["fastify", {}],
  ["nest", {}],
  ["nest", { blockMs: WINDOW_MS }],
])(
  "the %s rate limiter's tolerance option avoids store writes for the first few hits, and nearly all store writes for rejected hits (options: %o)",
  async (host, rule) => {
    const { sim, store, here, there, run, admitted, writes } = await limiters(host, rule);
    expect(await admitted(there, 4)).toBe(4);
    expect(writes).toEqual([]);
    expect(await admitted(here, 50)).toBe(LIMIT);
    const before = writes.length;
    const reads = vi.spyOn(Store.prototype, "entry").mock.calls;
    for (let round = 0; round < 5; round += 1) expect(await admitted(here, 100)).toBe(0);
    expect(writes.length - before).toBeLessThanOrEqual(2);
    expect(reads.length).toBeLessThan(10);
    await run(store.clear());
    await sim.runForAsync(900);
    expect(await admitted(here, 50)).toBe(LIMIT);
  },
);

test.each([
  ["express", { limit: 9 }],
  ["express", { limit: () => LIMIT }],
  ["express", { limit: Number.NaN }],
  ["express", { windowMs: Number.NaN }],
  ["express", { skipFailedRequests: true }],
  ["express", { skipSuccessfulRequests: true }],
  ["fastify", { max: () => LIMIT }],
  ["fastify", { ban: 0 }],
  ["fastify", { continueExceeding: true }],
  ["fastify", { exponentialBackoff: true }],
])(
  "the %s rate limiter ignores its tolerance option and writes every hit to the store when configured with %o",
  async (host, rule) => {
    const { here, admitted, writes } = await limiters(host, rule);
    await admitted(here, 3);
    expect(writes).toHaveLength(3);
  },
);

test("the Nest rate limiter restarts a client's hit count from zero after a short block expires", async () => {
  const { sim, here, admitted } = await limiters("nest", { blockMs: 200 });
  await admitted(here, LIMIT + 1);
  await sim.runForAsync(200);
  expect(await admitted(here, LIMIT)).toBe(LIMIT);
});

test("two rate limiters with the same prefix on one member share one allowance of hits that are counted only locally", async () => {
  const { here, twin, admitted, writes } = await limiters();
  await admitted(here, 4);
  await admitted(twin, 1);
  expect(writes.map(([, by]) => by)).toEqual([5]);
});

test.each(["resetKey", "resetAll"])(
  "the Express rate limiter's get, decrement and %s include hits that were counted locally but not yet written to the store",
  async (reset) => {
    const { here, run, admitted } = await limiters();
    await admitted(here, 3);
    await run(here.store.decrement("ada"));
    expect(await run(here.store.get("ada"))).toMatchObject({ totalHits: 2 });
    await run(here.store[reset]("ada"));
    expect(await run(here.store.get("ada"))).toBeUndefined();
  },
);

test("a rate limiter ignores its tolerance and writes each hit to the store while its peer is still joining or is shutting down", async () => {
  const { peer, here, run, writes } = await limiters();
  vi.spyOn(peer.runtime.join, "hasJoined").mockReturnValueOnce(false);
  await run(here());
  await run(here());
  peer.runtime.announceShutdown();
  await run(here());
  expect(writes.map(([, by]) => by)).toEqual([1, 2]);
});

test.each([-0.1, 1.1, Number.NaN, "0.1", null])(
  "the rate limiter adapters reject a tolerance of %o",
  (tolerance) => {
    for (const adapter of [expressRateLimitStore, fastifyRateLimitStore, nestThrottlerStorage])
      expect(() => adapter(new Promise(() => {}), { tolerance })).toThrow("from 0 to 1");
  },
);
