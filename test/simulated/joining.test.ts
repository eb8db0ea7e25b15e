// Tests how peers find their cluster, and stay out of other clusters.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";
import { expectFullMemberLists } from "./support/cluster.js";
import { namesListedBy } from "./support/removals.js";

testEach({ quick: [3, 10], slow: [50] })(
  "%i peers that start together list each other within a third of a ping period",
  (peers) => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const sim = new Simulator({ seed, peers });
      const listAll = (): boolean => sim.peers.every(({ listSize }) => listSize === peers);
      expect(sim.runUntil(listAll, { withinMs: 333 }), `seed ${seed}`).toBeDefined();
    }
  },
);

test("when 400 peers join through one seed, the seed receives fewer than 6 messages per peer", {
  tags: "slow",
}, () => {
  const peers = 400;
  const sim = new Simulator({ seed: 1, peers });
  const isOne = (): boolean => sim.peers.every(({ listSize }) => listSize === peers) && sim.agrees;
  expect(sim.runUntil(isOne, { withinMs: 5_000 })).toBeDefined();
  // Each new member sends the seed a hello, a request for the member list, its own record, and one or two probes.
  expect(sim.peer(0).host.counters.messagesReceived).toBeLessThan(6 * peers);
});

test("two differently named clusters never merge, even if each has a seed in the other", async () => {
  const sim = new Simulator({
    seed: 1,
    peers: 6,
    optionsOf: (index) => ({ cluster: index < 3 ? "red" : "blue" }),
    seedsOf: (index) => [0, 3].filter((seed) => seed !== index),
  });
  const reasons: string[] = [];
  void sim
    .peer(1)
    .peer.addSeed(sim.peer(4).address)
    .catch((error: Error) => {
      reasons.push(error.message);
    });
  await sim.runForAsync(20_000);
  for (const peer of sim.peers) {
    const own = peer.index < 3 ? ["peer-0", "peer-1", "peer-2"] : ["peer-3", "peer-4", "peer-5"];
    expect(namesListedBy(peer)).toEqual(own);
    for (const other of sim.peers) {
      const isOwn = other.index < 3 === peer.index < 3;
      expect(peer.remembers(other.address)).toBe(isOwn);
    }
  }
  expect(reasons.join()).toContain("check the option cluster of both peers");
});

test("a peer that restarts without seeds or saved state stays alone, and health warnings appear at that peer and in its former cluster", () => {
  const sim = new Simulator({ seed: 1, peers: 4, start: "converged", seedsOf: () => [] });
  sim.runFor(5_000);
  const lone = sim.peer(0);
  sim.crash(lone);
  sim.runFor(5_000);
  sim.restart(lone);
  sim.runFor(60_000);
  expect(namesListedBy(lone)).toEqual(["peer-0"]);
  const toldBy = sim.running.filter((peer) => peer.peer.health().warnings !== undefined);
  expect(toldBy).toContain(lone);
  expect(toldBy.length).toBeGreaterThan(1);
  void lone.peer.addSeed(sim.peer(1).address);
  sim.runFor(5_000);
  expect(sim.running.map(({ listSize }) => listSize)).toEqual([4, 4, 4, 4]);
});

test("two clusters do not merge when a peer of one cluster takes over the other cluster's former seed address", () => {
  const [ours, theirs] = ["ours.test", "theirs.test"];
  const sim = new Simulator({
    seed: 1,
    peers: 5,
    dns: { [ours]: ["10.0.0.1"], [theirs]: ["10.0.0.4"] },
    seedsOf: () => [],
    seedNamesOf: (index) => [`${index < 3 ? ours : theirs}:7946`],
  });
  sim.runFor(10_000);
  const taken = sim.peer(0);
  sim.crash(taken);
  sim.setDns(ours, []);
  sim.runFor(30_000);
  sim.restart(taken, { name: "taker", seeds: [sim.peer(3).address], disk: "lost" });
  sim.runFor(60_000);
  expect(namesListedBy(sim.peer(1))).toEqual(["peer-1", "peer-2"]);
  expect(namesListedBy(sim.peer(3))).toEqual(["peer-3", "peer-4", "taker"]);
});

test("a sole replica counts as joined within 10 s if its seed name resolves only to itself, and later finds a replica that is added to that name", () => {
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
  expectFullMemberLists(sim, 10_000);
});

test("a peer joins at once even if its seed's record changes during their first exchange", () => {
  for (let changeAtMs = 0; changeAtMs < 8; changeAtMs += 1) {
    const sim = new Simulator({ seed: 1, peers: 2, start: "stopped" });
    const [seed, joining] = sim.peers;
    sim.restart(seed, { seeds: [] });
    sim.runFor(5_000);
    sim.restart(joining, { seeds: [seed.address] });
    sim.after(changeAtMs, () => void seed.peer.cordon());
    sim.runFor(1_000);
    expect(joining.peer.members().size, `a change after ${changeAtMs} ms`).toBe(2);
  }
});
