import { postgresLease } from "gossip/postgres";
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

function poolOf(user?: string): pg.Pool {
  const pool = new pg.Pool(server.connection(user)).on("error", () => {});
  onTestFinished(() => pool.end());
  return pool;
}

testLeaseStore(() => ({
  server,
  lease: postgresLease(poolOf()),
  store: { postgres: server.connection() },
}));

test("without permission it names the statements, and runs once the owner has run them", async () => {
  await server.sql("create role app login; create schema jobs; grant usage on schema jobs to app");
  const lease = postgresLease(poolOf("app"), { table: "jobs.order", durationMs: 2_000 });
  const { tokens, errors } = await startSingleton(lease);
  const advice = await eventually(() => {
    expect(errors.join()).toMatch(/LEASE_FAILED.*permission denied.*run: /);
    return errors.join().split("run: ").at(-1) ?? "";
  });
  expect(tokens).toEqual([]);
  await server.sql(advice.replace("the pool's role", "app"));
  await eventually(() => expect(tokens).not.toEqual([]));
});

test("a statement that hangs gives its place in the pool back when it is aborted", async () => {
  const pool = poolOf();
  const lease = postgresLease(pool);
  await lease.read("job", new AbortController().signal);
  server.hang();
  onTestFinished(() => server.resume());
  await expect(lease.read("job", AbortSignal.timeout(100))).rejects.toThrow("PostgreSQL");
  expect(pool.totalCount).toBe(0);
});

test("a client in place of a pool is refused", () => {
  expect(() => postgresLease(new pg.Client(server.connection()) as never)).toThrow("needs a pool");
});

test("the program of docs/OWNERSHIP.md writes with its token", async () => {
  await server.sql("create table billing as select now() as ran_at, 0 as token");
  const program = blocksOf("docs/OWNERSHIP.md", "ts").find((text) =>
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
