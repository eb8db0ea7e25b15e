// Tests that `gossip/cron` warns about owners that have no schedule.

import { expect, test, vi } from "vitest";
import { runCoordinator } from "../../src/adapters/cron.js";
import { Simulator } from "../../src/simulator/index.js";

/**
 * Starts the first of two members. In the result, `add` starts the second member, and `warnings` returns the logged
 * warnings that mention the cron option `where`.
 */
async function start() {
  const warn = vi.fn();
  const logger = { debug() {}, info() {}, warn, error() {} };
  const sim = new Simulator({ seed: 1, peers: 2, start: "stopped", options: { logger } });
  sim.restart(sim.peer(0));
  const add = async () => {
    await sim.runForAsync(1_000);
    sim.restart(sim.peer(1));
    await sim.runForAsync(2_000);
    return sim.peer(1).peer;
  };
  const warnings = () => warn.mock.calls.filter(([, message]) => /\bwhere\b/.test(message));
  return { sim, first: sim.peer(0).peer, add, warnings };
}

function fireJobs({ shouldRun }) {
  for (let job = 0; job < 20; job += 1) void shouldRun(`job-${job}:2030-01-01T03:00:00.000Z`);
}

test.each([
  ["older", 4_000],
  ["newer", 61_000],
])(
  "gossip/cron logs exactly one warning about a member that owns jobs but never called `runCoordinator` (the %s of two members)",
  async (age, withinMs) => {
    const { sim, first, add, warnings } = await start();
    const second = await add();
    const coordinator = runCoordinator(age === "older" ? second : first);
    for (const _ of [1, 2]) {
      fireJobs(coordinator);
      await sim.runForAsync(withinMs);
      expect(warnings()).toHaveLength(1);
    }
  },
);

test.each([
  ["calls `runCoordinator` after 40 s", (peer) => runCoordinator(peer)],
  ["leaves", (peer) => peer.leave()],
  ["crashes", (peer) => peer.stop()],
  ["is cordoned", (peer) => peer.cordon()],
])(
  "gossip/cron logs no warning about a missing coordinator for a new member that %s",
  async (_, act) => {
    const { sim, first, add, warnings } = await start();
    const coordinator = runCoordinator(first);
    const newcomer = await add();
    for (let second = 0; second < 130; second += 10) {
      fireJobs(coordinator);
      await sim.runForAsync(10_000);
      if (second === 30) void act(newcomer);
    }
    expect(warnings()).toEqual([]);
  },
);

test("gossip/cron logs no warning about a member that never called `runCoordinator` if the `where` option excludes that member", async () => {
  const { sim, add, warnings } = await start();
  const worker = await add();
  fireJobs(runCoordinator(worker, { where: ({ address }) => address === worker.address }));
  await sim.runForAsync(70_000);
  expect(warnings()).toEqual([]);
});
