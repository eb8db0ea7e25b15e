// Tests which members are removed when hosts vanish or links fail, and how soon.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { firstQuick, testEach } from "../support/test-sets.js";
import { isListedByAll, isListedByNone, ListWatch, namesListedBy } from "./support/removals.js";
import { eventsOf } from "./support/sim-events.js";

const SEEDS = [1, 2, 3, 4, 5];

/**
 * Creates a cluster whose member lists already agree. The warm-up time depends on the random seed, so that each seed
 * injects its fault at a different point of the probe schedule.
 */
function cluster(seed: number, peers: number): Simulator {
  const sim = new Simulator({ seed, peers, start: "converged", seedsOf: () => [] });
  sim.runFor(15_000 + 370 * seed);
  return sim;
}

testEach(firstQuick(SEEDS.flatMap((seed) => [3, 5, 16].map((peers) => [peers, seed] as const))))(
  "in a cluster of %i, all peers remove a vanished host within 3.5 s (seed %i)",
  (peers, seed) => {
    const sim = cluster(seed, peers);
    const gone = sim.peer(seed % peers);
    sim.killHost(gone);
    const isRemoved = () => isListedByNone(sim.running, gone);
    expect(sim.runUntil(isRemoved, { withinMs: 3_500 })).toBeDefined();
  },
);

test.each([2, 5, 16])(
  "in an idle cluster of %i, a peer sends at most about one probe per two ping periods, on average",
  { tags: "slow" },
  (peers) => {
    const sim = cluster(1, peers);
    const sent = () => sim.peers.reduce((sum, { host }) => sum + host.counters.messagesSent, 0);
    const before = sent();
    sim.runFor(60_000);
    // Divide the message count by two, because each probe also causes an acknowledgement. The result is probes per peer
    // per second.
    expect((sent() - before) / 2 / peers / 60).toBeLessThan(0.56);
  },
);

testEach(firstQuick(SEEDS))(
  "a member that loses most packets is removed within 20 s, and stays removed (seed %i)",
  (seed) => {
    const sim = cluster(seed, 14);
    const lossy = sim.peer(1);
    const others = sim.peers.filter((peer) => peer !== lossy);
    const lists = new ListWatch(sim);
    sim.lose([lossy], others, 0.8);
    sim.runFor(20_000);
    expect(isListedByNone(others, lossy)).toBe(true);
    const returns = lists.additions.length;
    sim.runFor(20_000);
    expect(lists.additions.slice(returns).filter(({ of }) => of === lossy.name)).toEqual([]);
    expect(lists.removedByOthersThan(lossy)).toEqual([lossy.name]);
  },
);

function pair(): Simulator {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  sim.runFor(5_000);
  return sim;
}

describe("in a cluster of two, a peer", () => {
  test("in a cluster of two, a peer waits the maximum suspicion timeout of 8 to 12 s before it removes a member whose host vanished", () => {
    const sim = pair();
    const [left, dead] = [sim.peer(0), sim.peer(1)];
    sim.killHost(dead);
    const isAlone = (): boolean => left.listSize === 1;
    const tookMs = sim.runUntil(isAlone, { withinMs: 30_000 }) ?? expect.fail("it still lists it");
    expect(tookMs).toBeGreaterThan(8_000);
    expect(tookMs).toBeLessThan(12_000);

    sim.runFor(600_000);
    sim.restart(dead);
    sim.expectAgreement({ withinMs: 10_000 });
    expect(namesListedBy(left)).toEqual(["peer-0", "peer-1"]);
  });

  test("in a cluster of two, a peer does not remove a member that is unreachable for 5 s", () => {
    const sim = pair();
    const lists = new ListWatch(sim);
    sim.partition([sim.peer(0)], [sim.peer(1)]);
    sim.runFor(5_000);
    sim.heal();
    sim.runFor(30_000);
    expect(lists.removed).toEqual([]);
    expect(sim.agrees).toBe(true);
  });

  test("in a cluster of two, a peer removes a crashed member within half a ping period", () => {
    const sim = pair();
    sim.crash(sim.peer(1));
    const isAlone = (): boolean => sim.peer(0).listSize === 1;
    expect(sim.runUntil(isAlone, { withinMs: 500 })).toBeDefined();
  });

  test("in a cluster of two, a peer removes a crashed member within half a ping period, even if a third peer left a minute earlier", () => {
    const sim = new Simulator({ seed: 1, peers: 3, start: "converged" });
    sim.leave(sim.peer(2));
    sim.runFor(60_000);
    sim.crash(sim.peer(1));
    const isAlone = (): boolean => sim.peer(0).listSize === 1;
    expect(sim.runUntil(isAlone, { withinMs: 500 })).toBeDefined();
  });
});

test("a peer's `health().isJoined` turns false when its only other member crashes, and true again when that member's tombstone expires", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 2,
    start: "converged",
    options: { deadRetentionMs: 600_000 },
  });
  const [first, second] = [sim.peer(0), sim.peer(1)];
  sim.runFor(2_000);
  sim.crash(second);
  sim.runFor(10_000);
  expect(first.peer.health().isJoined).toBe(false);
  sim.runFor(30 * 60_000);
  expect(first.peer.health()).toMatchObject({ isJoined: true });
});

describe.each([
  ["send but not receive", "inbound"],
  ["receive but not send", "outbound"],
] as const)("a peer that can %s", (_, broken) => {
  function cutOneWay(sim: Simulator, bad: SimPeer, others: readonly SimPeer[]): void {
    if (broken === "inbound") sim.cut(others, [bad]);
    else sim.cut([bad], others);
  }

  testEach({ quick: [1], slow: [2, 3, 4] })(
    "the cluster removes only the peer whose network works in one direction, and that peer rejoins after the repair (seed %i)",
    (seed) => {
      const sim = new Simulator({ seed, peers: 20, start: "converged" });
      sim.runFor(5_000);
      const bad = sim.peer(3);
      const others = sim.peers.filter((peer) => peer !== bad);
      const lists = new ListWatch(sim);
      cutOneWay(sim, bad, others);
      expect(sim.runUntil(() => isListedByNone(others, bad), { withinMs: 20_000 })).toBeDefined();
      sim.runFor(180_000);
      expect(isListedByNone(others, bad)).toBe(true);
      expect(lists.removedByOthersThan(bad)).toEqual([bad.name]);
      expect(lists.relistedBy(bad)).toEqual([]);
      // The isolated peer sends probes to find out whether it is cut off. Check that their number stays bounded.
      expect(bad.peer.stats().probesSent).toBeLessThan(20 * 200);

      sim.heal();
      const isWhole = (): boolean => isListedByAll(sim.peers, bad) && sim.agrees;
      expect(sim.runUntil(isWhole, { withinMs: 15_000 })).toBeDefined();
      expect(lists.removedByOthersThan(bad)).toEqual([bad.name]);
    },
  );
});

test("every member-suspected event is followed by suspicion-cleared, member-failed or member-left", async () => {
  const sim = new Simulator({ seed: 3, peers: 12, start: "converged" });
  sim.runFor(3_000);
  const logs = sim.peers.filter(({ index }) => index !== 7 && index !== 8).map(eventsOf);
  for (let round = 0; round < 6; round += 1) {
    const subject = sim.peer(6 + round);
    sim.pause(subject);
    sim.runFor(1_500 + 200 * round);
    sim.resume(subject);
    sim.runFor(2_000);
    if (round === 3) sim.restart(sim.peer(8), "anew");
    if (round === 4) sim.killHost(sim.peer(7));
  }
  sim.runFor(30_000);
  let [suspected, cleared] = [0, 0];
  for (const log of logs) {
    const open = new Set<string>();
    for (const line of await log()) {
      const [type, name = ""] = line.split(" ");
      if (type === "member-suspected") {
        suspected += 1;
        expect(open.has(name), line).toBe(false);
        open.add(name);
      } else if (type === "suspicion-cleared") {
        cleared += 1;
        expect(open.delete(name), line).toBe(true);
      } else if (type === "member-failed" || type === "member-left") open.delete(name);
    }
    expect([...open]).toEqual([]);
  }
  expect(suspected).toBeGreaterThan(0);
  expect(cleared).toBeGreaterThan(0);
});

test("a partitioned peer emits self-refuted when it rejoins a cluster that had declared it failed", async () => {
  const sim = new Simulator({ seed: 1, peers: 10, start: "converged" });
  sim.runFor(3_000);
  const cutOff = sim.peer(6);
  const others = sim.peers.filter((peer) => peer !== cutOff);
  const log = eventsOf(cutOff);
  sim.partition([cutOff], others);
  expect(sim.runUntil(() => isListedByNone(others, cutOff), { withinMs: 60_000 })).toBeDefined();
  sim.heal();
  sim.expectAgreement({ withinMs: 60_000 });
  expect(await log()).toContain(`self-refuted ${cutOff.name}`);
});
