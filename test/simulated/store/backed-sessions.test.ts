// Tests `sessionStore` with a backing store: a database that keeps a second copy of each session.

import session from "express-session";
import { expect, test } from "vitest";
import { sessionStore } from "../../../src/adapters/express-session.js";
import { Simulator } from "../../../src/simulator/index.js";
import { withFewShards } from "../support/few-shards.js";
import { settle } from "../support/settle.js";
import { HOUR_MS, sessionWith, TIMEOUT_MS, withLogin } from "./backed-replicas.js";
import { range } from "./cluster.js";

const DOWN = () => ({ fails: "before" });

/** Makes the calls that express-session makes for a request that does not change the session. */
async function visit({ sim, run, load }, adapter) {
  const loaded = await load(adapter);
  await run(adapter.touch("id", loaded.touch(), () => {}));
  await sim.runForAsync(1_000);
}

test("with a backing database, `sessionStore` makes one database write for a login, and serves later reads from the cluster", async () => {
  const { database, userAt } = await withLogin();
  expect([await userAt(0), await userAt(1)]).toEqual(["ada", "ada"]);
  expect(database.calls).toEqual(["set"]);
});

test.each(["both", "cluster"])(
  'with readFrom: "%s", a request that changes only maxAge stores it in the copy, and only touches the row',
  async (readFrom) => {
    const { sim, database, here, there, run, load } = await withLogin([readFrom, readFrom]);
    const loaded = await load();
    loaded.cookie.maxAge = 720 * HOUR_MS;
    await run(here.touch("id", loaded.touch(), () => {}));
    await sim.runForAsync(1_000);
    const expected = { user: "ada", cookie: { originalMaxAge: 720 * HOUR_MS } };
    expect(await load(there)).toMatchObject(expected);
    expect(database.calls.slice(1)).not.toContain("set");
  },
);

test("after the cluster has lost its data, parallel reads load a session from the backing database only once", async () => {
  const { database, adapters, run, loseCluster } = await withLogin();
  await loseCluster();
  const sessions = await run(Promise.all(range(20).map((index) => adapters[index % 2].get("id"))));
  expect(new Set(sessions.map(({ user }) => user))).toEqual(new Set(["ada"]));
  expect(database.calls).toEqual(["set", "get"]);
});

test("parallel reads of a missing session share one query of the backing database, and store nothing in the cluster", async () => {
  const { database, here, run } = await withLogin();
  const sessions = await run(Promise.all(range(20).map(() => here.get("unknown"))));
  expect(new Set(sessions)).toEqual(new Set([null]));
  expect(database.calls).toEqual(["set", "get"]);
  expect(await run(here.store.get("unknown"))).toBeUndefined();
});

test.each([
  ["backing", { cluster: undefined, found: "eve" }],
  ["both", { cluster: "ada", found: "eve" }],
  ["cluster", { cluster: "ada", found: undefined }],
])(
  'the `sessionStore` option readFrom: "%s" decides whether the cluster keeps a copy of a session, and whether reads query the backing database',
  async (readFrom, expected) => {
    const { database, here, run } = await withLogin([readFrom]);
    await run(
      new Promise((resolve) => database.set("other", sessionWith({ user: "eve" }), resolve)),
    );
    expect(database.sessionOf("id").user).toBe("ada");
    expect({
      cluster: (await run(here.store.get("id")))?.user,
      found: (await run(here.get("other")))?.user,
    }).toEqual(expected);
  },
);

test("touches keep a session alive beyond its original cookie expiry, and reach the backing database at most once per touchAfterMs", async () => {
  const world = await withLogin(["both"], { touchAfterMs: 5_000 });
  const { sim, database, adapters, run, loseCluster, userAt } = world;
  await run(adapters[0].set("id", sessionWith({ user: "ada" }, 20_000)));
  for (const _page of range(8)) await visit(world, adapters[0]);
  expect(database.calls.filter((method) => method === "touch")).toHaveLength(2);
  await sim.runForAsync(20_000);
  await loseCluster();
  expect(await userAt(0)).toBe("ada");
});

test("saving a session with a stale cookie does not shorten the session's extended expiry in the backing database", async () => {
  const world = await withLogin();
  const { sim, database, here, there, run } = world;
  const socketSession = await run(there.get("id"));
  await sim.runForAsync(10_000);
  await visit(world, here);
  await run(there.set("id", socketSession));
  expect(database.rows.get("id").expiresAt).toBeGreaterThan(Date.now() + HOUR_MS - 2_000);
});

test("while the backing database is down, reading and extending a session succeed, but saving a change fails", async () => {
  const world = await withLogin();
  const { database, here, errors, run, userAt } = world;
  database.planOf = DOWN;
  await visit(world, here);
  await run(here.compareAndSet("id", "id", sessionWith({ user: "ada" })));
  const changed = sessionWith({ user: "bob" });
  for (const save of [() => here.set("id", changed), () => here.compareAndSet("id", "id", changed)])
    await expect(run(save())).rejects.toThrow("the database is down");
  expect(await userAt()).toBe("ada");
  expect(errors[0].message).toMatch(/not extended in the backing store: the database is down/);
  expect(errors[0].code).toBe("REQUEST_FAILED");
});

test("a Fastify request that only extends its session does not wait for the backing database, and creates no row there", async () => {
  const { sim, database, here, run } = await withLogin();
  database.rows.clear();
  database.planOf = () => ({ beforeMs: 1_000 });
  const startMs = sim.nowMs;
  await run(here.compareAndSet("id", "id", sessionWith({ user: "ada" })));
  expect(sim.nowMs - startMs).toBeLessThan(100);
  expect(database.calls).toEqual(["set", "get"]);
  await sim.runForAsync(2_000);
  expect(database.rows.size).toBe(0);
});

test.each([0, 1])(
  "a logged-out session stays deleted from the backing database even if a slow touch rewrites its row (logout at replica %i)",
  async (index) => {
    const { sim, database, adapters, here, run } = await withLogin();
    database.touch = (id, data, callback) => sim.after(500, () => database.set(id, data, callback));
    await run(here.touch("id", sessionWith({ user: "ada" })));
    await run(adapters[index].destroy("id"));
    await sim.runForAsync(1_000);
    expect(database.rows.size).toBe(0);
  },
);

test.each([
  ["before", 0],
  ["during", 1_000],
])(
  "if the backing store's touch saves the session, a deferred touch keeps a change made %s it",
  async (_when, delayMs) => {
    const { sim, database, here, there, run, load } = await withLogin();
    const touched = [];
    database.touch = (id, data, callback) => {
      touched.push(data.user);
      sim.after(500, () => database.set(id, data, callback));
    };
    await run(here.touch("id", (await load()).touch(), () => {}));
    await sim.runForAsync(delayMs);
    await run(there.set("id", sessionWith({ user: "bob" })));
    await sim.runForAsync(2_000);
    expect(touched).toEqual(delayMs === 0 ? ["bob"] : ["ada", "bob"]);
    expect(database.sessionOf("id").user).toBe("bob");
  },
);

test.each([
  ["set", (adapter, session) => adapter.set("id", session)],
  ["compareAndSet", (adapter, session) => adapter.compareAndSet("id", "id", session)],
])(
  "%s keeps its change if a touch rewrites the row between the writes of the row and the copy",
  async (_, save) => {
    const { sim, database, here, there, run, load } = await withLogin();
    const touching = new Promise((resolve) => {
      database.touch = (...call) => resolve(call);
    });
    await run(here.touch("id", (await load()).touch()));
    const [id, data, callback] = await run(touching);
    database.planOf = (method) => (method === "set" ? { afterMs: 500 } : {});
    const saved = save(there, sessionWith({ user: null }));
    await sim.runForAsync(100);
    database.planOf = () => ({});
    database.set(id, data, callback);
    await run(saved);
    await sim.runForAsync(2_000);
    expect(database.sessionOf("id").user).toBe(null);
  },
);

test("the report of a failed touch hides a session ID that the database's error names", async () => {
  const world = await withLogin();
  world.database.touch = (id, _, callback) => callback(new Error(`no file ${id}.json`));
  await visit(world, world.here);
  expect(world.errors[0].message).toMatch(/no file \[hidden\].json/);
});

test("a touch that is queued when its peer leaves reaches the backing store, and reports no error", async () => {
  const { sim, database, here, errors, run } = await withLogin(["both"]);
  database.planOf = () => ({ beforeMs: 500 });
  for (const _page of range(2)) await run(here.touch("id", sessionWith({ user: "ada" })));
  await run(sim.peer(0).peer.leave());
  await sim.runForAsync(2_000);
  expect(database.calls).toEqual(["set", "get", "touch", "get", "touch"]);
  expect(errors.map(({ code }) => code)).not.toContain("STOPPED");
});

test("saving a session whose cookie in the backing database has expired gives the session a full lifetime in both the cluster and the database", async () => {
  const { sim, database, here, run } = await withLogin();
  const text = JSON.stringify(sessionWith({ user: "eve" }, -1_000));
  database.rows.set("old", { text, expiresAt: Date.now() + 5_000 });
  await run(here.set("old", await run(here.get("old"))));
  await sim.runForAsync(100);
  const expiries = [database.rows.get("old"), await run(here.store.entry("old"))];
  for (const { expiresAt } of expiries)
    expect(expiresAt).toBeGreaterThan(Date.now() + HOUR_MS - 1_000);
});

test("`sessionStore` removes the lastModified field that connect-mongo adds to a session loaded from the backing store", async () => {
  const { database, here, run } = await withLogin();
  database.get = (_id, callback) => callback(null, sessionWith({ lastModified: new Date() }));
  expect(await run(here.get("other"))).not.toHaveProperty("lastModified");
});

test("a logout fails while the backing database is down, but removes the cluster's copy of the session, and the row is deleted once the database is back", async () => {
  const { sim, database, here, run, userAt } = await withLogin();
  database.planOf = DOWN;
  await expect(run(here.destroy("id"))).rejects.toThrow("the database is down");
  expect(await run(here.store.get("id"))).toBeUndefined();
  database.planOf = () => ({});
  expect(await userAt(1)).toBeUndefined();
  await sim.runForAsync(1_000);
  expect(database.rows.size).toBe(0);
});

test("a session that is saved again after a logout is stored in both the cluster and the backing database", async () => {
  const { here, run, loseCluster, userAt } = await withLogin();
  await run(Promise.all([here.destroy("id"), here.set("id", sessionWith({ user: "bob" }))]));
  await run(here.store.delete("id"));
  expect(await userAt()).toBe("bob");
  await loseCluster();
  expect(await userAt()).toBe("bob");
});

test("`ids()` at a replica without a backing store omits a logged-out session, although the cluster holds a logout marker for it", async () => {
  const { here, there, run } = await withLogin(["cluster", "no backing"]);
  await run(here.destroy("id"));
  expect(await run(there.ids())).toEqual([]);
});

test("parallel saves of a session in one process are coalesced into one write to the backing database, and the last save wins", async () => {
  const { database, here, run, userAt } = await withLogin();
  await run(Promise.all(range(50).map((user) => here.set("id", sessionWith({ user })))));
  expect(await userAt()).toBe(49);
  expect(database.sessionOf("id").user).toBe(49);
  expect(database.calls).toEqual(["set", "set", "get"]);
});

test("a slow Fastify save does not overwrite the database row of a session that has been regenerated in the meantime", async () => {
  const { sim, database, here, there, run } = await withLogin();
  const delaysMs = [500];
  database.planOf = () => ({ beforeMs: delaysMs.shift() });
  const slowSave = here.compareAndSet("id", "id", sessionWith({ user: "ada", cart: 1 }));
  await sim.runForAsync(100);
  const regenerated = { user: "bob", __fastifySessionMetadata: { generation: "next" } };
  await run(there.compareAndSet("id", "id", sessionWith(regenerated)));
  await expect(run(slowSave)).rejects.toMatchObject({ code: "ENOENT" });
  await sim.runForAsync(100);
  expect(database.sessionOf("id").user).toBe("bob");
});

test("a session that does not fit into the cluster's store is served from the backing store", async () => {
  const { here, errors, run, userAt } = await withLogin(["both", "both"], { maxBytes: 10_000 });
  await run(here.set("id", sessionWith({ user: "bob", cart: "x".repeat(20_000) })));
  expect(await userAt()).toBe("bob");
  expect(errors.at(-1).message).toMatch(/not copied to the cluster/);
});

test("a save that does not fit fails and keeps the user logged in, if only the cluster is read", async () => {
  const { here, run, userAt } = await withLogin(["cluster", "cluster"], { maxBytes: 10_000 });
  const save = here.set("id", sessionWith({ user: "ada", cart: "x".repeat(20_000) }));
  await expect(run(save)).rejects.toMatchObject({ code: "STORE_FULL" });
  expect(await userAt()).toBe("ada");
});

test.each(["get", "set", "destroy"])(
  "the session store's `%s` fails after timeoutMs if the backing store never answers",
  async (method) => {
    const { sim, database, here, run } = await withLogin();
    database[method] = () => {};
    const startMs = sim.nowMs;
    const call = method === "set" ? here.set("new", sessionWith({})) : here[method]("new");
    await expect(run(call)).rejects.toMatchObject({
      code: "REQUEST_FAILED",
      message: expect.stringContaining(`the backing store did not answer ${method}`),
    });
    expect(Math.round((sim.nowMs - startMs) / 1_000)).toBe(TIMEOUT_MS / 1_000);
  },
);

test.each(["get", "set", "compareAndSet", "destroy"])(
  "while the backing store hangs, overlapping calls of `%s` for one session each fail within about timeoutMs",
  async (method) => {
    const { sim, database, adapters } = await withLogin();
    database.planOf = () => ({ beforeMs: HOUR_MS });
    const given = { set: [sessionWith({})], compareAndSet: ["new", sessionWith({})] }[method] ?? [];
    const reasons = [];
    for (const index of range(6)) {
      adapters[index % 2][method]("new", ...given).catch(({ reason }) => reasons.push(reason));
      await sim.runForAsync(20);
    }
    await sim.runForAsync(1.2 * TIMEOUT_MS);
    expect(reasons).toEqual(Array(6).fill("timed-out"));
  },
);

test("a logout that times out behind a hanging write has ended the session", async () => {
  const { database, here, run, userAt } = await withLogin();
  database.planOf = (method) => (method === "get" ? {} : { beforeMs: HOUR_MS });
  await run(here.touch("id", sessionWith({ user: "ada" })));
  await expect(run(here.destroy("id"))).rejects.toMatchObject({ reason: "timed-out" });
  expect(await userAt()).toBeUndefined();
});

test("queued writes to a session may take longer than timeoutMs while the backing store answers", async () => {
  const { database, here, run, userAt } = await withLogin();
  database.planOf = () => ({ beforeMs: 0.8 * TIMEOUT_MS });
  await run(Promise.all([here.set("id", sessionWith({ user: "bob" })), here.destroy("id")]));
  expect(await userAt()).toBeUndefined();
});

test("the repair of a session stops after 20 conflicts", async () => {
  const { sim, database, here, run } = await withLogin(["cluster"]);
  database.planOf = DOWN;
  await expect(run(here.set("id", sessionWith({})))).rejects.toThrow("the database is down");
  let conflicts = 0;
  database.planOf = (_method, id) => {
    if (id === "id") here.store.set(id, sessionWith({ conflicts: ++conflicts }));
    return {};
  };
  await run(here.destroy("other"));
  await sim.runForAsync(500);
  expect(conflicts).toBe(20);
});

test("the session store's `all`, `ids`, `length` and `clear` delegate to the backing store, and reject if the backing store lacks the method", async () => {
  const { database, here, run, userAt } = await withLogin();
  for (const method of ["all", "ids", "length", "clear"])
    await expect(run(here[method]())).rejects.toThrow(`the backing store has no method ${method}`);
  await expect(run(here.clear())).rejects.toThrow("and then call sessions.store.clear()");
  expect((await run(here.store.get("id"))).user).toBe("ada");
  database.length = (callback) => callback(null, 7);
  database.clear = (callback) => callback(null, database.rows.clear());
  expect(await run(here.length())).toBe(7);
  await run(here.clear());
  expect(await userAt()).toBeUndefined();
});

test.each([
  [{ backing: {} }, "backing"],
  [{ backing: null }, "backing"],
  [{ backing: session.MemoryStore }, "backing"],
  [{ readFrom: "both" }, "backing"],
  [{ backing: new session.MemoryStore(), readFrom: "redis" }, "readFrom"],
])("`sessionStore` throws immediately for the invalid options %j", (options, name) => {
  const { peer } = new Simulator({ seed: 1, peers: 1 }).peer(0);
  expect(() => sessionStore(peer, options)).toThrow(`${name} is invalid`);
});

test("a session that was reloaded and saved during a split is not replaced by the other side's copy", async () => {
  const sim = new Simulator({ seed: 3, peers: 4 });
  const rows = new Map();
  const backing = {
    get: (id, done) => done(null, rows.get(id)),
    set: (id, row, done) => done(null, void rows.set(id, row)),
    destroy: (id, done) => done(null, void rows.delete(id)),
  };
  const [near, , , far] = sim.peers.map(({ peer }) =>
    sessionStore(withFewShards(peer), { backing, whenFull: "evict", onError() {} }),
  );
  const forAll = (call) => settle(sim, Promise.all(range(100).map((id) => call(`user ${id}`))));
  await forAll((id) => near.set(id, sessionWith({ user: "ada" })));
  sim.partition(sim.peers.slice(0, 2), sim.peers.slice(2));
  await sim.runForAsync(30_000);
  await forAll((id) => near.get(id).then(() => near.set(id, sessionWith({ user: null }))));
  sim.heal();
  await sim.runForAsync(30_000);
  expect((await forAll((id) => far.get(id))).filter(({ user }) => user !== null)).toEqual([]);
});
