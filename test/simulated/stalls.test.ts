// Tests stalled and overloaded processes. Such a process may be removed, but must never cause another member's removal.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { firstQuick, testEach } from "../support/test-sets.js";
import { cluster, expectFullMemberLists } from "./support/cluster.js";
import { isListedByNone, type ListChange, ListWatch } from "./support/removals.js";

/** The maximum suspicion timeout: eight ping periods. See `nativeTiming`. */
const LONGEST_SUSPICION_MS = 8_000;
const SHORT = { pingPeriodMs: 200, probeTimeoutMs: 50 };
const SEEDS = [1, 2, 3, 4, 5];

testEach({ quick: [1], slow: [2, 3] })(
  "a process that is paused for 80 s is removed by each peer exactly once, and rejoins when it resumes (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 20, start: "converged" });
    sim.runFor(5_000);
    const sleeper = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== sleeper);
    const lists = new ListWatch(sim);
    sim.pause(sleeper);
    sim.runFor(10 * LONGEST_SUSPICION_MS);
    expect(isListedByNone(others, sleeper)).toBe(true);
    expect(lists.removed).toEqual([sleeper.name]);

    sim.resume(sleeper);
    sim.expectAgreement({ withinMs: 3_000 });
    sim.runFor(60_000);
    expect(lists.removed).toEqual([sleeper.name]);
    // Each peer removes the paused member exactly once, so it does not flap.
    expect(lists.removals).toHaveLength(others.length);
    expect(sim.agrees).toBe(true);
  },
);

test("when half of a cluster pauses, only the paused peers are removed, and all rejoin", {
  tags: "slow",
}, () => {
  const sim = new Simulator({ seed: 1, peers: 20, start: "converged" });
  sim.runFor(5_000);
  const sleepers = sim.peers.slice(0, 10);
  const lists = new ListWatch(sim);
  for (const sleeper of sleepers) sim.pause(sleeper);
  sim.runFor(10 * LONGEST_SUSPICION_MS);
  expect(lists.removed).toEqual(namesOf(sleepers));
  for (const sleeper of sleepers) sim.resume(sleeper);
  sim.expectAgreement({ withinMs: 10_000 });
  sim.runFor(30_000);
  // The resumed peers receive failure declarations about each other, but must not remove any peer that kept running.
  expect(lists.removed).toEqual(namesOf(sleepers));
  expect(sim.agrees).toBe(true);
});

function namesOf(peers: readonly SimPeer[]): string[] {
  return peers.map(({ name }) => name).sort();
}

test.each([6, 7])(
  "a peer that wakes from a machine sleep does not remove a member for probes that went unanswered before the sleep (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 6, start: "converged" });
    sim.runFor(2_000);
    const [sleeper, judge] = [sim.peer(3), sim.peer(0)];
    const lists = new ListWatch(sim);
    sim.sleep(sleeper);
    sim.runFor(1_900);
    sim.sleep(judge);
    sim.runFor(100);
    sim.wake(sleeper);
    sim.runFor(5_000);
    sim.wake(judge);
    sim.runFor(10_000);
    const isMeant = ({ by, of }: ListChange): boolean => by === judge.name && of === sleeper.name;
    expect(lists.removals.filter(isMeant)).toEqual([]);
  },
);

/** Starts an idle cluster of twelve peers that share one CPU. */
function sharedThread(options: Partial<typeof SHORT>): Simulator {
  const sim = new Simulator({ seed: 1, peers: 12, start: "converged", cpuOf: () => 0, options });
  sim.runFor(8_000);
  return sim;
}

/**
 * Slows all work by `factor`, and makes the application block the thread repeatedly for `turnMs`. Returns a function
 * that ends the overload.
 */
function overload(sim: Simulator, factor: number, turnMs: number): () => void {
  let isOn = turnMs > 0;
  const takeTurn = (): void => {
    if (isOn) sim.peer(0).host.work(turnMs / factor, () => sim.after(1, takeTurn));
  };
  for (const peer of sim.peers) sim.slow(peer, factor);
  takeTurn();
  return () => {
    isOn = false;
    for (const peer of sim.peers) sim.slow(peer, 1);
  };
}

/** Runs for ten seconds, and returns the number of frames and dials of all peers in that time. */
function work(sim: Simulator) {
  const total = (count: "messagesSent" | "dials"): number =>
    sim.peers.reduce((sum, { counters }) => sum + counters[count], 0);
  const [frames, dials] = [total("messagesSent"), total("dials")];
  sim.runFor(10_000);
  return { frames: total("messagesSent") - frames, dials: total("dials") - dials };
}

describe("peers on an overloaded thread", () => {
  test.each([
    ["a slow CPU", {}, 800, 0],
    ["the event loop is blocked for 1.5 s at a time", {}, 50, 1_500],
    ["a slow CPU and short timeouts", SHORT, 150, 0],
    ["the event loop is blocked for 150 ms at a time, with short timeouts", SHORT, 10, 150],
  ])(
    "peers on an overloaded thread send fewer frames, remove no member, and return to normal traffic afterwards (overload: %s)",
    { tags: "slow" },
    (_, options, factor, turnMs) => {
      const sim = sharedThread(options);
      const lists = new ListWatch(sim);
      const rest = work(sim);
      const end = overload(sim, factor, turnMs);
      sim.runFor(10_000);
      const overloaded = work(sim);
      end();
      sim.runFor(10_000);
      const calm = work(sim);
      expect(lists.removed).toEqual([]);
      expect(overloaded.frames).toBeLessThan(rest.frames);
      expect(calm.frames).toBeLessThan(1.5 * rest.frames);
      // A few dials are expected, because a peer occasionally runs anti-entropy with a member that is not a neighbour.
      expect(overloaded.dials + calm.dials).toBeLessThan(sim.peers.length);
    },
  );

  test("peers still remove a member whose host vanished while their application uses half of the CPU time", () => {
    const sim = sharedThread({});
    const lists = new ListWatch(sim);
    const takeTurn = (): void => sim.peer(0).host.work(400, () => sim.after(400, takeTurn));
    takeTurn();
    sim.runFor(10_000);
    sim.killHost(sim.peer(5));
    sim.expectAgreement({ withinMs: 60_000 });
    expect(lists.removed).toEqual([sim.peer(5).name]);
  });
});

test.each(SEEDS)(
  "a member that stalls four times for 7 s is listed again within 2 s of each resume (seed %i)",
  (seed) => {
    const sim = cluster(seed, 4);
    for (let stall = 0; stall < 4; stall += 1) {
      sim.pause(sim.peer(3));
      sim.runFor(7_000);
      expect(sim.peer(0).listSize).toBe(3);
      sim.resume(sim.peer(3));
      expectFullMemberLists(sim, 2_000);
      sim.runFor(3_000);
    }
  },
);

testEach(firstQuick(SEEDS))(
  "all five peers of a cluster list each other within 5 s after two of the peers stop stalling repeatedly (seed %i)",
  (seed) => {
    const sim = cluster(seed, 5);
    const busy = sim.peers.slice(3);
    for (let turn = 0; turn < 20; turn += 1) {
      for (const peer of busy) sim.pause(peer);
      sim.runFor(2_000 + ((turn * seed * 1_700) % 7_000));
      for (const peer of busy) sim.resume(peer);
      sim.runFor(500);
    }
    expectFullMemberLists(sim, 5_000);
  },
);

test.each(SEEDS)(
  "a stalled member rejoins within 2 s of resuming, even if it was also removed in a recent network outage (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 5, start: "converged" });
    const member = sim.peer(4);
    sim.runFor(5_000);
    sim.partition([member], sim.peers.slice(0, 4));
    sim.runFor(10_000);
    sim.heal();
    sim.expectAgreement({ withinMs: 5_000 });
    sim.runFor(3_000);
    sim.pause(member);
    sim.runFor(5_000);
    expect(isListedByNone(sim.peers.slice(0, 4), member)).toBe(true);
    sim.resume(member);
    sim.expectAgreement({ withinMs: 2_000 });
  },
);
