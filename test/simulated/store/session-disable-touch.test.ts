// Tests the option `disableTouch` of `sessionStore`, with and without a backing store.

import { expect, test } from "vitest";
import { sessionStore } from "../../../src/adapters/express-session.js";
import { HOUR_MS, sessionWith, withLogin } from "./backed-replicas.js";

const SET_UPS = ["no backing", "backing", "both"];
const withFixedLogin = (setUp) => withLogin([setUp], { disableTouch: true });

test.each(SET_UPS)("with disableTouch, a touch does not extend a session (%s)", async (setUp) => {
  const { sim, database, here, run, load, userAt } = await withFixedLogin(setUp);
  await run(here.set("id", sessionWith({ user: "ada" }, 1_000)));
  const loaded = await load();
  database.calls.length = 0;
  await run(here.touch("id", loaded.touch(), () => {}));
  expect(database.calls).toEqual([]);
  await run(here.touch("id", sessionWith({ user: "ada" })));
  await sim.runForAsync(1_000);
  expect(await userAt(0)).toBeUndefined();
});

test.each(SET_UPS)(
  "with disableTouch, a touch still shortens or ends a session (%s)",
  async (setUp) => {
    const { sim, database, here, run, load, userAt } = await withFixedLogin(setUp);
    database.touch = (_id, _session, callback) => callback();
    for (const maxAge of [1_000, 0]) {
      await run(here.set("id", sessionWith({ user: "ada" })));
      const loaded = await load();
      loaded.cookie.maxAge = maxAge;
      await run(here.touch("id", loaded, () => {}));
      expect(await userAt(0)).toBe(maxAge > 0 ? "ada" : undefined);
      await sim.runForAsync(1_100);
      expect(await userAt(0)).toBeUndefined();
    }
  },
);

test.each([
  [undefined, "set"],
  [false, "touch"],
])(
  "if the backing store has disableTouch and the option is %s, Fastify extends a row with %s",
  async (disableTouch, method) => {
    const { sim, database, run } = await withLogin(["both"]);
    database.disableTouch = true;
    const adapter = sessionStore(sim.peer(0).peer, { backing: database, disableTouch });
    await run(adapter.compareAndSet("id", "id", sessionWith({ user: "ada" })));
    expect(database.calls).toEqual(["set", "get", method]);
  },
);

test.each([null, new Date(1)])(
  "with disableTouch, a loaded session ends with its row (cookie.expires: %j)",
  async (expires) => {
    const { sim, database, here, run } = await withFixedLogin("both");
    const row = { cookie: { expires, originalMaxAge: expires && HOUR_MS } };
    database.rows.set("old", { text: JSON.stringify(row), expiresAt: Date.now() + 1_000 });
    expect(await run(Promise.all([here.get("old"), here.get("old")]))).not.toContain(null);
    await sim.runForAsync(1_000);
    expect(await run(here.get("old"))).toBeNull();
  },
);
