import { type PostgresPool, postgresLease } from "gossip/postgres";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startNode } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { blocksOf } from "../support/markdown.js";
import { runnable } from "../support/runnable.js";
import { startSingleton, testLeaseStore } from "./support/lease-suite.js";
import { PostgresServer } from "./support/postgres-server.js";

let server: PostgresServer;
beforeAll(async () => {
  server = await PostgresServer.start();
});
afterAll(() => server?.stop());

const { signal } = new AbortController();
const record = { holder: "a", token: 1, durationMs: 1_000 };

function poolOf(options: pg.PoolConfig = {}): pg.Pool {
  const pool = new pg.Pool({ ...server.connection(), ...options }).on("error", () => {});
  onTestFinished(() => pool.end());
  return pool;
}

/** Checks out one of the pool's connections until the test ends. */
async function occupy(pool: pg.Pool): Promise<pg.PoolClient> {
  const client = await pool.connect();
  onTestFinished(() => client.release(true));
  return client;
}

/**
 * Wraps a pool to imitate a pool that is not a `pg.Pool`. The wrapper accepts only single statements, and may run each
 * in a different session.
 */
function foreign(pool: pg.Pool): PostgresPool {
  const query = (text: string, values: unknown[]) =>
    pool.query({ text, values, queryMode: "extended" } as pg.QueryConfig);
  return { connect: async () => ({ query, release() {}, on() {}, off() {} }) };
}

const sessions = (condition: string) =>
  server.sql(`select query from pg_stat_activity where ${condition}`);

testLeaseStore(() => ({
  server,
  lease: postgresLease(poolOf()),
  store: { postgres: server.connection() },
}));

test("a `postgresLease` permission error lists SQL statements that grant the missing access, and running those statements lets the singleton start", async () => {
  await server.sql("create role app login; create schema jobs; grant usage on schema jobs to app");
  const lease = postgresLease(poolOf({ user: "app" }), { table: "jobs.order", durationMs: 2_000 });
  const { tokens, errors } = await startSingleton(lease);
  const advice = await eventually(() => {
    expect(errors.join()).toMatch(/LEASE_FAILED.*permission denied.*run: /);
    return errors.join().split("run: ").at(-1) ?? "";
  });
  expect(tokens).toEqual([]);
  await server.sql(advice.replace("the pool's role", "app"));
  await eventually(() => expect(tokens).not.toEqual([]));
});

test("aborting a hanging `postgresLease` read frees its connection slot in the pool", async () => {
  const pool = poolOf();
  const lease = postgresLease(pool);
  await lease.read("job", new AbortController().signal);
  server.hang();
  onTestFinished(() => server.resume());
  await expect(lease.read("job", AbortSignal.timeout(100))).rejects.toThrow("PostgreSQL");
  expect(pool.totalCount).toBe(0);
});

test.each([
  ["a locked row", "select from locked for update", "1"],
  ["another transaction's uncommitted delete", "delete from locked", undefined],
  ["a table that is locked against writes", "lock table locked in share mode", "1"],
  ["a table that is locked against reads and writes", "lock table locked", "1"],
])(
  "a `postgresLease` write that waits for %s fails with PostgreSQL's lock timeout",
  async (_, lock, revision) => {
    const lease = postgresLease(foreign(poolOf()), { table: "locked", durationMs: 400 });
    await lease.write("job", record, undefined, signal);
    await (await occupy(poolOf())).query(`begin; ${lock}`);
    await expect(lease.write("job", record, revision, signal)).rejects.toThrow("lock timeout");
    expect(await sessions("wait_event_type = 'Lock'")).toEqual([]);
  },
);

test("a `postgresLease` read fails with PostgreSQL's lock timeout while another transaction is creating the lease table", async () => {
  await (await occupy(poolOf())).query("begin; create table migrated ()");
  const lease = postgresLease(poolOf(), { table: "migrated", durationMs: 400 });
  await expect(lease.read("job", signal)).rejects.toThrow("lock timeout");
});

test("when the pool is exhausted, `postgresLease` opens one extra connection with the pool's password, options and listeners", async () => {
  await server.sql(`create role worker; create schema shop authorization worker;
    create role guest login noinherit password 'secret' in role worker`);
  const options = "-c search_path=shop";
  const pool = poolOf({ max: 1, user: "guest", password: async () => "secret", options });
  let [open, mostOpen] = [0, 0];
  pool.on("connect", (client) => void client.query("set role worker"));
  pool.on("acquire", () => (mostOpen = Math.max(mostOpen, ++open))).on("release", () => open--);
  await occupy(pool);
  await Promise.all(
    [..."abc"].map((name) => postgresLease(pool).write(name, record, undefined, signal)),
  );
  expect(await server.sql("select from shop.gossip_leases")).toHaveLength(3);
  expect(mostOpen).toBe(2);
  await eventually(async () => expect(await sessions("usename = 'guest'")).toHaveLength(1));
});

test("a `postgresLease` write waits for a busy pool and succeeds, even if the database role is limited to one connection and cannot use PL/pgSQL", async () => {
  await postgresLease(poolOf()).read("limited", signal);
  await server.sql(`create role limited login connection limit 1;
    grant all on gossip_leases to limited; revoke usage on language plpgsql from public`);
  onTestFinished(async () => void (await server.sql("grant usage on language plpgsql to public")));
  const pool = poolOf({ max: 1, user: "limited" });
  const busy = pool.query("select pg_sleep(0.5)");
  expect(await postgresLease(pool).write("limited", record, undefined, signal)).toBe("1");
  await busy;
});

test.each([
  "set search_path = pg_catalog",
  "set role pg_monitor",
  "set default_transaction_read_only = on",
  "begin",
])(
  "a `postgresLease` write is stored even if the application has run `%s` on the pooled connection",
  async (text) => {
    const pool = poolOf({ max: 1 });
    await pool.query(text);
    expect(await postgresLease(pool).write(text, record, undefined, signal)).toBe("1");
    expect(await server.sql(`select from gossip_leases where name = '${text}'`)).toHaveLength(1);
  },
);

test("`postgresLease` keeps using the table that it first resolved, even if search_path changes later", async () => {
  await postgresLease(poolOf(), { table: "pinned" }).read("job", signal);
  await server.sql(`create schema "Ten ant"; create table "Ten ant".pinned (like pinned including all);
    create schema empty`);
  const pool = poolOf({ max: 1 }).on("connect", async (client) => {
    await client.query("set timezone = 'UTC'");
    await client.query(`set search_path = empty, "Ten ant"`);
  });
  const lease = postgresLease(pool, { table: "pinned" });
  const revision = await lease.write("job", record, undefined, signal);
  await pool.query("reset search_path");
  await lease.write("job", record, revision, signal);
  expect(await server.sql(`select revision from "Ten ant".pinned`)).toEqual([{ revision: "2" }]);
});

test("a `postgresLease` write that conflicts with a concurrent update under serializable isolation returns undefined instead of throwing", async () => {
  const lease = postgresLease(poolOf({ options: "-c default_transaction_isolation=serializable" }));
  const revision = await lease.write("serial", record, undefined, signal);
  const rival = await occupy(poolOf());
  await rival.query("begin; update gossip_leases set revision = 2 where name = 'serial'");
  const written = lease.write("serial", record, revision, signal);
  await eventually(async () => expect(await sessions("wait_event_type = 'Lock'")).toHaveLength(1));
  await rival.query("commit");
  expect(await written).toBeUndefined();
});

test("a `postgresLease` write commits synchronously even if the session has synchronous_commit off", async () => {
  const pool = poolOf({ options: "-c synchronous_commit=off" });
  const lease = postgresLease(pool, { table: "flushed" });
  const revision = await lease.write("job", record, undefined, signal);
  await server.sql(
    "alter table flushed add check (current_setting('synchronous_commit') <> 'off')",
  );
  expect(await lease.write("job", record, revision, signal)).toBe("2");
});

test("behind PgBouncer, `postgresLease` writes leave no changed settings in the shared server session", async () => {
  const { port, child } = await server.startBouncer();
  onTestFinished(() => child.stop());
  const pool = poolOf({ port, max: 1 });
  const application = await eventually(() => occupy(pool));
  const lease = postgresLease(pool, { table: "bounced" });
  const revision = await lease.write("job", record, undefined, signal);
  expect(await lease.write("job", record, revision, signal)).toBe("2");
  const changed = await application.query("select name from pg_settings where source = 'session'");
  expect(changed.rows).toEqual([]);
});

test("a singleton keeps its PostgreSQL lease while its job occupies the pool's only connection, and the process exits after pool.end()", async () => {
  const program = `
    import { Peer } from "gossip";
    import { postgresLease } from "gossip/postgres";
    import pg from "pg";
    const pool = new pg.Pool({ ...${JSON.stringify(server.connection())}, max: 1, idleTimeoutMillis: 0 });
    const peer = await Peer.start({ address: "127.0.0.1:0", ready: "auto" });
    const lease = postgresLease(pool, { durationMs: 2000 });
    const job = (signal) => pool.query("select pg_sleep(2)").then(() => signal.aborted);
    const isLost = await new Promise((end) => peer.singleton("busy", ({ signal }) => end(job(signal)), { lease }));
    await peer.leave();
    await pool.end();
    console.log(isLost ? "lost" : "kept");`;
  await using child = startNode(runnable(program));
  expect(await child.ended).toMatchObject({ code: 0, stdout: "kept\n" });
});

test("`postgresLease` throws if it is given a client instead of a pool", () => {
  expect(() => postgresLease(new pg.Client(server.connection()) as never)).toThrow("needs a pool");
});

test("the PostgreSQL example in docs/guides/shards.md#singletons writes to the database with its fencing token", async () => {
  await server.sql("create table billing as select now() as ran_at, 0 as token");
  const program = blocksOf("docs/guides/shards.md", "ts").find((text) =>
    text.includes("postgresLease"),
  );
  const { host, port, user, database } = server.connection();
  const env = { PGHOST: host, PGPORT: String(port), PGUSER: user, PGDATABASE: database };
  await using child = startNode(runnable(program ?? ""), { env });
  await eventually(async () =>
    expect(await server.sql("select token from billing"), child.stdout + child.stderr).not.toEqual([
      { token: 0 },
    ]),
  );
});
