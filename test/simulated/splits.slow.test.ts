// Tests long or large network splits. Each side must continue alone, and the sides must merge without intervention.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { HOUR_MS } from "./support/durations.js";
import { ListWatch } from "./support/removals.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

const PEERS = 6;
const FAST = { pingPeriodMs: 200, probeTimeoutMs: 500 };

/** Splits the peers by the parity of their index, and returns the halves. */
function split(sim: Simulator): SimPeer[][] {
  const halves = [0, 1].map((side) => sim.peers.filter(({ index }) => index % 2 === side));
  sim.partition(halves[0], halves[1]);
  return halves;
}

describe.each([
  ["with seeds", [0]],
  ["without any seed", []],
])("a cluster split for an hour, %s", (_, seeds: readonly number[]) => {
  test("a cluster that is split for an hour forms two clusters, and merges within 10 s after the network heals", () => {
    const seedsOf = (index: number) => seeds.filter((seed) => seed !== index);
    const sim = new Simulator({ seed: 1, peers: PEERS, start: "converged", seedsOf });
    sim.runFor(5_000);
    const lists = new ListWatch(sim);
    const halves = split(sim);
    sim.runFor(HOUR_MS);
    expect(sim.peers.map(({ listSize }) => listSize)).toEqual(new Array(PEERS).fill(PEERS / 2));
    for (const half of halves) expect(lists.removalsAmong(half)).toBe(0);

    sim.heal();
    sim.expectAgreement({ withinMs: 10_000 });
    expect(sim.peer(0).listSize).toBe(PEERS);
    // Check that the merged cluster removes no member in the next 30 s.
    const wholeAtMs = sim.nowMs;
    sim.runFor(30_000);
    expect(sim.agrees).toBe(true);
    expect(lists.removals.filter(({ atMs }) => atMs > wholeAtMs)).toEqual([]);
  });
});

test("a peer that was cut off from 39 others for three minutes lists them all again within 5 s after the network heals", () => {
  const sim = new Simulator({ seed: 1, peers: 40, start: "converged" });
  sim.runFor(5_000);
  const [lone, ...others] = sim.peers;
  if (lone === undefined) throw new Error("there are no peers");
  sim.partition([lone], others);
  sim.runFor(180_000);
  expect(lone.listSize).toBeLessThan(40);
  sim.heal();
  sim.expectAgreement({ withinMs: 5_000 });
  expect(lone.listSize).toBe(40);
});

test.each([1, 2, 4])(
  "a cluster that splits while its members are starting merges within 10 s after the network heals (seed %d)",
  (seed) => {
    const [peers, pauseMs] = [30, 800];
    const seedsOf = (index: number) => (index === 0 ? [] : [0]);
    const sim = new Simulator({ seed, peers, start: "stopped", seedsOf });
    for (const [index, peer] of sim.peers.entries()) {
      sim.after(index * pauseMs, () => sim.restart(peer));
    }
    sim.runFor(0.6 * peers * pauseMs);
    split(sim);
    sim.runFor(0.4 * peers * pauseMs);
    sim.heal();
    sim.expectAgreement({ withinMs: 10_000 });
    expect(sim.peer(0).listSize).toBe(peers);
  },
);

scenario(
  "after a split of 30 s heals, all members have the updates and leaves of both sides",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const [one, other] = [sim.peers.slice(0, 8), sim.peers.slice(8)];
    const watch = new ListWatch(sim);
    sim.partition(one, other);
    stage.pass(1_000);
    for (const { peer, name } of sim.peers) peer.updateInfo({ name: `${name}, apart` });
    const leaver = sim.peer(3);
    sim.leave(leaver);
    stage.pass(29_000);
    stage.check(
      "the cluster is split in two",
      sim.peer(0).listSize === 7 && sim.peer(8).listSize === 8,
    );
    sim.heal();
    stage.until("the split heals", () => sim.agrees && sim.peer(0).listSize === 15, 5_000);
    for (const { peer } of sim.running) {
      stage.check("the leaver is recorded as left", peer.detail(leaver.address)?.status === "left");
      for (const { address, name } of sim.running) {
        const listed = peer.members().get(address)?.info.name;
        stage.check("every update from the split has arrived", listed === `${name}, apart`);
      }
    }
    const stayed = one.filter((peer) => peer !== leaver);
    stage.atMost(
      "removals within each half",
      watch.removalsAmong(stayed) + watch.removalsAmong(other),
      0,
    );
    stage.pass(10_000);
    stage.check("the peers still agree", sim.agrees);
  },
);

scenario(
  "an isolated member waits at least 4 s before it removes the other members, and rejoins after the network heals",
  { peers: 6, options: FAST },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const lone = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== lone);
    const watch = new ListWatch(sim);
    sim.partition([lone], others);
    stage.pass(4_000);
    stage.atMost("members that the isolated peer removes early", 6 - lone.listSize, 0);
    stage.pass(26_000);
    stage.check("the isolated peer lists only itself", lone.listSize === 1);
    sim.heal();
    stage.until("the isolated peer rejoins", () => sim.agrees && lone.listSize === 6, 10_000);
    stage.atMost("removals among the healthy peers", watch.removalsAmong(others), 0);
  },
);
