// Tests what the Kubernetes and PostgreSQL lease adapters send to their servers, using mock servers. The tests in
// test/engines use real servers.

import { EventEmitter } from "node:events";
import { kubernetesLease } from "gossip/kubernetes";
import { postgresLease } from "gossip/postgres";
import pg from "pg";
import { expect, onTestFinished, test, vi } from "vitest";
import { KubernetesClient } from "../../../src/transport/kubernetes-client.js";
import { testFolder } from "../../support/folder.js";

const RECORD = { holder: "a", token: 3, durationMs: 8_000 };
const { signal } = new AbortController();

function kubernetes(stored: object | undefined) {
  const call = vi.spyOn(KubernetesClient.prototype, "call").mockResolvedValue(stored);
  onTestFinished(() => call.mockRestore());
  const lease = kubernetesLease({ server: "https://127.0.0.1:1", serviceAccountDir: testFolder() });
  return { lease, writes: () => call.mock.calls.flat().filter(({ body }) => body !== undefined) };
}

test("kubernetesLease keeps the existing labels, annotations and other fields of a Lease object when it writes", async () => {
  const metadata = { resourceVersion: "1", labels: { app: "shop" }, annotations: { team: "a" } };
  const { lease, writes } = kubernetes({ metadata, spec: { strategy: "own" } });
  await lease.write("job", RECORD, "1", signal);
  const body = { metadata, spec: { strategy: "own", holderIdentity: "a", leaseTransitions: 3 } };
  expect(writes()).toMatchObject([{ method: "PUT", resource: "leases/gossip-job", body }]);
});

test.each([
  ["deleted", undefined],
  ["replaced", { metadata: { resourceVersion: "2" } }],
])(
  "kubernetesLease does not write if the Lease object was %s since it was read",
  async (_, stored) => {
    const { lease, writes } = kubernetes(stored);
    expect([await lease.write("job", RECORD, "1", signal), writes()]).toEqual([undefined, []]);
  },
);

test("kubernetesLease reads back the lease duration that is stored in the Lease object", async () => {
  const stored = { metadata: { resourceVersion: "1" }, spec: { leaseDurationSeconds: 40 } };
  const { lease, writes } = kubernetes(stored);
  expect(await lease.read("job", signal)).toMatchObject({ durationMs: 40_000 });
  await lease.write("job", { ...RECORD, durationMs: 2_500 }, "1", signal);
  Object.assign(stored, writes()[0].body);
  expect(await lease.read("job", signal)).toMatchObject({ durationMs: 2_500 });
});

/** Returns a real `pg` pool of one connection, to a fake database that has no lease table yet. */
function postgres() {
  const database = { schema: "first", hasTable: false, statements: [] };
  class Client extends EventEmitter {
    _queryable = true;
    status = "I";
    connect = (done) => done();
    end = (done) => done?.();
    getTransactionStatus = () => this.status;
    async query(text: string) {
      database.statements.push({ client: this, text });
      database.hasTable ||= text.includes("create table");
      if (!database.hasTable) throw Object.assign(new Error("no table"), { code: "42P01" });
      return { rows: [{ schema: database.schema, revision: "2", duration_ms: "40000" }] };
    }
  }
  const pool = new pg.Pool({ Client, max: 1 });
  onTestFinished(() => pool.end());
  const lease = postgresLease(pool, { durationMs: 8_000 });
  const write = () =>
    lease.write("job", RECORD, "1", signal).then(() => database.statements.at(-1));
  return { database, pool, lease, write };
}

test("postgresLease reads the lease duration that is stored in the database row, not its own durationMs", async () => {
  expect(await postgres().lease.read("job", signal)).toMatchObject({ durationMs: 40_000 });
});

test("postgresLease creates its table, keeps using the first database schema that it saw, and sets a lock timeout", async () => {
  const { database, write } = postgres();
  await write();
  database.schema = "second";
  const { text } = await write();
  expect(text).toContain('update first."gossip_leases"');
  expect(text).toContain("'lock_timeout', '1000'");
});

test.each(["busy", "in a transaction"])(
  "postgresLease opens a separate connection if the pool's only connection is %s",
  async (state) => {
    const { database, pool, write } = postgres();
    database.hasTable = true;
    const client = await pool.connect();
    if (state === "busy") onTestFinished(() => client.release());
    else Object.assign(client, { status: "T" }).release();
    expect((await write()).client).not.toBe(client);
  },
);
