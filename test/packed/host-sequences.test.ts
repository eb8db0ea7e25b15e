// Compares the session, rate limit and Keyv adapters with the built-in stores of the third-party libraries that they
// plug into. Both stores get the same seeded random calls in virtual time, and must return the same results.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { MemoryStore } from "express-rate-limit";
import session from "express-session";
import * as fc from "fast-check";
import { sessionStore } from "gossip/express-session";
import { keyvStore } from "gossip/keyv";
import {
  expressRateLimitStore,
  fastifyRateLimitStore,
  flexibleRateLimiter,
  nestThrottlerStorage,
} from "gossip/rate-limit";
import { Simulator } from "gossip/simulator";
import Keyv from "keyv";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { npmInstall, PINNED } from "./projects.js";

const HOSTS = [
  "@fastify/rate-limit@11.3.1 @fastify/session@11.2.2 @nestjs/throttler@6.8.0 @nestjs/common@12.9.0",
  "reflect-metadata@0.2.2 rxjs@7.8.2 rate-limiter-flexible@11.10.0 express-slow-down@3.1.1",
].flatMap((line) => line.split(" "));
const KEYS = ["ada", "ada", "ada", "", "\ud800", "k".repeat(2_000), 7, undefined];
/**
 * The rate limit window and session lifetime. It is deliberately not a whole number of seconds: the test's calls are
 * one second apart, so no call falls near the end of a window.
 */
const WINDOW_MS = 20_300;

const folder = mkdtempSync(join(tmpdir(), "gossip-sequences-"));
writeFileSync(join(folder, "package.json"), "{}");
await npmInstall(folder, "--ignore-scripts", "--legacy-peer-deps", PINNED, ...HOSTS);
const load = createRequire(join(folder, "package.json"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => vi.useRealTimers());

const secondsOf = (ms: number): number => Math.round(ms / 1_000);

/**
 * Compares two stores over 500 steps. Each step picks one value from each list in `choices`, runs `call` with these
 * values on both stores, and expects equal results.
 */
async function compare(newStores, choices: Record<string, unknown[]>, call): Promise<void> {
  const sim = new Simulator({ seed: 1, peers: 1 });
  const { peer } = sim.peer(0);
  const { wallClockMs } = peer.environment;
  vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout"], now: wallClockMs() });
  const [own, ours] = newStores(Promise.resolve(peer));
  await sim.runForAsync(10_000);
  const fields = Object.entries({ key: KEYS, ...choices }).map(([name, values]) => [
    name,
    fc.constantFrom(...values),
  ]);
  const steps = await fc.sample(fc.record(Object.fromEntries(fields)), { seed: 1, numRuns: 500 });
  for (const step of steps) {
    vi.advanceTimersByTime(wallClockMs() - Date.now());
    const expected = await call(own, step);
    const onResult = vi.fn();
    call(ours, step).then(onResult, onResult);
    // Advance virtual time and also yield to the real event loop, which the third-party libraries need for their
    // callbacks.
    for (let turn = 0; turn < 50 && onResult.mock.calls.length === 0; turn += 1) {
      await sim.runForAsync(2);
      await nextTurn();
    }
    expect(onResult.mock.calls, JSON.stringify(step)).toEqual([[expected]]);
    await sim.runForAsync(Date.now() + 1_000 - wallClockMs());
  }
}

test.each([WINDOW_MS, 0])(
  "express-rate-limit with a window of %d ms gets the same results from the adapter as from its memory store, over 500 random calls",
  (windowMs) =>
    compare(
      (peer) => {
        const stores = [new MemoryStore(), expressRateLimitStore(peer)];
        for (const store of stores) store.init({ windowMs, limit: 3 });
        clearInterval(stores[0].interval);
        return stores;
      },
      { method: ["increment", "increment", "increment", "get", "decrement", "resetKey"] },
      async (store, { method, key }) => {
        // Increment first, because express-rate-limit calls `decrement` only for a hit that it has already counted.
        if (method === "decrement") await store.increment(key);
        const hits = await store[method](key);
        return hits && [hits.totalHits, secondsOf(hits.resetTime - Date.now())];
      },
    ),
);

test("express-slow-down gets the same results from the adapter as from its memory store", () => {
  const pair = (newStore) =>
    [2, 5].map((delayAfter) =>
      load("express-slow-down").slowDown({
        store: newStore(`after-${delayAfter}`),
        windowMs: WINDOW_MS,
        delayAfter,
        delayMs: () => 0,
        keyGenerator: ({ key }) => key,
      }),
    );
  return compare(
    (peer) => [pair(() => undefined), pair((prefix) => expressRateLimitStore(peer, { prefix }))],
    { index: [0, 1] },
    async (limiters, { index, key }) => {
      const request = { key };
      await promisify((next) => void limiters[index](request, {}, next))();
      return request.slowDown.used;
    },
  );
});

test("@fastify/rate-limit gets the same results from the adapter as from its local store", () => {
  const rules = [
    { max: 2 },
    { max: 3 },
    { max: 2, continueExceeding: true },
    { max: 0, timeWindow: 0 },
  ].map((rule) => ({ timeWindow: WINDOW_MS, routeInfo: {}, ...rule }));
  const children = (Store) => rules.map((rule) => new Store({}).child(rule));
  return compare(
    (peer) =>
      [load("@fastify/rate-limit/store/LocalStore"), fastifyRateLimitStore(peer)].map(children),
    { index: [0, 1, 2, 2, 3], method: ["incr", "incr", "incr", "read", "decr"] },
    async (stores, { index, method, key }) => {
      const { timeWindow, max } = rules[index];
      const { current, ttl } = await promisify((done) =>
        stores[index][method](key, done, timeWindow, max),
      )();
      return [current, secondsOf(ttl)];
    },
  );
});

// This test uses a rate limit window of one hour, which never elapses during the test. If the window elapsed, the
// results would differ: Nest's built-in storage uses a sliding window, while the adapter uses a fixed window like
// Nest's Redis storage.
test.each([0, 300, WINDOW_MS])(
  "Nest's throttler with a block of %d ms gets the same results from the adapter as from its built-in storage",
  (blockMs) =>
    compare(
      (peer) => [
        new (load("@nestjs/throttler/dist/throttler.service").ThrottlerStorageService)(),
        nestThrottlerStorage(peer),
      ],
      { limit: [3, 3, "3", 5, 0] },
      async (storage, { key, limit }) => {
        const result = await storage.increment(key, 3_600_300, limit, blockMs, "default");
        if (!result.isBlocked) return result.totalHits;
        return { retryAfter: blockMs > 0 && result.timeToBlockExpire };
      },
    ),
);

test("rate-limiter-flexible gets the same results from the adapter as from its memory limiter", () => {
  const library = load("rate-limiter-flexible");
  const rules = [{ duration: 20.3 }, { duration: 0 }, { duration: 20.3, blockDuration: 40.3 }];
  const limiters = (Limiter) => rules.map((rule) => new Limiter({ points: 3, ...rule }));
  return compare(
    (peer) => [library.RateLimiterMemory, flexibleRateLimiter(peer, library)].map(limiters),
    {
      index: [0, 1, 2],
      method: [
        "consume",
        "consume",
        "consume",
        "penalty",
        "reward",
        "get",
        "set",
        "block",
        "delete",
      ],
      points: [0, 1, 2],
    },
    (stores, { index, method, key, points }) => {
      const fieldsOf = (result) =>
        result instanceof library.RateLimiterRes
          ? [result.consumedPoints, result.remainingPoints, secondsOf(result.msBeforeNext)]
          : result;
      return stores[index]
        [method](key, method === "block" ? points * 5.2 : points)
        .then(fieldsOf, (refusal) => ({ refused: fieldsOf(refusal) }));
    },
  );
});

test("express-session gets the same results from the adapter as from its memory store", () =>
  compare(
    (peer) => [new session.MemoryStore(), sessionStore(peer)],
    { method: ["set", "get", "get", "touch", "destroy"], user: ["ada", undefined, new Date(0)] },
    async (store, { method, key, user }) => {
      const data = { user, cookie: new session.Cookie({ maxAge: WINDOW_MS }) };
      const given = ["set", "touch"].includes(method) ? [key, data] : [key];
      const found = await promisify((done) => void store[method](...given, done))();
      return found ? [found.user, secondsOf(Date.parse(found.cookie.expires) - Date.now())] : null;
    },
  ));

test("@fastify/session, with parallel saves, gets the same results from the adapter as from its memory store", () => {
  const generations = ["old", "new"];
  return compare(
    (peer) => [new (load("@fastify/session").MemoryStore)(), sessionStore(peer)],
    {
      key: ["ada", "bob"],
      method: ["set", "get", "destroy"],
      first: generations,
      second: generations,
      third: generations,
    },
    async (store, { method, key, first, second, third }) => {
      const call = (name, ...given) =>
        new Promise((resolve) =>
          store[name](key, ...given, (error, found) => resolve(error?.code ?? found ?? null)),
        );
      const data = (generation, count) => ({ count, __fastifySessionMetadata: { generation } });
      await call(method, ...(method === "set" ? [data(first, -1)] : []));
      const saves = [first, second, third, first].map((generation, count) =>
        call("compareAndSet", generation, data(count === 1 ? third : generation, count)),
      );
      return [await Promise.all(saves), await call("get")];
    },
  );
});

test("Keyv gets the same results from the adapter as from its default store", () =>
  compare(
    (peer) => [new Keyv(), new Keyv({ store: keyvStore(peer) })],
    {
      key: KEYS.map(String),
      method: ["set", "set", "get", "get", "has", "delete"],
      value: [0, null, undefined, "", ":é", Buffer.from("x"), { list: [1] }],
      ttl: [undefined, null, 0, -5, 0.5, NaN, Infinity, 5_300],
    },
    async (cache, { method, key, value, ttl }) => {
      // Read the key first, because Keyv's default Map store keeps an expired key until it is read.
      const before = await cache.get(key);
      return [before, await cache[method](key, ...(method === "set" ? [value, ttl] : []))];
    },
  ));
