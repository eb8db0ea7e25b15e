// Tests the store adapters with the lowest and the newest supported version of each library in `VERSIONS`. Most tests
// run the same script against the library's Redis store and against the gossip adapter, and must get the same results.
// Needs redis-server.

import "reflect-metadata";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RedisStore } from "connect-redis";
import { Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { keyvStore } from "gossip/keyv";
import {
  expressRateLimitStore,
  fastifyRateLimitStore,
  nestThrottlerStorage,
} from "gossip/rate-limit";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { serve } from "../sockets/admin/clients.js";
import { startNode } from "../support/child.js";
import { gossip } from "../support/command.js";
import { read } from "../support/markdown.js";
import { npmInstall, PINNED } from "./projects.js";

const VERSIONS = {
  "express-session": ["1.17.0", "1"],
  "@fastify/session": ["11.0.0", "11"],
  "express-rate-limit": ["7.0.0", "8"],
  "@fastify/rate-limit": ["10.2.0", "11"],
  "@nestjs/throttler": ["6.0.0", "6"],
  keyv: ["4.5.4", "6"],
  // These packages must suit the versions above.
  "@nestjs/common": ["11", "12"],
  "@nestjs/core": ["11", "12"],
  "@nestjs/platform-express": ["11", "12"],
  "rate-limit-redis": ["4", "6"],
};
const OTHERS = [
  "express@5 fastify@5 @fastify/cookie@11 ioredis@6",
  "reflect-metadata rxjs @nest-lab/throttler-storage-redis@1",
  // The test suite accepts only Keyv 5.
  "@keyv/test-suite@2 keyv5@npm:keyv@5",
].flatMap((line) => line.split(" "));
const COOKIE = { secure: false, maxAge: 3_600_000 };
const SECRET = "a secret of at least thirty-two characters";

const broker = await startBroker("redis");
const redis = new Redis(`redis://${broker.address}`);
/** connect-redis does not accept an ioredis client. */
const nodeRedis = await createClient({ url: `redis://${broker.address}` }).connect();
const peer = await Peer.start({ address: "127.0.0.1:0" });
const folders = await Promise.all(
  [0, 1].map(async (age) => {
    const folder = mkdtempSync(join(tmpdir(), "gossip-store-hosts-"));
    const hosts = Object.entries(VERSIONS).map(([name, versions]) => `${name}@${versions[age]}`);
    writeFileSync(join(folder, "package.json"), "{}");
    await npmInstall(folder, "--ignore-scripts", "--legacy-peer-deps", PINNED, ...hosts, ...OTHERS);
    return folder;
  }),
);

afterAll(async () => {
  redis.disconnect();
  nodeRedis.destroy();
  await Promise.all([broker.server.stop(), peer.stop()]);
  for (const folder of folders) rmSync(folder, { recursive: true });
});

/** Returns a cookie attribute unchanged, except that an `Expires` date becomes the number of hours from now. */
function hoursIn(attribute: string) {
  const [, date] = attribute.split("Expires=");
  return date ? Math.round((Date.parse(date) - Date.now()) / 3_600_000) : attribute;
}

/**
 * Requests the paths in order with one cookie jar. Returns each response's status, body, remaining rate limit and
 * cookie attributes.
 */
async function visit(server, paths: string) {
  if (!server.listening) await new Promise((resolve) => server.once("listening", resolve));
  onTestFinished(() => void server.close());
  const seen = [];
  let [cookie, firstCookie] = ["", ""];
  for (const path of paths.split(" ")) {
    const headers = { cookie: path.endsWith("?old") ? firstCookie : cookie };
    const response = await fetch(`http://127.0.0.1:${server.address().port}/${path}`, { headers });
    const [pair = cookie, ...attributes] = response.headers.get("set-cookie")?.split(";") ?? [];
    cookie = pair;
    firstCookie ||= cookie;
    const text = await response.text();
    const remaining = response.headers.get("x-ratelimit-remaining");
    seen.push([path, response.status, response.ok ? text : "", remaining, attributes.map(hoursIn)]);
  }
  return seen;
}

/** Runs `script` with Redis and then with the gossip adapter, and asserts that the results are equal. */
async function compare(script: (isOurs: boolean, options: object) => Promise<unknown[]>) {
  await redis.flushall();
  const expected = await script(false, {});
  expect(await script(true, { name: `store ${Math.random()}` })).toEqual(expected);
  return expected;
}

const SESSION_STEPS = {
  read: () => {},
  add: ({ session }) => Object.assign(session, { count: (session.count ?? 0) + 1 }),
  reload: (request) => new Promise((resolve) => request.session.reload(resolve)),
  regenerate: (request) => new Promise((resolve) => request.session.regenerate(resolve)),
  destroy: (request) => new Promise((resolve) => request.session.destroy(resolve)),
  remember: ({ session }) => Object.assign(session.cookie, { maxAge: 7_200_000 }),
  expire: (request) => {
    request.session.count = 9;
    request.session.cookie.expires = new Date(1);
  },
};
const SESSION_VISIT =
  "read add add read remember read reload regenerate add read?old read destroy read add expire read";

async function sessionStep(request, store) {
  await SESSION_STEPS[request.params.step](request);
  const { count, cookie } = request.session ?? {};
  const stored = await new Promise((resolve) => store.length((_, length) => resolve(length)));
  return { count, stored, hasDate: cookie?.expires instanceof Date };
}

test("the manual's recipe for importing connect-redis sessions into a store keeps each session's data and remaining TTL", async () => {
  const load = createRequire(join(folders[1], "package.json"));
  const [before, after] = [new RedisStore({ client: nodeRedis }), sessionStore(peer)];
  const settings = { secret: SECRET, cookie: COOKIE, resave: false, saveUninitialized: false };
  const count = ({ session }, response) => response.json(SESSION_STEPS.add({ session }).count);
  const app = load("express")();
  app.get("/before", load("express-session")({ ...settings, store: before }), count);
  app.get("/after", load("express-session")({ ...settings, store: after }), count);
  app.get("/move", async (_, response) => {
    const [id] = await before.ids();
    await redis.pexpire(`sess:${id}`, 1_200_000);
    await redis.mset("sess:endless", "{}", "other", "{}", "sess:lock", "no session");
    const { stdout: input } = await startNode([script, `redis://${broker.address}`]).ended;
    const { stdout } = await gossip(["store", "import", "sessions", "--admin", admin.address], {
      input,
    });
    const [moved, endless] = [await after.store.entry(id), await after.store.entry("endless")];
    const minutes = Math.round((moved.expiresAt - Date.now()) / 60_000);
    response.send(`${stdout.trim()}: ${minutes} min, ${endless.expiresAt ?? "for ever"}`);
  });
  const admin = await serve(peer, { hasStoreAccess: true });
  const script = join(folders[1], "redis-sessions.mjs");
  writeFileSync(script, read("examples/sessions/redis-sessions.mjs"));
  const seen = await visit(app.listen(0, "127.0.0.1"), "before before move after");
  expect(seen.map(([, , body]) => body)).toEqual([
    "1",
    "2",
    "imported 2 keys: 20 min, for ever",
    "3",
  ]);
});

describe.each(["lowest", "newest"])(
  "with the %s hosts (supported versions of the session, rate limit and cache libraries)",
  (age) => {
    const load = createRequire(join(folders[age === "lowest" ? 0 : 1], "package.json"));
    const redisSessions = () => new RedisStore({ client: nodeRedis });

    test("express-session behaves the same with our adapter as with its Redis store", async () => {
      const seen = await compare((isOurs, options) => {
        const store = isOurs ? sessionStore(peer, options) : redisSessions();
        const settings = {
          store,
          secret: SECRET,
          cookie: COOKIE,
          resave: false,
          rolling: true,
          saveUninitialized: false,
        };
        const app = load("express")().use(load("express-session")(settings));
        app.get("/:step", async (request, response) => {
          const body = await sessionStep(request, store);
          // connect-redis stores a changed `maxAge` only after an explicit save. Our adapter does not need that save.
          if (!isOurs && request.params.step === "remember")
            await new Promise((resolve) => request.session.save(resolve));
          response.json(body);
        });
        return visit(app.listen(0, "127.0.0.1"), SESSION_VISIT);
      });
      expect(JSON.parse(seen[3][2])).toEqual({ count: 2, stored: 1, hasDate: true });
    });

    test("@fastify/session behaves the same with our adapter as with a Redis store", async () => {
      const seen = await compare(async (isOurs, options) => {
        const store = isOurs ? sessionStore(peer, options) : redisSessions();
        // connect-redis has no `compareAndSet`. A plain `set` is equivalent here, because this script makes no concurrent
        // requests.
        if (!isOurs) store.compareAndSet = (id, _, ...rest) => store.set(id, ...rest);
        const app = load("fastify")().register(load("@fastify/cookie"));
        app.register(load("@fastify/session"), { store, secret: SECRET, cookie: COOKIE });
        app.get("/:step", (request) => sessionStep(request, store));
        await app.listen({ host: "127.0.0.1", port: 0 });
        return await visit(app.server, SESSION_VISIT);
      });
      expect(JSON.parse(seen[3][2])).toMatchObject({ count: 2 });
    });

    test("express-rate-limit behaves the same with our adapter as with its Redis store", async () => {
      const seen = await compare((isOurs, options) => {
        const sendCommand = (...command) => redis.call(...command);
        const store = isOurs
          ? expressRateLimitStore(peer, options)
          : new (load("rate-limit-redis").RedisStore)({ sendCommand });
        const limiter = load("express-rate-limit").rateLimit({
          store,
          limit: 2,
          keyGenerator: () => "k",
        });
        const app = load("express")();
        app.get("/hit", limiter, (_, response) => response.send("ok"));
        app.get("/:call", async ({ params }, response) =>
          response.json((await store[params.call]("k"))?.totalHits),
        );
        return visit(
          app.listen(0, "127.0.0.1"),
          "hit hit hit get decrement decrement hit resetKey hit",
        );
      });
      expect(seen[2][1]).toBe(429);
    });

    test("@fastify/rate-limit behaves the same with our adapter as with its Redis store", async () => {
      const seen = await compare(async (isOurs, options) => {
        const app = load("fastify")();
        const settings = isOurs ? { store: fastifyRateLimitStore(peer, options) } : { redis };
        await app.register(load("@fastify/rate-limit"), {
          max: 2,
          timeWindow: 3_600_000,
          ...settings,
        });
        const errorResponseBuilder = (_, { ttl }) => ({
          statusCode: 400 + Math.round(ttl / 3_600_000),
        });
        const rateLimit = { max: 1, exponentialBackoff: true, errorResponseBuilder };
        app.get("/a", () => "ok").get("/b", { config: { rateLimit } }, () => "ok");
        await app.listen({ host: "127.0.0.1", port: 0 });
        return await visit(app.server, "a b a b a b b");
      });
      expect(seen.map(([, status]) => status)).toEqual([200, 200, 200, 401, 429, 402, 404]);
    });

    test("Nest's throttler behaves the same with our adapter as with its Redis storage", async () => {
      const { Controller, Get, Module, UseGuards } = load("@nestjs/common");
      const { ThrottlerGuard, ThrottlerModule } = load("@nestjs/throttler");
      const { ThrottlerStorageRedisService } = load("@nest-lab/throttler-storage-redis");
      const seen = await compare(async (isOurs, options) => {
        const storage = isOurs
          ? nestThrottlerStorage(peer, options)
          : new ThrottlerStorageRedisService(`redis://${broker.address}`);
        class Routes {
          hit() {
            return "ok";
          }
        }
        class App {}
        Get("hit")(
          Routes.prototype,
          "hit",
          Object.getOwnPropertyDescriptor(Routes.prototype, "hit"),
        );
        for (const decorate of [Controller(), UseGuards(ThrottlerGuard)]) decorate(Routes);
        const throttlers = [{ ttl: 3_600_000, limit: 2 }];
        Module({
          imports: [ThrottlerModule.forRoot({ storage, throttlers })],
          controllers: [Routes],
        })(App);
        const app = await load("@nestjs/core").NestFactory.create(App, { logger: false });
        onTestFinished(() => app.close());
        return await visit(await app.listen(0, "127.0.0.1"), "hit hit hit hit");
      });
      expect(seen.map(([, status]) => status)).toEqual([200, 200, 429, 429]);
    });

    test("Keyv keeps namespaces apart, and takes long keys of 5,000 characters, with `keyvStore` as its store", async () => {
      const Keyv = load("keyv").Keyv ?? load("keyv");
      const [one, other] = ["a", "a:b"].map(
        (namespace) => new Keyv({ store: keyvStore(peer), namespace }),
      );
      const long = "k".repeat(5_000);
      await Promise.all([
        one.set("b:c", 1),
        other.set("c", Buffer.from("x")),
        other.set(long, 3, 60_000),
      ]);
      const entries = [];
      for await (const entry of one.iterator()) entries.push(entry);
      await one.clear();
      expect(entries).toEqual([["b:c", 1]]);
      expect(
        await Promise.all([one.get("b:c"), other.get("c"), other.get(long), other.has(`${long}k`)]),
      ).toEqual([undefined, Buffer.from("x"), 3, false]);
    });
  },
);

// Runs the test suite of Keyv 5 against the adapter. The suite's TTLs are only a few hundred milliseconds, so a test
// may need a retry on an overloaded machine.
describe("@keyv/test-suite", { retry: 2 }, async () => {
  const load = createRequire(join(folders[1], "package.json"));
  const suite = load("@keyv/test-suite");
  for (const add of [suite.default, suite.keyvIteratorTests])
    add(await import("vitest"), load("keyv5").Keyv, () => keyvStore(peer, { name: "suite" }));
});
