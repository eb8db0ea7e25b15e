// Tests how a cluster recovers from a network split, and what a peer reports while it is cut off.

import { expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import { firstQuick, testEach } from "../support/test-sets.js";
import { cluster, expectFullMemberLists } from "./support/cluster.js";
import { ListWatch } from "./support/removals.js";

const SEEDS = [1, 2, 3, 4, 5];
const KEYS = Array.from({ length: 50 }, (_, index) => `key ${index}`);

testEach(firstQuick(SEEDS))(
  "member lists recover within 3 s after each of three 4 s network splits, and no peer removes a member on its own side (seed %i)",
  (seed) => {
    const sim = cluster(seed, 6);
    const lists = new ListWatch(sim);
    for (let split = 0; split < 3; split += 1) {
      sim.partition(sim.peers.slice(0, 2), sim.peers.slice(2));
      sim.runFor(4_000);
      sim.heal();
      // Some failure declarations were still in flight when the network healed. Let them take effect before checking
      // the member lists.
      sim.runFor(1_500);
      expectFullMemberLists(sim, 1_500);
      sim.runFor(6_000);
    }
    const isMinority = (name: string) => name === "peer-0" || name === "peer-1";
    expect(lists.removals.filter(({ by, of }) => isMinority(by) === isMinority(of))).toEqual([]);
  },
);

test("a repeatedly partitioned peer reports isJoined: false and owns no key until the other members list it again", () => {
  const sim = new Simulator({ seed: 1, peers: 6, start: "converged", seedsOf: () => [] });
  sim.runFor(10_000);
  const [other, troubled] = [sim.peer(0), sim.peer(3)];
  const isListed = (): boolean => other.peer.members().has(troubled.address);
  for (let time = 0; time < 3; time += 1) {
    expect(sim.runUntil(isListed, { withinMs: 60_000 })).toBeDefined();
    sim.partition([troubled], [...sim.peers.slice(0, 3), ...sim.peers.slice(4)]);
    sim.runFor(15_000);
    sim.heal();
    sim.runFor(6_000);
  }
  expect(isListed()).toBe(false);
  expect(troubled.peer.health()).toMatchObject({ isJoined: false });
  expect(KEYS.filter((key) => troubled.peer.isOwner(key))).toEqual([]);

  expect(sim.runUntil(isListed, { withinMs: 300_000 })).toBeDefined();
  sim.expectAgreement({ withinMs: 10_000 });
  expect(troubled.peer.health()).toMatchObject({ isJoined: true });
  expect(troubled.peer.epoch).toBe(other.peer.epoch);
});

test("`peer.ready()` stays pending while the peer is cut off from its cluster, even if an earlier call resolved", async () => {
  const sim = new Simulator({ seed: 1, peers: 4, seedsOf: (index) => [index === 0 ? 1 : 0] });
  await sim.runForAsync(10_000);
  const apart = sim.peer(2);
  let told = "";
  const wait = (): void => {
    apart.peer.ready({ timeoutMs: 60_000 }).then(
      () => (told = "ready"),
      (error: Error) => (told = error.message),
    );
  };
  wait();
  await sim.runForAsync(1_000);
  expect(told).toBe("ready");
  sim.partition(
    [apart],
    sim.peers.filter((peer) => peer !== apart),
  );
  await sim.runForAsync(300_000);
  wait();
  told = "";
  await sim.runForAsync(5_000);
  expect(told).toBe("");
  sim.heal();
  await sim.runForAsync(30_000);
  expect(told).toBe("ready");
});

testEach(firstQuick(SEEDS.flatMap((seed) => [3, 2].map((side) => [side, seed] as const))))(
  "member lists recover within 3 s after each of three splits that cut off %i of 6 peers, and no peer removes a member on its own side (seed %i)",
  (side, seed) => {
    const sim = cluster(seed, 6);
    const lists = new ListWatch(sim);
    for (let split = 0; split < 3; split += 1) {
      sim.partition(sim.peers.slice(0, side), sim.peers.slice(side));
      sim.runFor(10_000);
      sim.heal();
      expectFullMemberLists(sim, 3_000);
      sim.runFor(6_000);
    }
    const isLeft = (name: string) => Number(name.slice("peer-".length)) < side;
    expect(lists.removals.filter(({ by, of }) => isLeft(by) === isLeft(of))).toEqual([]);
  },
);

test.each(SEEDS)(
  "the only two survivors of a 42-peer cluster find each other within 10 s after a network split between them heals (seed %i)",
  { tags: "slow" },
  (seed) => {
    const sim = cluster(seed, 42);
    for (const peer of sim.peers.slice(2)) sim.crash(peer);
    expectFullMemberLists(sim, 60_000);
    sim.partition([sim.peer(0)], [sim.peer(1)]);
    sim.runFor(30_000);
    expect(sim.peer(0).listSize).toBe(1);
    sim.heal();
    expectFullMemberLists(sim, 10_000);
  },
);

/**
 * Drops the packets that each of `peers` would receive from the other half of the cluster. One half has the even
 * indexes, and the other half has the odd indexes.
 */
function cutOff(sim: Simulator, peers: readonly SimPeer[]): void {
  for (const peer of peers) {
    const otherHalf = sim.peers.filter(({ index }) => index % 2 !== peer.index % 2);
    sim.cut(otherHalf, [peer]);
  }
}

/** Makes each peer alternate between stalling and running, for random periods of at most `turnMs`. */
function stallRandomly(sim: Simulator, turnMs: number): void {
  const random = forkRandom(sim.seed, "turns");
  const takeTurn = (peer: SimPeer) => {
    sim.pause(peer);
    sim.after(turnMs * random(), () => {
      sim.resume(peer);
      sim.after(turnMs * random(), () => takeTurn(peer));
    });
  };
  sim.peers.forEach(takeTurn);
}

/**
 * Heals the split one host at a time. Asserts that all member lists are complete within `withinMs`, and that neither
 * half has removed one of its own members.
 */
function expectCleanHeal(sim: Simulator, lists: ListWatch, withinMs: number): void {
  for (const { index } of sim.peers) {
    sim.heal();
    cutOff(sim, sim.peers.slice(index + 1));
    sim.runFor(200);
  }
  expectFullMemberLists(sim, withinMs);
  sim.runFor(8_000);
  for (const parity of [0, 1]) {
    expect(lists.removalsAmong(sim.peers.filter(({ index }) => index % 2 === parity))).toBe(0);
  }
}

testEach({ quick: [2], slow: [3, 7, 12, 14, 15] })(
  "no peer removes a member on its own side while a split heals host by host and all peers stall frequently (seed %i)",
  (seed) => {
    const sim = cluster(seed, 8);
    const lists = new ListWatch(sim);
    cutOff(sim, sim.peers);
    sim.runFor(30_000);
    stallRandomly(sim, 1_200);
    expectCleanHeal(sim, lists, 5_000);
  },
);

test.each([5, 22, 23, 24, 25])(
  "all members are listed again within 3 s when a split heals just after the halves declared each other failed (seed %i)",
  (seed) => {
    const network = { latency: { oneWayMs: 40, jitterMs: 30 } };
    const sim = new Simulator({ seed, peers: 6, network, seedsOf: () => [0, 1] });
    expectFullMemberLists(sim, 5_000);
    sim.runFor(500);
    const lists = new ListWatch(sim);
    stallRandomly(sim, 250);
    cutOff(sim, sim.peers);
    sim.runUntil(() => sim.peers.every(({ listSize }) => listSize === 3), { withinMs: 30_000 });
    expectCleanHeal(sim, lists, 3_000);
  },
);

testEach({ quick: [[6, 2, 4_000]], slow: [[16, 7, 3_200]] })(
  "repeated short network splits in a cluster of %i do not make peers distrust each other's later failure reports",
  (peers, side, splitMs) => {
    const sim = new Simulator({ seed: 1, peers, start: "converged" });
    for (let split = 0; split < 5; split += 1) {
      sim.runFor(7_000);
      sim.partition(sim.peers.slice(0, side), sim.peers.slice(side));
      sim.runFor(splitMs);
      sim.heal();
    }
    sim.runFor(7_000);
    sim.crash(sim.peer(peers - 1));
    sim.runFor(3_000);
    for (const { peer } of sim.running)
      expect(peer.stats().rejected["reporter-often-wrong"]).toBe(0);
  },
);

testEach({ quick: [9], slow: [24, 40] })(
  "a member that is cut off from a cluster of %i keeps its member list for 55 s, and reports isCutOff within 70 s",
  (peers) => {
    const sim = new Simulator({ seed: peers, peers, start: "converged" });
    sim.runFor(10_000);
    const [lone, others] = [sim.peer(1), sim.peers.filter(({ index }) => index !== 1)];
    sim.partition([lone], others);
    sim.runFor(55_000);
    expect(lone.peer.members().size).toBe(peers);
    sim.runFor(15_000);
    expect(lone.peer.health().isCutOff).toBe(true);
    sim.heal();
    expectFullMemberLists(sim, 30_000);
  },
);
