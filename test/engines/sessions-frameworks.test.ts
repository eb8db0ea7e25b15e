// Runs backed sessions in Express and Fastify, against a real PostgreSQL and a real Redis. The replicas share this
// process, so that a test can hold a request at a chosen point.

import { once } from "node:events";
import { promisify } from "node:util";
import fastifyCookie from "@fastify/cookie";
import fastifySession from "@fastify/session";
import connectPgSimple from "connect-pg-simple";
import { RedisStore } from "connect-redis";
import express from "express";
import expressSession from "express-session";
import Fastify from "fastify";
import pg from "pg";
import { createClient } from "redis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { sessionStore } from "../../src/adapters/express-session.js";
import { Peer } from "../../src/index.js";
import { PostgresServer } from "./support/postgres-server.js";

const HOUR_MS = 3_600_000;
const SESSION_OPTIONS = {
  secret: "a secret of at least thirty-two characters",
  cookie: { maxAge: HOUR_MS, secure: false },
  resave: false,
  saveUninitialized: false,
};

async function startPostgres() {
  const server = await PostgresServer.start();
  await server.createSessionTable();
  const pool = new pg.Pool({ connectionString: server.url });
  return {
    optionsFor(library, disableTouch) {
      const PgSessionStore = connectPgSimple(library);
      const backing = new PgSessionStore({ pool, disableTouch, pruneSessionInterval: false });
      return { backing, disableTouch };
    },
    async ttlOf(id) {
      const { rows } = await pool.query("select expire::timestamptz from session where sid = $1", [
        id,
      ]);
      return rows[0].expire - Date.now();
    },
    stop: () => pool.end().then(() => server.stop()),
  };
}

async function startRedis() {
  const { server, address } = await startBroker("redis");
  const client = await createClient({ url: `redis://${address}` }).connect();
  return {
    optionsFor: (_library, disableTouch) => ({ backing: new RedisStore({ client, disableTouch }) }),
    ttlOf: (id) => client.pTTL(`sess:${id}`),
    stop: () => client.close().then(() => server.stop()),
  };
}

async function serveExpress(store, handle) {
  const server = express()
    .use(expressSession({ ...SESSION_OPTIONS, store }))
    .get("/", async (request, response) => response.json(await handle(request)))
    .listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

function serveFastify(store, handle) {
  const app = Fastify()
    .register(fastifyCookie)
    .register(fastifySession, { ...SESSION_OPTIONS, store })
    .get("/", handle);
  onTestFinished(() => app.close());
  return app.listen({ host: "127.0.0.1", port: 0 });
}

/** Starts two replicas, and logs a user in. `visit` runs an action on her session, in a request to the next replica. */
async function withLogin(serve, options) {
  const first = await Peer.start({ address: "127.0.0.1:0" });
  const peers = [first, await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] })];
  onTestFinished(() => Promise.all(peers.map((peer) => peer.stop())));
  await Promise.all(peers.map((peer) => peer.waitFor((members) => members.size === 2)));
  const stores = peers.map((peer) => sessionStore(peer, { ...options, onError() {} }));
  await Promise.all(stores.map((store) => store.ready()));

  const actions = [];
  const handle = async ({ query, session }) => ({ result: await actions[query.action](session) });
  const urls = await Promise.all(stores.map((store) => serve(store, handle)));
  let cookie = "";
  async function visit(action = (session) => session.user) {
    const index = actions.push(action) - 1;
    const response = await fetch(`${urls[index % 2]}/?action=${index}`, { headers: { cookie } });
    cookie ||= response.headers.get("set-cookie").split(";")[0];
    expect(response.status).toBe(200);
    return (await response.json()).result;
  }

  const id = await visit((session) => {
    session.user = "ada";
    return session.id ?? session.sessionId;
  });
  const readRow = () => promisify(options.backing.get).call(options.backing, id);
  return { sessions: stores[0], id, visit, readRow };
}

describe.each([
  ["PostgreSQL", startPostgres],
  ["Redis", startRedis],
])("sessions in %s", (_name, start) => {
  let database: Awaited<ReturnType<typeof start>>;
  beforeAll(async () => {
    database = await start();
  });
  afterAll(() => database.stop());

  describe.each([
    ["Express", serveExpress, expressSession],
    ["Fastify", serveFastify, fastifySession],
  ])("with %s", (framework, serve, library) => {
    test("a changed session is reloaded from its row, and a slow request does not undo its logout", async () => {
      const { sessions, visit, readRow } = await withLogin(serve, database.optionsFor(library));
      await visit((session) => (session.user = "bob"));
      await sessions.store.clear();
      expect(await visit()).toBe("bob");

      await visit(async (slow) => {
        await visit((session) => promisify(session.destroy).call(session));
        slow.exports = 1;
      });
      expect(await readRow()).toBeFalsy();
      expect([await visit(), await visit()]).toEqual([undefined, undefined]);
    });

    test.each([false, true])(
      "a request extends the row and the copy as it would the store alone (disableTouch: %s)",
      async (disableTouch) => {
        const options = database.optionsFor(library, disableTouch);
        const { sessions, id, visit, readRow } = await withLogin(serve, options);
        const aged = await readRow();
        aged.cookie.expires = new Date(Date.now() + HOUR_MS / 10);
        await sessions.set(id, aged);

        expect(await visit()).toBe("ada");
        const isExtended = !disableTouch || framework === "Fastify";
        const { expiresAt } = await sessions.store.entry(id);
        expect(expiresAt - Date.now() > HOUR_MS / 2).toBe(isExtended);
        await expect.poll(async () => (await database.ttlOf(id)) > HOUR_MS / 2).toBe(isExtended);

        await visit((session) => (session.cookie.maxAge = 30_000));
        await expect.poll(() => database.ttlOf(id)).toBeLessThan(60_000);
      },
    );
  });
});
