// Tests which saves of express-session a logout overrides, and that a backing store decides whether a session exists.

import { Session } from "express-session";
import { expect, test } from "vitest";
import { sessionWith, withLogin } from "./backed-replicas.js";

const MARKER = "gossip/ended/id";

test.each(["backing", "both", "cluster"])(
  "a session that was loaded before its logout is not saved (readFrom: %s)",
  async (readFrom) => {
    const { database, here, there, run, load, userAt } = await withLogin([readFrom, readFrom]);
    const loaded = await load();
    await run(there.destroy("id"));
    await run(here.set("id", loaded));
    expect(database.calls.filter((call) => call === "set")).toHaveLength(1);
    expect(await userAt()).toBeUndefined();
    expect(await run(here.store.get(MARKER))).toBeNull();
  },
);

test.each(["backing", "both"])(
  "a save that a logout overtakes deletes its row again (readFrom: %s)",
  async (readFrom) => {
    const { sim, database, here, there, run, load, userAt } = await withLogin([readFrom, readFrom]);
    database.planOf = (method) => (method === "set" ? { beforeMs: 500 } : {});
    const saving = here.set("id", await load());
    await sim.runForAsync(100);
    await run(Promise.all([saving, there.destroy("id")]));
    expect(database.rows.size).toBe(0);
    expect(await userAt()).toBeUndefined();
  },
);

test("the request that created a session does not undo its logout with a second save", async () => {
  const { here, there, run } = await withLogin();
  const created = new Session({ sessionID: "new" }, sessionWith({}));
  await run(here.set("new", created));
  await run(there.destroy("new"));
  await run(here.set("new", created));
  expect(await run(here.get("new"))).toBeNull();
});

test.each(["destroy", "regenerate"])(
  "a request can save its session after its own %s, and a parallel request cannot",
  async (method) => {
    const { here, run, load, userAt } = await withLogin(["both"]);
    here.generate = () => {};
    const [loaded, parallel] = [await load(), await load()];
    loaded[method](() => {});
    await run(here.set("id", parallel));
    expect(await userAt(0)).toBeUndefined();
    await run(here.set("id", loaded));
    expect(await userAt(0)).toBe("ada");
  },
);

test("the save of a logged-out session does not cancel the queued save of a new session under the same ID", async () => {
  const { here, run, load, userAt } = await withLogin(["both"]);
  const loaded = await load();
  await run(
    Promise.all([
      (await load()).destroy(),
      here.set("id", sessionWith({ user: "ada" })),
      here.set("id", loaded),
    ]),
  );
  expect(await userAt(0)).toBe("ada");
});

test("a save that the backing store ignores after a logout creates no copy, even after the marker has expired", async () => {
  const { database, here, there, run, load, userAt } = await withLogin();
  const loaded = await load();
  await run(there.destroy("id"));
  database.set = (_id, _session, callback) => callback();
  await run(here.set("id", sessionWith({ user: "ada" })));
  expect(await userAt(0)).toBeUndefined();
  expect(await run(here.store.delete(MARKER))).toBe(true);
  await run(here.set("id", loaded));
  expect(await userAt(0)).toBeUndefined();
});

test("if a new session under a logged-out ID cannot be read back, its save fails and its row is deleted", async () => {
  const { database, here, run } = await withLogin(["both"]);
  await run(here.destroy("id"));
  database.planOf = (method) => (method === "get" ? { fails: "before" } : {});
  await expect(run(here.set("id", sessionWith({})))).rejects.toThrow("the database is down");
  await run(here.destroy("other"));
  expect(database.rows.size).toBe(0);
});

test.each(["no backing", "both"])(
  "a running request's save does not undo a logout at the same or another member (readFrom: %s)",
  async (readFrom) => {
    for (const index of [0, 1]) {
      const { adapters, here, run, load, userAt } = await withLogin([readFrom, readFrom]);
      const loaded = await load();
      await run(adapters[index].destroy("id"));
      await run(here.set("id", loaded));
      expect(await userAt()).toBeUndefined();
    }
  },
);

test("without a backing store, a request's last save wins, also after another request's save", async () => {
  const { here, there, run, load, userAt } = await withLogin(["no backing", "no backing"]);
  const loaded = await load();
  await run(there.set("id", sessionWith({ user: "bob" })));
  const saves = ["eve", "joe"].map((user) => here.set("id", Object.assign(loaded, { user })));
  await run(Promise.all(saves));
  expect(await userAt()).toBe("joe");
});

test.each(["touch", "set"])(
  "a session whose row was deleted ends at its next %s",
  async (method) => {
    const { sim, database, here, run, load, userAt } = await withLogin();
    const loaded = await load();
    database.rows.clear();
    await run(here[method]("id", loaded));
    await sim.runForAsync(2_000);
    expect([await userAt(), database.rows.size]).toEqual([undefined, 0]);
  },
);

test("a touch replaces a copy whose row was changed by hand", async () => {
  const { sim, database, here, run, load, userAt } = await withLogin();
  database.rows.get("id").text = JSON.stringify(sessionWith({ user: "bob" }));
  await run(here.touch("id", await load()));
  await sim.runForAsync(2_000);
  expect(await userAt()).toBe("bob");
});

test("a session that has never had a row survives a touch, and gets its row at its next save", async () => {
  const { sim, database, there, run, load } = await withLogin(["no backing", "both"]);
  await run(there.touch("id", await load(there)));
  await sim.runForAsync(2_000);
  await run(there.set("id", await load(there)));
  expect(database.sessionOf("id").user).toBe("ada");
});
