// Tests which saves of express-session a logout overrides, if `sessionStore` has a backing store.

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
    expect(database.calls.at(-1)).toBe("destroy");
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

test("a request can save its session after it has called the adapter's destroy, until the next logout", async () => {
  const { here, there, run, load, userAt } = await withLogin();
  const loaded = await load();
  await run(here.destroy("id"));
  await run(here.set("id", loaded));
  expect(await userAt()).toBe("ada");
  await run(there.destroy("id"));
  await run(here.set("id", loaded));
  expect(await userAt()).toBeUndefined();
});
