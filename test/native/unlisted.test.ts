// A peer that the others have removed, or that has yielded its address, reports that and owns no keys.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const KEYS = Array.from({ length: 50 }, (_, index) => `key ${index}`);

test("a peer that was cut off repeatedly is not joined, and owns no key, until the others list it", () => {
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

test("a peer that has yielded its address is not joined, with or without seeds", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 3,
    start: "stopped",
    seedsOf: (index) => (index === 1 ? [0] : []),
    optionsOf: (index) => (index === 2 ? { advertiseAddress: "10.0.0.2:7946" } : undefined),
  });
  for (const peer of sim.peers) {
    sim.restart(peer);
    sim.runFor(2_000);
  }
  const yielded = sim.peer(2);
  void yielded.peer.addSeed(sim.peer(0).address).catch(() => {});
  sim.runFor(5_000);
  expect(yielded.hasYielded).toBe(true);
  const { isJoined, reason } = yielded.peer.health();
  expect([isJoined, reason]).toEqual([false, expect.stringContaining("another process")]);
});

test("ready() waits again once a peer is cut off", async () => {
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
