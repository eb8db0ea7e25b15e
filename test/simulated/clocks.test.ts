// Tests peers that restart with a wrong clock.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";
import { runRandom } from "../verification/random-run.js";
import { HOUR_MS } from "./support/durations.js";
import { ListWatch } from "./support/removals.js";

test("two peers agree on the member list once one peer's fast clock is corrected, even though the other peer's clock is still slow", () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  for (const [index, hours] of [
    [1, 21.5],
    [0, -11.2],
  ] as const) {
    sim.crash(sim.peer(index));
    sim.jumpClock(sim.peer(index), hours * HOUR_MS);
    sim.restart(sim.peer(index));
    sim.runFor(2_000);
  }
  sim.jumpClock(sim.peer(1), -21.5 * HOUR_MS);
  sim.expectAgreement({ withinMs: 10_000 });
});

describe("a clock that was set back before a restart", () => {
  const DAY_MS = 24 * HOUR_MS;

  function restartSetBackBy(byMs: number): void {
    const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
    sim.runFor(5_000);
    const peer = sim.peer(3);
    const generation = peer.native?.own.generation ?? expect.fail("no generation");
    sim.crash(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    sim.jumpClock(peer, -byMs);
    sim.restart(peer, "again");
    sim.expectAgreement({ withinMs: 5_000 });
    expect(peer.native?.own.generation).toBe(generation + 1);
    for (const { peer: other } of sim.peers) {
      expect(other.members().get(peer.address)?.info.name).toBe("again");
    }
  }

  testEach({
    quick: [
      ["a minute", 60_000],
      ["almost a day", 23 * HOUR_MS],
    ],
    slow: [
      ["an hour", HOUR_MS],
      ["three days", 3 * DAY_MS],
      ["years", 1_000 * DAY_MS],
    ],
  })(
    "a peer that restarts with its clock set back by %s continues from its previous generation plus one, and is listed under its new name",
    (_, byMs) => {
      restartSetBackBy(byMs);
    },
  );

  test.each([
    ["two days behind", -2 * DAY_MS],
    ["weeks behind", -20 * DAY_MS],
    ["two days ahead", 2 * DAY_MS],
  ])(
    "a restarted peer without seeds rejoins through its saved member list, even if its clock is %s",
    (_, byMs) => {
      const sim = new Simulator({
        seed: 1,
        peers: 3,
        start: "stopped",
        seedsOf: (index) => (index === 0 ? [] : [0]),
        options: { dataDir: "/data" },
      });
      for (const peer of sim.peers) sim.restart(peer);
      sim.expectAgreement({ withinMs: 10_000 });
      const first = sim.peer(0);
      sim.crash(first);
      sim.jumpClock(first, byMs);
      sim.runFor(20_000);
      sim.restart(first);
      sim.expectAgreement({ withinMs: 5_000 });
      expect(first.peer.health().isJoined).toBe(true);
    },
  );

  test("a peer that restarts with its clock set back by an hour causes no member to be removed from any list", () => {
    const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
    sim.runFor(5_000);
    const peer = sim.peer(3);
    const lists = new ListWatch(sim);
    sim.jumpClock(peer, -HOUR_MS);
    sim.restart(peer, "again");
    sim.runFor(30_000);
    expect(lists.removed).toEqual([]);
    expect(sim.agrees).toBe(true);
  });
});

test("peers agree on the member list after the first member's clock, which was two days ahead when the others joined, is corrected", () => {
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped" });
  const twoDaysMs = 48 * 3_600_000;
  const [first, second] = [sim.peer(0), sim.peer(1)];
  sim.jumpClock(first, twoDaysMs);
  sim.restart(first);
  sim.runFor(1_000);
  for (const peer of [second, sim.peer(2)]) sim.restart(peer);
  sim.runFor(1_000);
  sim.jumpClock(first, -twoDaysMs);
  sim.runFor(1_000);
  sim.leave(second);
  sim.runFor(2_000);
  sim.restart(second);
  sim.expectAgreement({ withinMs: 20_000 });
});

test("member lists converge even though one peer's clock was years ahead and the other members rejected that peer's tombstones", {
  tags: "slow",
}, async () => {
  const run = { seed: 8_004_605, peers: 6, faults: [2, 6, 7, 9, 10], faultsForMs: 20_000 };
  expect((await runRandom(run)).violations).toEqual([]);
});
