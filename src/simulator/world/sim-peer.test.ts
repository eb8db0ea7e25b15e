// Tests of the state with which a simulated process starts: its seeds, changed seeds after a restart, and a disk that
// was kept, lost, copied or restored.

import { describe, expect, test } from "vitest";
import type { ProcessStart, SimPeer } from "./sim-peer.js";
import { Simulator } from "./simulator.js";
import type { SimulatorOptions } from "./simulator-options.js";

const HOUR_MS = 3_600_000;

/** Creates a simulation whose peers have no seeds, and each have their own disk. */
function loners(peers: number, options: Partial<SimulatorOptions> = {}): Simulator {
  return new Simulator({
    seed: 1,
    peers,
    seedsOf: () => [],
    options: { pingPeriodMs: 200, dataDir: "disk" },
    ...options,
  });
}

/** Runs for `durationMs`, and returns the size of each running peer's member list. */
function sizesAfter(sim: Simulator, durationMs = 5_000): number[] {
  sim.runFor(durationMs);
  return sim.running.map((peer) => peer.peer.members().size);
}

function generationOf({ native }: SimPeer): number {
  return native?.own.generation ?? expect.fail("no native core");
}

/** Peers 0 and 1 form a cluster, and peer 2 is alone. Peer 1 then crashes, and restarts with the given settings. */
function broughtBack(beginning: (sim: Simulator) => ProcessStart): Simulator {
  const sim = loners(3, { seedsOf: (index) => (index === 1 ? [0] : []) });
  expect(sizesAfter(sim)).toEqual([2, 2, 1]);
  sim.crash(sim.peer(1));
  sim.runFor(5_000);
  sim.restart(sim.peer(1), beginning(sim));
  return sim;
}

describe("a restart", () => {
  test("a restarted simulated peer keeps its previous seeds unless new seeds are given", () => {
    const seedsAfter = (start: ProcessStart) => broughtBack(() => start).peer(1).seedAddresses;
    expect(seedsAfter({})).toEqual(["10.0.0.1:7946"]);
    expect(seedsAfter({ seeds: ["10.0.0.3:7946"] })).toEqual(["10.0.0.3:7946"]);
    expect(seedsAfter({ seeds: [] })).toEqual([]);
  });

  test("a simulated peer that restarts with new seeds joins their cluster, and keeps the new seeds for later restarts", () => {
    const elsewhere = { seeds: ["10.0.0.3:7946"], disk: "lost" } as const;
    const sim = broughtBack(() => elsewhere);
    sim.crash(sim.peer(0));
    expect(sizesAfter(sim)).toEqual([2, 2]);
    sim.crash(sim.peer(1));
    sim.restart(sim.peer(1));
    expect(sim.peer(1).seedAddresses).toEqual(elsewhere.seeds);
    expect(sizesAfter(sim)).toEqual([2, 2]);
  });

  test("a restarted simulated peer keeps its previous name unless a new name is given", () => {
    const nameAfter = (start: string | ProcessStart) => {
      const sim = loners(1);
      sim.restart(sim.peer(0), start);
      return [sim.peer(0).name, sim.peer(0).peer.info.name];
    };
    expect(nameAfter({})).toEqual(["peer-0", "peer-0"]);
    expect(nameAfter("other")).toEqual(["other", "other"]);
    expect(nameAfter({ name: "other" })).toEqual(["other", "other"]);
  });
});

describe("the disk of a process that restarts without seeds", () => {
  test("a simulated peer that restarts without seeds restores the known members from its disk, unless the disk was lost", () => {
    // Peer 0 keeps redialling the crashed peer, so the crashed peer would rejoin even without its disk. The test
    // therefore checks only which members the restarted peer remembers.
    const knownAfter = (start: ProcessStart) =>
      broughtBack(() => ({ ...start, seeds: [] })).peer(1).native?.sizes.candidates;
    expect(knownAfter({})).toBe(1);
    expect(knownAfter({ disk: "lost" })).toBe(0);
  });

  test("a simulated peer that restarts with a copy of a crashed peer's disk joins the crashed peer's cluster", () => {
    const sim = loners(4, { seedsOf: (index) => (index === 1 ? [0] : []) });
    sim.runFor(5_000);
    sim.crash(sim.peer(1));
    sim.restart(sim.peer(3), { disk: sim.peer(1) });
    sim.runFor(5_000);
    expect(sim.peer(3).peer.members().has(sim.peer(0).address)).toBe(true);
    expect(sim.peer(3).peer.members().has(sim.peer(2).address)).toBe(false);
  });

  test("a simulated peer that restarts with a copy of a running peer's disk joins the running peer's cluster", () => {
    const sim = loners(4, { seedsOf: (index) => (index === 1 ? [0] : []) });
    sim.runFor(5_000);
    sim.restart(sim.peer(3), { disk: sim.peer(1) });
    expect(sizesAfter(sim)).toEqual([3, 3, 1, 3]);
  });

  test("a simulated peer without a data directory restores no members, even if it is given another peer's disk", () => {
    const sim = loners(3, {
      seedsOf: (index) => (index === 1 ? [0] : []),
      options: { pingPeriodMs: 200 },
    });
    sim.runFor(5_000);
    sim.crash(sim.peer(0));
    sim.restart(sim.peer(1), { seeds: [] });
    sim.restart(sim.peer(2), { disk: sim.peer(0) });
    expect(sim.peers.map((peer) => peer.native?.sizes.candidates)).toEqual([0, 0, 0]);
  });

  test("a simulated peer that restarts with disk: 'old' reads an outdated generation, saved by the run before its previous run", () => {
    /**
     * Starts the peer three times, the second time with a clock that is far ahead. Compares the third generation with
     * the first two.
     */
    function thirdBoot(start: ProcessStart): { aheadOfFirstMs: number; aheadOfSecondMs: number } {
      const sim = loners(1);
      const peer = sim.peer(0);
      const first = generationOf(peer);
      sim.jumpClock(peer, 10 * HOUR_MS);
      sim.restart(peer);
      const second = generationOf(peer);
      sim.jumpClock(peer, -10 * HOUR_MS);
      sim.restart(peer, start);
      const third = generationOf(peer);
      return { aheadOfFirstMs: third - first, aheadOfSecondMs: third - second };
    }
    // With its disk intact, the third run gets a higher generation than the second, although its clock is far behind
    // the generation that the second run saved.
    expect(thirdBoot({}).aheadOfSecondMs).toBeGreaterThan(0);
    expect(thirdBoot({ disk: "old" }).aheadOfFirstMs).toBe(1);
    expect(thirdBoot({ disk: "lost" }).aheadOfFirstMs).toBe(0);
  });
});

describe("a seed's DNS name", () => {
  const NAME = "seeds.test";

  function namedCluster(): Simulator {
    return new Simulator({
      seed: 1,
      peers: 3,
      start: "stopped",
      seedNamesOf: (index) => (index === 0 ? undefined : [`${NAME}:7946`]),
      options: { pingPeriodMs: 200 },
      dns: { [NAME]: [] },
    });
  }

  test("running simulated peers join through a seed's DNS name after the name gets an address", () => {
    const sim = namedCluster();
    for (const peer of sim.peers) sim.restart(peer);
    expect(sizesAfter(sim)).toEqual([1, 1, 1]);
    expect(sim.peer(1).seedAddresses).toEqual([]);
    sim.setDns(NAME, ["10.0.0.1"]);
    expect(sim.peer(1).seedAddresses).toEqual(["10.0.0.1:7946"]);
    expect(sizesAfter(sim, 30_000)).toEqual([3, 3, 3]);
  });

  test("a simulated peer that starts resolves a seed's DNS name to its current addresses", () => {
    const sim = namedCluster();
    sim.setDns(NAME, ["10.0.0.1"]);
    sim.restart(sim.peer(0));
    sim.restart(sim.peer(1));
    expect(sizesAfter(sim)).toEqual([2, 2]);
    sim.setDns(NAME, []);
    sim.restart(sim.peer(2));
    expect(sizesAfter(sim)).toEqual([2, 2, 1]);
  });
});

describe("a machine that sleeps", () => {
  /** One peer in a cluster of three sleeps, and then wakes. */
  test.each([true, false])(
    "a simulated machine that sleeps is declared failed, and rejoins when it wakes (monotonic clock counts sleep: %s)",
    (counts) => {
      const sim = new Simulator({ seed: 1, peers: 3, options: { pingPeriodMs: 200 } });
      sim.expectAgreement({ withinMs: 10_000 });
      const sleeper = sim.peer(2);
      const dials = sleeper.host.counters.dials;
      sim.sleep(sleeper);
      sim.runFor(20_000);
      expect(sim.peer(0).peer.members().has(sleeper.address)).toBe(false);
      expect(sleeper.host.counters.dials).toBe(dials);
      sim.wake(sleeper, { countsSleep: counts });
      sim.expectAgreement({ withinMs: 30_000 });
      expect(sizesAfter(sim, 1_000)).toEqual([3, 3, 3]);
      // A peer detects the stall only if its monotonic clock kept running.
      expect(sleeper.native?.counters.stalls).toBe(counts ? 1 : 0);
    },
  );
});

test("a bandwidth limit delays a peer's messages until it is lifted", () => {
  const sim = new Simulator({ seed: 1, peers: 3, options: { pingPeriodMs: 200 } });
  sim.expectAgreement({ withinMs: 10_000 });
  const msUntilSeen = (name: string): number => {
    sim.peer(2).peer.updateInfo({ name, metadata: { load: name.repeat(500) } });
    const isSeen = () => sim.peer(0).peer.members().get(sim.peer(2).address)?.info.name === name;
    return sim.runUntil(isSeen, { withinMs: 60_000 }) ?? expect.fail("not seen");
  };
  expect(msUntilSeen("a")).toBeLessThan(20);
  sim.narrow(sim.peer(2), 10);
  expect(msUntilSeen("b")).toBeGreaterThan(50);
  sim.narrow(sim.peer(2), undefined);
  sim.runFor(5_000);
  expect(msUntilSeen("c")).toBeLessThan(20);
});
