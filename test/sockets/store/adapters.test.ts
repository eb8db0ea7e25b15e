// Tests the rate limiter, session and Keyv adapters, which are built on a store. test/packed compares them with the
// default stores of the libraries that they plug into.

import { promisify } from "node:util";
import session from "express-session";
import { sessionStore } from "gossip/express-session";
import { keyvStore } from "gossip/keyv";
import {
  expressRateLimitStore,
  fastifyRateLimitStore,
  flexibleRateLimiter,
  nestThrottlerStorage,
} from "gossip/rate-limit";
import { expect, test, vi } from "vitest";
import { ROOT } from "../../files/packages.js";
import { startNode } from "../../support/child.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { testEach } from "../../support/test-sets.js";

const HOUR_MS = 3_600_000;

function expressLimiter(peer, rule: object, options = {}) {
  const store = expressRateLimitStore(peer, options);
  store.init({ windowMs: HOUR_MS, limit: 3, ...rule });
  return async () => (await store.increment("ada")).totalHits;
}

function fastifyLimiter(peer, rule: object, options = {}) {
  const root = new (fastifyRateLimitStore(peer, options))(rule);
  const store = "routeInfo" in rule ? root.child(rule) : root;
  return async () => (await promisify((done) => store.incr("ada", done, HOUR_MS))()).current;
}

/** A stub for the base class of rate-limiter-flexible. It only copies the settings onto the instance. */
class FlexibleBase {
  constructor(settings: object) {
    Object.assign(this, settings);
  }
}

function flexibleLimiter(peer, rule: object) {
  const library = { RateLimiterRedis: class extends FlexibleBase {}, RateLimiterRes: class {} };
  const limiter = new (flexibleRateLimiter(peer, library))(rule);
  return async () => (await limiter._upsert("ada", 1, HOUR_MS, false)).value;
}

function spyLogger() {
  return { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
}

test.each([
  [
    "Express",
    expressLimiter,
    {
      windowMs: 2 * HOUR_MS,
      limit: 4,
    },
  ],
  [
    "Fastify",
    fastifyLimiter,
    {
      max: 4,
      timeWindow: HOUR_MS,
      continueExceeding: true,
      exponentialBackoff: true,
      keyGenerator: () => "ada",
      nameSpace: "login",
    },
  ],
  ["flexible", flexibleLimiter, { points: 4, duration: 60, blockDuration: 60 }],
])(
  "%s rate limiters that differ in a single setting that affects counting keep separate counts",
  async (_, limiter, fields) => {
    const peer = await startPeer({ logger: spyLogger() });
    await limiter(peer, {})();
    for (const [name, value] of Object.entries(fields))
      expect(await limiter(peer, { [name]: value })(), name).toBe(1);
    expect(await limiter(peer, {})()).toBe(2);
  },
);

test.each([
  { keyGenerator: () => "ada" },
  { skip: () => false },
  { skipFailedRequests: true },
  { skipSuccessfulRequests: true },
  { requestWasSuccessful: () => true },
])(
  "an Express rate limiter that would share the keys of another rule is refused: %o",
  async (rule) => {
    const peer = await startPeer();
    await expressLimiter(peer, {})();
    expect(() => expressLimiter(peer, rule)).toThrow("give each limiter's store a prefix");
    await expect(expressLimiter(Promise.resolve(peer), rule)()).rejects.toThrow("a prefix");
    expect(await expressLimiter(peer, rule, { prefix: "login" })()).toBe(1);
  },
);

test("a Fastify rate limiter's counters do not depend on the other limiters of its process", async () => {
  const [a, b] = await startCluster(2);
  const [search, login] = [fastifyLimiter(a, { max: 100 }), fastifyLimiter(a, { max: 3 })];
  const shared = [3, 100].map((max) => fastifyLimiter(a, { max }, { prefix: "both" }));
  const counts = [];
  for (const hit of [search, login, fastifyLimiter(b, { max: 3 }), ...shared])
    counts.push(await hit());
  expect(counts).toEqual([1, 1, 2, 1, 2]);
});

test("rate limiters keep their keys from release to release", async () => {
  const peer = await startPeer();
  await expressLimiter(peer, {})();
  await fastifyLimiter(peer, { max: 3 }, { prefix: "all" })();
  await fastifyLimiter(peer, { max: 5, routeInfo: { method: "GET", url: "/a" } })();
  await nestThrottlerStorage(peer).increment("ada", HOUR_MS, 3, HOUR_MS, "default");
  const keys = [];
  for await (const key of peer.store("rate-limits").keys()) keys.push(key);
  expect(keys.sort()).toEqual([
    "express:TDnjfuLr:ada",
    "fastify::GET/a:ada",
    "fastify:all:ada",
    "nest::default:ada",
  ]);
});

test.each([`${HOUR_MS}`, NaN, Infinity])(
  "the Express rate limiter still counts hits if its windowMs is the string or non-finite number %s",
  async (windowMs) => {
    const hit = expressLimiter(await startPeer(), { windowMs });
    expect([await hit(), await hit()]).toEqual([1, 2]);
  },
);

test("the Nest throttler admits only `limit` calls of a burst, and restarts its count when the block duration has passed", async () => {
  const storage = nestThrottlerStorage(await startPeer());
  const hit = () => storage.increment("ada", HOUR_MS, 3, 300, "default");
  const burst = await Promise.all(Array.from({ length: 20 }, hit));
  expect(burst.filter(({ isBlocked }) => !isBlocked)).toHaveLength(3);
  await expect.poll(hit).toMatchObject({ isBlocked: false, totalHits: 1 });
});

test("a failed decrement() of the Express rate limiter's store is reported to onError, and its promise does not reject", async () => {
  const peer = await startPeer();
  const codes = [];
  const store = expressRateLimitStore(peer, { onError: ({ code }) => codes.push(code) });
  await peer.stop();
  await store.decrement("ada");
  await expect.poll(() => codes).toEqual(["STOPPED"]);
});

test.each([
  [undefined, "INVALID_VALUE", undefined, 1_100_000],
  ["refuse", "INVALID_VALUE", "old", 1_100_000],
  ["refuse", "STORE_FULL", "old", 200_000],
] as const)(
  "the Keyv store reports a failed write to onError, and keeps the old value only if whenFull is refuse (whenFull: %s, error: %s, value read afterwards: %s)",
  async (whenFull, code, left, length) => {
    const onError = vi.fn();
    const cache = keyvStore(startPeer(), { onError, maxBytes: 100_000, whenFull });
    await cache.set("page", "old");
    await expect(cache.set("page", "x".repeat(length))).rejects.toMatchObject({ code });
    expect(await cache.get("page")).toBe(left);
    expect(onError).toHaveBeenCalledWith(expect.objectContaining({ code }));
  },
);

test("concurrent saves of a session are batched into few writes, and an oversized save fails without failing the others", async () => {
  const sessions = sessionStore(await startPeer());
  await sessions.set("id", {});
  const set = vi.fn(sessions.store.set);
  sessions.store.set = set;
  const saves = Array.from({ length: 100 }, (_, count) =>
    sessions.compareAndSet("id", "id", { count }),
  );
  const large = sessions.compareAndSet("id", "id", { text: "x".repeat(1_100_000) });
  await Promise.all(saves);
  await expect(large).rejects.toMatchObject({ code: "INVALID_VALUE" });
  expect(await sessions.get("id")).toEqual({ count: 99 });
  expect(set.mock.calls.length).toBeLessThan(10);
});

test("the session store's load() returns a session with the expiry of its last touch, and calls none of the application's express-session callbacks", async () => {
  const store = sessionStore(startPeer());
  const own = vi.fn();
  session({ store, genid: own, cookie: own, secret: "s", resave: false, saveUninitialized: false });
  await store.set("id", { cookie: new session.Cookie({ maxAge: HOUR_MS }) });
  await store.touch("id", { cookie: new session.Cookie({ maxAge: 3 * HOUR_MS }) });
  const loaded = await promisify(store.load).call(store, "id");
  expect(loaded).toBeInstanceOf(session.Session);
  expect(loaded.cookie.maxAge).toBeGreaterThan(2 * HOUR_MS);
  expect(own).not.toHaveBeenCalled();
  expect(await store.ids()).toEqual(["id"]);
});

test("as with Redis, a session is saved even if its expiry is decades away, or it holds an Error that JSON empties", async () => {
  const sessions = sessionStore(await startPeer());
  const cookie = { expires: new Date(2 * Date.now()) };
  await sessions.set("ada", { cookie, flash: [new Error("failed")] });
  expect(await sessions.get("ada")).toMatchObject({ flash: [{}] });
});

testEach({
  quick: [["unhandled", "start", ""]],
  slow: [
    ["caught", "start", 'peer.catch(({ code }) => console.log("caught", code))'],
    ["warning", "start.then()", ""],
  ],
})(
  "a failed Peer.start that several adapters wait for is reported to the application only once (expected report: %s)",
  async (how, promise, handler) => {
    const program = `
    process.on("unhandledRejection", ({ code }) => console.log("unhandled", code));
    process.on("warning", ({ cause }) => cause && console.log("warning", cause.code));
    const start = require("gossip").Peer.start({ address: "no address" });
    const peer = ${promise};
    ${handler};
    require("gossip/http").shutDownOnSignal(peer);
    require("gossip/http").healthHandler(peer);
    require("gossip/rate-limit").expressRateLimitStore(peer).init({});
    require("gossip/keyv").keyvStore(peer).set("a", 1).catch(({ code, cause }) => console.log(code, cause.code));`;
    await using child = startNode(["--input-type=commonjs", "--eval", program], { cwd: ROOT });
    const lines = (await child.ended).stdout.trim().split("\n");
    expect(lines.sort()).toEqual(["STOPPED INVALID_ADDRESS", `${how} INVALID_ADDRESS`]);
  },
);

test("a second express-slow-down limiter needs a prefix, because the adapter cannot see its rule", async () => {
  const peer = await startPeer();
  expressLimiter(peer, { limit: 0 });
  expect(() => expressLimiter(peer, { limit: 0 })).toThrow("a prefix");
});

test("the Nest throttler does not count a refused request if there is no block duration", async () => {
  const storage = nestThrottlerStorage(await startPeer());
  const hit = (limit: number) => storage.increment("ada", HOUR_MS, limit, 0, "default");
  for (const isBlocked of [false, true, true]) expect(await hit(1)).toMatchObject({ isBlocked });
  expect(await hit(2)).toMatchObject({ isBlocked: false, totalHits: 2 });
});

test.each(["get", "has", "delete"])(
  "a failed %s() of the Keyv store is reported to onError",
  async (method) => {
    const peer = await startPeer();
    const onError = vi.fn();
    const cache = keyvStore(peer, { onError });
    await peer.stop();
    await expect(cache[method]("page")).rejects.toMatchObject({ code: "STOPPED" });
    await expect.poll(() => onError).toHaveBeenCalledOnce();
  },
);

test("without onError, a repeated failure of the Keyv store is logged once", async () => {
  const log = vi.fn();
  const cache = keyvStore(startPeer({ logger: { debug() {}, info() {}, warn: log, error: log } }));
  for (const value of [undefined, 1n]) await expect(cache.set("page", value)).rejects.toThrow();
  expect(log.mock.calls.join().match(/a write to the store/g)).toHaveLength(1);
});

test("calls to the Express rate limiter's store run in the order in which they were made, even before the peer has started", async () => {
  const store = expressRateLimitStore(startPeer());
  store.init({ windowMs: HOUR_MS, limit: 3 });
  for (const key of ["before", "after"]) {
    void store.increment(key);
    void store.resetKey(key);
    expect(await store.increment(key)).toMatchObject({ totalHits: 1 });
  }
});

test("stopping the peer cancels the timer of a deferred session touch", async () => {
  const peer = await startPeer();
  const store = sessionStore(peer);
  await store.set("id", { cookie: new session.Cookie({ maxAge: HOUR_MS }) });
  const loaded = store.createSession({}, await store.get("id"));
  const cancel = vi.fn();
  const setTimer = vi.spyOn(peer.environment, "setTimer").mockReturnValue(cancel);
  void store.touch("id", loaded.touch(), () => setTimer.mockRestore());
  await peer.stop();
  expect(cancel).toHaveBeenCalledOnce();
});

test("sessions.all() reads 500 sessions at a time, and returns every session", async () => {
  const sessions = sessionStore(await startPeer());
  const ids = Array.from({ length: 1_001 }, (_, index) => `key ${index}`);
  await Promise.all(ids.map((id) => sessions.set(id, { cookie: {} })));
  const original = sessions.store.recentEntry.bind(sessions.store);
  let pending = 0;
  let mostPending = 0;
  vi.spyOn(sessions.store, "recentEntry").mockImplementation((...given) => {
    pending += 1;
    mostPending = Math.max(mostPending, pending);
    return original(...given).finally(() => {
      pending -= 1;
    });
  });
  expect((await sessions.all()).map(({ id }) => id).sort()).toEqual(ids.sort());
  expect(mostPending).toBe(500);
});

test("a later deleteMany of Keyv does not overtake a large getMany", async () => {
  const cache = keyvStore(await startPeer());
  const keys = Array.from({ length: 600 }, (_, index) => `key ${index}`);
  await cache.setMany(keys.map((key) => ({ key, value: key })));
  const [values] = await Promise.all([cache.getMany(keys), cache.deleteMany(keys)]);
  expect(values).toEqual(keys);
});
