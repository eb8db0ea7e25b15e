// Moves of shards that take much longer than a call may wait.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { settle } from "./support/settle.js";
import { range } from "./support/stores.js";

test("calls wait only for a few shards, however long the whole move takes", async () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  const store = sim.peer(0).peer.store("s", { timeoutMs: 5_000 });
  await settle(
    sim,
    Promise.all(range(1_000).map((key) => store.set(`${key}`, "x".repeat(10_000)))),
  );
  sim.narrow(sim.peer(0), 400);
  sim.peer(1).peer.store("s");
  const { nowMs } = sim;
  while (sim.peer(0).peer.storeStats()[0].shardsWithoutBackup > 0) {
    await sim.runForAsync(500);
    await settle(sim, Promise.all(range(100).map((key) => store.get(`absent ${key}`))));
  }
  expect(sim.nowMs - nowMs).toBeGreaterThan(20_000);
});
