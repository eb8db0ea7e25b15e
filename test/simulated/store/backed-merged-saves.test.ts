// Tests conditional saves that are merged into one write while the session has a backing store.

import { expect, test } from "vitest";
import { sessionWith, withLogin } from "./backed-replicas.js";

test("a conflicting save's row is rewritten even if its retry is merged with a save that only extends the session", async () => {
  const { sim, database, here, there, run, userAt } = await withLogin();
  const save = (adapter, user) => adapter.compareAndSet("id", "id", sessionWith({ user }));
  database.planOf = () => ({ beforeMs: 1_000 });
  const slow = save(here, "slow");
  await sim.runForAsync(20);
  database.planOf = () => ({});
  await run(save(there, "quick"));
  await run(Promise.all([slow, save(here, "quick")]));
  await sim.runForAsync(1_000);
  expect([await userAt(), database.sessionOf("id").user]).toEqual(["quick", "quick"]);
});
