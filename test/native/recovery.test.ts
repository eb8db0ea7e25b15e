// Time to recover after a fault has ended, and the warnings for faults that last.

import { expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import { ListWatch } from "../support/removals.js";

const SEEDS = [1, 2, 3, 4, 5];

function cluster(seed: number, peers: number): Simulator {
  const sim = new Simulator({ seed, peers, start: "converged", seedsOf: () => [] });
  sim.runFor(5_000);
  return sim;
}

function expectWhole(sim: Simulator, withinMs: number): void {
  const isWhole = () => sim.running.every(({ listSize }) => listSize === sim.running.length);
  expect(sim.runUntil(isWhole, { withinMs })).toBeDefined();
}

test.each(SEEDS.flatMap((seed) => [3, 2].map((side) => [side, seed] as const)))(
  "a repeated split of %i from the rest of 6 heals within 3 s, and no side removes its own (seed %i)",
  (side, seed) => {
    const sim = cluster(seed, 6);
    const lists = new ListWatch(sim);
    for (let split = 0; split < 3; split += 1) {
      sim.partition(sim.peers.slice(0, side), sim.peers.slice(side));
      sim.runFor(10_000);
      sim.heal();
      expectWhole(sim, 3_000);
      sim.runFor(6_000);
    }
    const isLeft = (name: string) => Number(name.slice("peer-".length)) < side;
    expect(lists.removals.filter(({ by, of }) => isLeft(by) === isLeft(of))).toEqual([]);
  },
);

test.each(SEEDS)("a member is listed within 2 s of each of four stalls (seed %i)", (seed) => {
  const sim = cluster(seed, 4);
  for (let stall = 0; stall < 4; stall += 1) {
    sim.pause(sim.peer(3));
    sim.runFor(7_000);
    expect(sim.peer(0).listSize).toBe(3);
    sim.resume(sim.peer(3));
    expectWhole(sim, 2_000);
    sim.runFor(3_000);
  }
});

test.each(SEEDS)("five are whole within 5 s after two had long turns (seed %i)", (seed) => {
  const sim = cluster(seed, 5);
  const busy = sim.peers.slice(3);
  for (let turn = 0; turn < 20; turn += 1) {
    for (const peer of busy) sim.pause(peer);
    sim.runFor(2_000 + ((turn * seed * 1_700) % 7_000));
    for (const peer of busy) sim.resume(peer);
    sim.runFor(500);
  }
  expectWhole(sim, 5_000);
});

test.each(SEEDS)("two meet within 10 s of a heal among 40 dead members (seed %i)", (seed) => {
  const sim = cluster(seed, 42);
  for (const peer of sim.peers.slice(2)) sim.crash(peer);
  expectWhole(sim, 60_000);
  sim.partition([sim.peer(0)], [sim.peer(1)]);
  sim.runFor(30_000);
  expect(sim.peer(0).listSize).toBe(1);
  sim.heal();
  expectWhole(sim, 10_000);
});

test("health names a pair that cannot reach each other, until they can", () => {
  const sim = cluster(1, 4);
  const [one, other] = [sim.peer(0), sim.peer(1)];
  sim.partition([one], [other]);
  sim.runFor(25_000);
  expect(one.peer.health().warnings).toEqual([
    expect.stringContaining(`${one.address} cannot reach ${other.address}`),
  ]);
  expect(sim.peer(2).peer.health().warnings).toBeUndefined();
  sim.heal();
  const isClear = () => one.peer.health().warnings === undefined;
  expect(sim.runUntil(isClear, { withinMs: 15_000 })).toBeDefined();
});

test.each(SEEDS)(
  "requests between a cut pair go through a third member (seed %i)",
  async (seed) => {
    const sim = cluster(seed, 4);
    const [one, other] = [sim.peer(0), sim.peer(1)];
    let runs = 0;
    other.peer.handle("count", {}, () => ++runs);
    sim.partition([one], [other]);
    const answers: unknown[] = [];
    for (let second = 0; second < 30; second += 1) {
      const answer = one.peer.request(other.address, "count", "", { timeoutMs: 15_000 });
      answers.push(answer.catch((error) => error.reason));
      await sim.runForAsync(1_000);
    }
    await sim.runForAsync(15_000);
    expect(await Promise.all(answers)).toEqual(answers.map((_, index) => index + 1));
    expect(runs).toBe(30);
  },
);

test("health points to packet size when links keep stalling, and not after one stall", () => {
  const sim = cluster(1, 4);
  const warnings = () => sim.peers.flatMap(({ peer }) => peer.health().warnings ?? []).join();
  sim.forgetConnections(sim.peer(3));
  sim.runFor(30_000);
  expect(warnings()).toBe("");
  for (let stall = 0; stall < 3; stall += 1) {
    sim.forgetConnections(sim.peer(3));
    sim.runFor(30_000);
  }
  expect(warnings()).toContain("packet size");
});

test("health points to packet size when a path drops large packets, and the lists recover", () => {
  const sim = cluster(1, 4);
  const [others, victim] = [sim.peers.slice(0, 3), sim.peer(3)];
  sim.dropLargePackets(others, [victim], 1_400);
  sim.runFor(20_000);
  expectWhole(sim, 0);
  const random = forkRandom(1, "payload");
  const payload = Uint8Array.from({ length: 3_000 }, () => 256 * random());
  sim.peer(0).peer.topic("news").publish(payload);
  const isWarned = () => others.some(({ peer }) => /packet size/.test(`${peer.health().warnings}`));
  expect(sim.runUntil(isWarned, { withinMs: 45_000 })).toBeDefined();
  sim.heal();
  expectWhole(sim, 15_000);
});

test("a sole replica whose seed name resolves to itself joins within 10 s, and keeps looking", () => {
  const sim = new Simulator({ seed: 1, peers: 2, seedsOf: () => [] });
  const [sole, later] = [sim.peer(0), sim.peer(1)];
  sim.setDns("app", [sole.address.split(":")[0] ?? ""]);
  void sole.peer.addSeed(`app:${sole.address.split(":")[1]}`);
  sim.runFor(1_000);
  expect(sole.peer.health().isJoined).toBe(false);
  expect(sim.runUntil(() => sole.peer.health().isJoined, { withinMs: 9_000 })).toBeDefined();
  sim.setDns(
    "app",
    [sole, later].map(({ address }) => address.split(":")[0] ?? ""),
  );
  expectWhole(sim, 10_000);
});

test("details keep the metadata of a member that failed", () => {
  const sim = cluster(1, 3);
  sim.peer(2).peer.update({ metadata: { role: "api", "gossip.own": "x" } });
  sim.runFor(2_000);
  sim.crash(sim.peer(2));
  expectWhole(sim, 5_000);
  expect(sim.peer(0).peer.detail(sim.peer(2).address)).toMatchObject({
    status: "failed",
    info: { metadata: { role: "api", "gossip.own": "x" } },
  });
});

test.each([2, 3, 7, 12, 14, 15])(
  "no half removes its own when a split heals host by host on a busy machine (seed %i)",
  (seed) => {
    const sim = cluster(seed, 8);
    const lists = new ListWatch(sim);
    const cutOff = (peers: readonly SimPeer[]) => {
      for (const peer of peers) {
        const otherHalf = sim.peers.filter(({ index }) => index % 2 !== peer.index % 2);
        sim.cut(otherHalf, [peer]);
      }
    };
    cutOff(sim.peers);
    sim.runFor(30_000);
    const random = forkRandom(seed, "turns");
    const takeTurn = (peer: SimPeer) => {
      sim.pause(peer);
      sim.after(1_200 * random(), () => {
        sim.resume(peer);
        sim.after(1_200 * random(), () => takeTurn(peer));
      });
    };
    sim.peers.forEach(takeTurn);
    for (const { index } of sim.peers) {
      sim.heal();
      cutOff(sim.peers.slice(index + 1));
      sim.runFor(200);
    }
    expectWhole(sim, 5_000);
    sim.runFor(8_000);
    const halfOf = (name: string) => Number(name.slice("peer-".length)) % 2;
    expect(lists.removals.filter(({ by, of }) => halfOf(by) === halfOf(of))).toEqual([]);
  },
);
