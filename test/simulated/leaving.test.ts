// Tests that every member learns of a leave, and that no member mistakes it for a crash.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";
import { runRandom } from "../verification/random-run.js";
import { eventsOf } from "./support/sim-events.js";

describe("leaving a small cluster", () => {
  test.each([1, 2, 3, 4, 5])(
    "a member without a link to a leaving peer learns of the leave from other members, and does not report that peer as failed (seed %i)",
    async (seed) => {
      const sim = new Simulator({ seed, peers: 5, start: "converged" });
      sim.runFor(3_000);
      const leaver = sim.peer(4);
      const others = sim.peers.slice(0, 4);
      const cutOff = sim.peer(2);
      sim.refuse([leaver], [cutOff]);
      sim.refuse([cutOff], [leaver]);
      sim.resetConnections(cutOff);
      sim.runFor(1_000 + seed * 70);
      const logs = others.map(eventsOf);
      sim.leave(leaver);
      sim.runFor(20_000);
      const fates = ["member-failed", "member-left"].map((type) => `${type} ${leaver.name}`);
      for (const log of logs) {
        const told = (await log()).filter((line) => fates.includes(line));
        expect(told).toEqual([`member-left ${leaver.name}`]);
      }
    },
  );
});

describe("leaving together", () => {
  testEach({
    quick: [[12, 6]],
    slow: [
      [12, 11],
      [60, 30],
      // In the next two cases, most of the members that a leaving peer has links to are leaving too.
      [20, 17],
      [30, 28],
    ],
  })(
    "in a cluster of %i, %i peers that leave together finish within a second, and all remaining peers report them as left",
    async (peers, leaving) => {
      for (const seed of [1, 2, 3, 4, 5]) {
        const sim = new Simulator({ seed, peers, start: "converged" });
        sim.runFor(5_000);
        const staying = sim.peers.slice(leaving);
        const leavers = sim.peers.slice(0, leaving);
        const logs = staying.map(eventsOf);
        // Depending on the random seed, the peers leave at the same moment or spread over 10 ms, which is about the
        // duration of one leave.
        for (const [index, peer] of leavers.entries()) {
          sim.after(seed > 2 ? (index * 7) % 10 : 0, () => sim.leave(peer));
        }
        sim.runFor(1_000);
        expect(leavers.filter((peer) => peer.isRunning)).toEqual([]);
        sim.runFor(20_000);
        const all = leavers.map(({ name }) => `member-left ${name}`).sort();
        for (const log of logs) {
          const fates = (await log()).filter((line) => /^member-(left|failed) /.test(line));
          expect(fates.sort()).toEqual(all);
        }
      }
    },
  );

  test("all peers finish leaving within a second when the whole cluster leaves at once", () => {
    const sim = new Simulator({ seed: 4, peers: 12, start: "converged" });
    sim.runFor(5_000);
    for (const peer of sim.peers) sim.leave(peer);
    sim.runFor(1_000);
    expect(sim.running).toEqual([]);
  });
});

test("a peer that is joining through a leaving seed never reports that seed as failed", {
  tags: "slow",
}, async () => {
  // Try leave times across the whole duration of a join. A joining peer that already lists the seed peer must be
  // notified of the leave, or it would report the seed peer as failed.
  for (let leavesAtMs = 100; leavesAtMs <= 240; leavesAtMs += 10) {
    const network = { latency: { oneWayMs: 18, jitterMs: 1 }, tls: true };
    const sim = new Simulator({ seed: leavesAtMs, peers: 12, network });
    const [seed, ...others] = sim.peers;
    if (seed === undefined) throw new Error("there is no first peer");
    const logs = others.map(eventsOf);
    sim.runFor(leavesAtMs);
    sim.leave(seed);
    sim.runFor(5_000);
    for (const log of logs) expect(await log()).not.toContain(`member-failed ${seed.name}`);
  }
});

test("a leaving peer is reported as left even if its clock is behind by more than the tombstone retention", async () => {
  const minuteMs = 60_000;
  const options = { deadRetentionMs: 30 * minuteMs };
  const sim = new Simulator({ seed: 1, peers: 4, start: "converged", options });
  const leaver = sim.peer(3);
  sim.crash(leaver);
  sim.jumpClock(leaver, -90 * minuteMs);
  sim.runFor(10_000);
  sim.restart(leaver);
  sim.runFor(10_000);
  const logs = sim.peers.slice(0, 3).map(eventsOf);
  sim.leave(leaver);
  sim.runFor(10_000);
  for (const log of logs) expect(await log()).toEqual([`member-left ${leaver.name}`]);
});

test("a leaving peer whose links are all dead announces its leave over a new link", {
  tags: "slow",
}, async () => {
  // Replays a randomized simulation in which two peers detect their dead links at different times. One peer leaves
  // after the first detection and before the second.
  const run = { seed: 6_001_499, peers: 2, faults: [1, 8, 9], faultsForMs: 19_000 };
  expect((await runRandom(run)).violations).toEqual([]);
});

test("a peer that leaves right after its restart is not reported as failed", async () => {
  const sim = new Simulator({ seed: 1, peers: 8, start: "converged" });
  const leaver = sim.peer(7);
  sim.runFor(5_000);
  sim.crash(leaver);
  sim.runFor(5_000);
  const logs = sim.running.map(eventsOf);
  sim.restart(leaver);
  sim.runFor(40);
  sim.leave(leaver);
  sim.runFor(5_000);
  for (const log of logs) expect(await log()).not.toContain(`member-failed ${leaver.name}`);
});
