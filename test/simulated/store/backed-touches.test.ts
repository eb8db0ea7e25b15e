// Tests touches of express-session that end a session, and the repair of a session whose row is gone.

import { expect, test } from "vitest";
import { sessionWith, withLogin } from "./backed-replicas.js";

test.each(["no backing", "both"])(
  "a touch with an expired cookie ends the session (%s)",
  async (readFrom) => {
    const { database, here, run, userAt } = await withLogin([readFrom]);
    await run(here.touch("id", sessionWith({ user: "ada" }, -1)));
    expect(await userAt(0)).toBeUndefined();
    expect(database.rows.size).toBe(0);
  },
);

test("the repair after a failed save ends a session whose row is gone, and does not write the row again", async () => {
  const { sim, database, here, run, load, userAt } = await withLogin(["both"]);
  const loaded = await load();
  database.planOf = (method) => (method === "set" ? { fails: "before" } : {});
  await expect(run(here.set("id", Object.assign(loaded, { cart: 1 })))).rejects.toThrow("is down");
  database.rows.clear();
  database.planOf = () => ({});
  // The next answer of the database starts the repair.
  await run(here.get("other"));
  await sim.runForAsync(5_000);
  expect(database.rows.size).toBe(0);
  expect(await userAt(0)).toBeUndefined();
});
