// Simulated cluster scenarios that run under the invariant checkers. The unmodified library passes each of them, and
// checkers.isolated.slow.test.ts runs them against deliberately broken variants.

import { CheckerSet } from "../../../src/simulator/checkers/checker-set.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import { playEpilogue } from "../../verification/faults/epilogue.js";
import { runRandom } from "../../verification/random-run.js";
import { drawShape } from "../../verification/run-shape.js";
import { StoreApplications } from "../../verification/workloads/store-applications.js";

export const PING_PERIOD_MS = 200;
/**
 * How long a scenario waits after the start. By then the checkers treat the cluster as converged, and enforce its time
 * bounds.
 */
const CALM_MS = 6_000;
const HOUR_MS = 3_600_000;

/**
 * Defines a scenario, by default on eight peers, that ends by healing the network and checking agreement. The returned
 * function accepts further peer options, runs the scenario and returns the violations.
 */
function scenario(act, { clusterOf, startMs = CALM_MS, ...world } = {}) {
  return (_isSought, more = {}) => {
    const options = { pingPeriodMs: PING_PERIOD_MS, ...world.options, ...more };
    const sim = new Simulator({ seed: 1, peers: 8, ...world, options });
    const { pingPeriodMs, probeTimeoutMs, limits } = options;
    const checkers = new CheckerSet(sim, { pingPeriodMs, probeTimeoutMs, limits, clusterOf });
    sim.observe(checkers);
    sim.runFor(startMs);
    act(sim, checkers);
    sim.heal();
    // Skip the agreement check if there is a violation already, because broken peers might never agree and would use up
    // the check's whole timeout.
    if (checkers.violations.length === 0) checkers.checkAgreement(60_000);
    return checkers.violations;
  };
}

/** Returns a variant of a scenario that uses the legacy protocol. */
function legacy(native) {
  return (isSought) => native(isSought, { failureDetection: "immediate" });
}

/**
 * Defines a scenario that runs up to `runs` randomized simulations with application workloads, by default without
 * injected faults. The scenario stops at the first violation that `isSought` matches.
 */
function applications(mostPeers, runs, options) {
  return async (isSought) => {
    const violations = [];
    for (let seed = 0, left = runs; left > 0 && !violations.some(isSought); seed += 1) {
      const { hasApplications, peers } = drawShape({ seed });
      if (!hasApplications || peers > mostPeers) continue;
      left -= 1;
      violations.push(...(await runRandom({ seed, faults: [], ...options })).violations);
    }
    return violations;
  };
}

/** Heals a split while both sides write to a store, with packet loss that delays some of the writes. */
async function storeHeals(isSought) {
  const violations = [];
  const violate = (invariant, message) => violations.push({ invariant, message });
  for (let seed = 1; seed <= 12 && !violations.some(isSought); seed += 1) {
    const sim = new Simulator({ seed, peers: 4, start: "stopped" });
    const random = forkRandom(seed, "store");
    const stores = new StoreApplications({ sim, random, endMs: 20_000, untilMs: 20_000, violate });
    sim.observe(stores);
    for (const peer of sim.peers) peer.start();
    await sim.runForAsync(3_000);
    const sides = [sim.peers.slice(0, 2), sim.peers.slice(2)];
    sim.partition(...sides);
    await sim.runForAsync(12_000);
    sim.heal();
    // Inject packet loss repeatedly, because the store workload issues a burst of calls at each injected fault.
    for (let burst = 0; burst < 20; burst += 1) {
      for (const side of sides) sim.lose(side, side, 0.5);
      await sim.runForAsync(100);
    }
    sim.heal();
    await sim.runForAsync(10_000);
    await stores.checkAndStop();
  }
  return violations;
}

function write(sim) {
  for (let round = 0; round < 20; round += 1) {
    const metadata = { [`key-${round}`]: "value" };
    sim.peer(round % 8).peer.updateInfo({ name: `round ${round}`, metadata });
    sim.runFor(1_000);
  }
}

function crash(sim) {
  sim.crash(sim.peer(5));
  sim.runFor(30_000);
}

function split(sim) {
  sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
  sim.runFor(15_000);
}

function crashMost(sim) {
  for (const peer of sim.peers.slice(4)) sim.crash(peer);
  sim.runFor(20_000);
}

function stall(sim, durationMs) {
  sim.pause(sim.peer(5));
  sim.runFor(durationMs);
  sim.resume(sim.peer(5));
}

const LATE_PACKETS = { latency: { oneWayMs: 5, jitterMs: 10 } };
const FEW_CALLS = { limits: { maxCandidates: 4, maxDials: 4, maxExchanges: 4 } };

const NATIVE = {
  writes: scenario(write),
  lateProbes: scenario(write, { options: { probeTimeoutMs: 40 }, network: LATE_PACKETS }),
  lastMomentWrite: scenario((sim) => sim.peer(3).peer.updateInfo({ name: "updated just now" })),
  crash: scenario(crash),
  crashFarFromMost: scenario(crash, {
    peers: 12,
    zoneOf: (index) => (index > 0 && index <= 5 ? "near" : "far"),
    network: { zoneLatency: { "far near": { oneWayMs: 150, jitterMs: 1 } } },
  }),
  massCrash: scenario(crashMost, { options: { limits: { maxDeadMembers: 2 } } }),
  massJoin: scenario(() => {}, { peers: 40, options: { limits: { maxLinks: 32 } } }),
  split: scenario(split, { start: "converged" }),
  leave: scenario((sim) => {
    sim.leave(sim.peer(5));
    sim.runFor(2_000);
  }),
  restarts: scenario((sim) => {
    for (const index of [0, 3, 4]) {
      sim.restart(sim.peer(index), `anew ${index}`);
      sim.runFor(1_000);
    }
  }),
  resets: scenario((sim) => {
    for (const peer of sim.peers) {
      sim.resetConnections(peer);
      sim.runFor(1_000);
    }
  }),
  /**
   * Makes the membership state machine forget a live member. `Peer.forget` would reject that call, so the scenario
   * bypasses it.
   */
  forgetLive: scenario((sim) => {
    sim.peer(0).native.forget(sim.peer(1).address, sim.peer(0).host.monotonicMs());
    sim.runFor(3_000);
  }),
  tooMuchMetadata: scenario(
    (sim) => {
      sim.runFor(3_000);
      for (const metadata of [{ notes: "n".repeat(4_000) }, {}]) {
        for (const { name, peer } of sim.peers) peer.updateInfo({ name, metadata });
        sim.runFor(5_000);
      }
    },
    // Start the scenario at time 0, while the checkers do not yet enforce deadlines for updates to spread. The peers
    // reject updates that exceed the metadata limit, and the checkers would report those updates as late.
    { startMs: 0, options: { limits: { maxMetadataOfAllBytes: 20_000 } } },
  ),
  clockAhead: scenario((sim) => {
    sim.jumpClock(sim.peer(7), 14 * HOUR_MS);
    // Reset the links, so that all other peers see the wrong clock in the handshakes of the new links before the clock
    // is corrected.
    sim.resetConnections(sim.peer(7));
    sim.runFor(3_000);
  }),
  /** Stalls one peer for long enough to be suspected, but not long enough to be declared failed. */
  shortStall: scenario((sim) => {
    stall(sim, 1_000);
    sim.runFor(2_000);
  }),
  longStall: scenario((sim) => {
    stall(sim, 5_000);
    sim.runFor(4_000);
  }),
  repeatedStalls: scenario((sim, checkers) => {
    for (let count = 0; count < 3; count += 1) {
      stall(sim, 4_000);
      checkers.checkRecovery();
    }
  }),
  /**
   * Runs the closing actions of a randomized simulation (`playEpilogue`). The random value is fixed at 0.1, which makes
   * the actions end by pausing the first peer a second time.
   */
  secondPause: scenario((sim) => {
    playEpilogue({ sim, pingPeriodMs: PING_PERIOD_MS }, () => 0.1);
    sim.resume(sim.peer(0));
  }),
  overload: scenario((sim, checkers) => {
    stall(sim, 5_000);
    checkers.expectOverloadEnds();
    sim.runFor(61_000);
  }),
  /** Partitions the first peer from all other peers except one. */
  islet: scenario(
    (sim) => {
      sim.partition([sim.peer(0)], sim.peers.slice(2));
      sim.runFor(8_000);
    },
    { peers: 16 },
  ),
  rest: scenario((sim, checkers) => {
    sim.runFor(50 * PING_PERIOD_MS);
    checkers.checkAtRest();
  }),
  seedOfAnotherCluster: scenario(
    (sim) => {
      const joining = sim.peer(5).peer.addSeed(sim.peer(0).address);
      joining.catch(() => {});
      sim.runFor(3_000);
    },
    {
      seedsOf: (index) => (index % 4 === 0 ? [] : [index < 4 ? 0 : 4]),
      optionsOf: (index) => ({ cluster: index < 4 ? "first" : "second" }),
      clusterOf: ({ index }) => (index < 4 ? 0 : 1),
    },
  ),
  restartedOriginal: scenario(
    (sim) => {
      for (const name of ["one", "two", "three"]) sim.originals[0].updateInfo(name);
      sim.runFor(5_000);
      sim.restart(sim.originals[0], "anew");
      sim.runFor(10_000);
    },
    { originals: 1 },
  ),
  crashBesideOriginals: scenario(
    (sim) => {
      for (const peer of sim.peers) {
        sim.leave(peer);
        sim.runFor(1_000);
        sim.restart(peer);
        sim.runFor(500);
      }
      sim.runFor(CALM_MS);
      sim.crash(sim.peer(2));
      sim.runFor(CALM_MS);
    },
    { peers: 4, originals: 2 },
  ),
};

const LEGACY = {
  writes: NATIVE.writes,
  crash: NATIVE.crash,
  massCrash: NATIVE.massCrash,
  split: NATIVE.split,
  restartedOriginal: NATIVE.restartedOriginal,
  /** Packet loss delays answers, so that newer updates overtake them. */
  lossyWrites: scenario((sim) => {
    sim.lose(sim.peers, sim.peers, 0.25);
    write(sim);
  }),
  lateAnswers: scenario(write, { options: { exchangeTimeoutMs: 100 }, network: LATE_PACKETS }),
  /**
   * Restarts one peer several times within one second, which produces member records with different names but the same
   * version.
   */
  quickRestarts: scenario((sim) => {
    for (const name of ["zebra", "ant", "yak", "bee"]) {
      sim.restart(sim.peer(3), name);
      sim.runFor(150);
    }
    sim.runFor(2_000);
  }),
  slowMassJoin: scenario(crashMost, {
    peers: 60,
    options: FEW_CALLS,
    network: { latency: { oneWayMs: 100, jitterMs: 0 } },
  }),
};

export const SCENARIOS = {
  ...NATIVE,
  ...Object.fromEntries(
    Object.entries(LEGACY).map(([name, run]) => [`legacy ${name}`, legacy(run)]),
  ),
  applications: applications(12, 7, { hasShards: false }),
  storeHeals,
  shards: applications(6, 10, {}),
  "shards under faults": applications(8, 16, { faults: undefined }),
};
