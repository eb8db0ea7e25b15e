// Upper bounds on the time, traffic and dials of everyday events, in virtual time.

import { expect, test } from "vitest";
import type { PeerInfo } from "../../src/base/core/record.js";
import { Budget } from "../../src/simulator/experiments/budget.js";
import { Cluster, Removals } from "../../src/simulator/experiments/cluster.js";
import { mean } from "../../src/simulator/experiments/statistics.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { SimulatorOptions } from "../../src/simulator/world/simulator-options.js";
import { SEED } from "./support/stage.js";

/** Measured figures, by name. */
type Figures = Readonly<Record<string, number>>;

function bounded(name: string, atMost: Figures, run: (seed: number) => Figures): void {
  test(name, () => {
    const figures = run(SEED);
    expect(Object.keys(figures).sort()).toEqual(Object.keys(atMost).sort());
    for (const [what, most] of Object.entries(atMost)) {
      expect(figures[what], what).toBeLessThanOrEqual(most);
    }
  });
}

/** The scenarios end by virtual time alone. */
const ENDLESS = new Budget(() => 0, 1);
const PERIOD_MS = 1_000;
const WARM_UP_MS = 12_000;

function converged(seed: number, peers: number, more: Partial<SimulatorOptions> = {}): Cluster {
  const cluster = new Cluster({ seed, peers, start: "converged", ...more });
  cluster.pass(WARM_UP_MS, ENDLESS);
  cluster.startCounting();
  return cluster;
}

function drawn(cluster: Cluster): SimPeer {
  const [peer] = cluster.draw(1, "drawn");
  if (peer === undefined) throw new Error("there are no peers");
  return peer;
}

/** Records when each other peer receives a change of one peer's info. */
class Spread {
  readonly timesMs: number[] = [];
  readonly #waiting: Set<SimPeer>;

  constructor(cluster: Cluster, owner: SimPeer, info: PeerInfo) {
    const startMs = cluster.sim.nowMs;
    this.#waiting = new Set(cluster.sim.running.filter((peer) => peer !== owner));
    cluster.onChange((observer, { address, after }) => {
      if (address !== owner.address || after?.name !== info.name) return;
      if (this.#waiting.delete(observer)) this.timesMs.push(cluster.sim.nowMs - startMs);
    });
    owner.peer.updateInfo(info);
  }

  get isDone(): boolean {
    return this.#waiting.size === 0;
  }
}

/** The time until the condition holds, or the timeout if it never does. */
function until(cluster: Cluster, isReached: () => boolean, withinMs: number): number {
  return cluster.wait(isReached, { withinMs, budget: ENDLESS }).tookMs;
}

/** Takes one peer down, and returns the time until no peer lists it. */
function goes(cluster: Cluster, go: (peer: SimPeer) => void): number {
  const peer = drawn(cluster);
  const others = cluster.sim.peers.filter((other) => other !== peer);
  const removals = new Removals(cluster, [peer], others);
  cluster.anomalous.add(peer);
  go(peer);
  return until(cluster, () => removals.isDone, 60_000);
}

function falseRemovals(cluster: Cluster): Figures {
  return { "live members removed": cluster.falsePositives };
}

bounded(
  "all of 24 see a crash within 200 ms",
  { "ms until all peers know": 200, "live members removed": 0 },
  (seed) => {
    const cluster = converged(seed, 24);
    const tookMs = goes(cluster, (peer) => cluster.sim.crash(peer));
    return { "ms until all peers know": tookMs, ...falseRemovals(cluster) };
  },
);

bounded(
  "all of 24 see a vanished host within 7 s",
  { "ms until all peers know": 7_000, "live members removed": 0 },
  (seed) => {
    const cluster = converged(seed, 24);
    const tookMs = goes(cluster, (peer) => cluster.sim.killHost(peer));
    return { "ms until all peers know": tookMs, ...falseRemovals(cluster) };
  },
);

bounded(
  "a change to one key of large metadata spreads quickly and cheaply",
  {
    "ms until all peers know": 30,
    "copies received per peer": 7.5,
    "bytes sent per peer": 1_000,
    "relative error of the reported delay": 0.3,
  },
  (seed) => {
    const latency = { oneWayMs: 4, jitterMs: 0.5 };
    const cluster = new Cluster({ seed, peers: 48, start: "converged", network: { latency } });
    const owner = drawn(cluster);
    const values = Array.from({ length: 40 }, (_, index) => [`key-${index}`, "x".repeat(100)]);
    const metadata = Object.fromEntries(values) as Record<string, string>;
    owner.peer.updateInfo({ name: "large", metadata });
    cluster.pass(WARM_UP_MS, ENDLESS);
    cluster.startCounting();
    const before = told(cluster);
    const spread = new Spread(cluster, owner, {
      name: "changed",
      metadata: { ...metadata, "key-7": "changed" },
    });
    const tookMs = until(cluster, () => spread.isDone, 30_000);
    cluster.pass(200, ENDLESS);
    const after = told(cluster);
    const toldMs = (after.sumMs - before.sumMs) / Math.max(1, after.count - before.count);
    const trueMs = mean(spread.timesMs) ?? 0;
    return {
      "ms until all peers know": tookMs,
      "copies received per peer": (after.copies - before.copies) / 48,
      "bytes sent per peer": cluster.bytesSent / 48,
      "relative error of the reported delay": Math.abs(toldMs - trueMs) / trueMs,
    };
  },
);

/** The rumor copies received, and the sum and count of their reported arrival times. */
function told({ sim }: Cluster): { copies: number; sumMs: number; count: number } {
  const sum = { copies: 0, sumMs: 0, count: 0 };
  for (const { peer } of sim.peers) {
    const { rumorsReceived, arrivals } = peer.stats();
    sum.copies += rumorsReceived;
    sum.sumMs += arrivals.sumMs;
    sum.count += arrivals.count;
  }
  return sum;
}

bounded(
  "a small cluster sends few copies, and does not take a quick leave for a failure",
  { "copies received per peer": 1.5, "false failures of the leaver": 0 },
  (seed) => {
    const cluster = converged(seed, 8);
    const { sim } = cluster;
    const [owner, leaver] = cluster.draw(2, "mesh");
    if (owner === undefined || leaver === undefined) throw new Error("there are no peers");
    const before = told(cluster);
    const spread = new Spread(cluster, owner, { name: "changed" });
    until(cluster, () => spread.isDone, 5_000);
    cluster.pass(200, ENDLESS);
    const copies = (told(cluster).copies - before.copies) / 8;
    let takenForDead = 0;
    sim.crash(leaver);
    cluster.pass(5_000, ENDLESS);
    sim.restart(leaver);
    sim.observe({
      onTableChange: (observer, { address, wasListed, isListed, after }) => {
        const isDead = wasListed && !isListed && after?.status === "failed";
        if (observer !== leaver && address === leaver.address && isDead) takenForDead += 1;
      },
    });
    cluster.pass(40, ENDLESS);
    sim.leave(leaver);
    cluster.pass(5_000, ENDLESS);
    return { "copies received per peer": copies, "false failures of the leaver": takenForDead };
  },
);

bounded(
  "32 peers join through one seed with few dials, links and bytes",
  {
    "ms until all lists are complete": 500,
    "dials per peer in a minute": 9,
    "links per peer afterwards": 4.6,
    "bytes sent per peer": 14_000,
  },
  (seed) => {
    const cluster = new Cluster({ seed, peers: 32 });
    cluster.startCounting();
    const { sim } = cluster;
    const tookMs = until(cluster, () => sim.agrees && sim.peer(0).listSize === 32, 60_000);
    cluster.pass(60 * PERIOD_MS - tookMs, ENDLESS);
    const { perPeer } = cluster.numbers("join", true, {});
    return {
      "ms until all lists are complete": tookMs,
      "dials per peer in a minute": perPeer.dials,
      "links per peer afterwards": perPeer.connections,
      "bytes sent per peer": perPeer.bytes,
    };
  },
);

bounded(
  "12 vanished members of 48 cost few dials, and return within 2 s",
  {
    "dials per peer during the outage": 45,
    "ms until all members are back": 2_000,
    "live members removed": 0,
  },
  (seed) => {
    const cluster = converged(seed, 48);
    const { sim, anomalous } = cluster;
    const dead = cluster.draw(12, "gone", sim.peers.slice(1));
    for (const peer of dead) {
      anomalous.add(peer);
      sim.killHost(peer);
    }
    cluster.pass(60_000, ENDLESS);
    const dials = sim.running.reduce((sum, { host }) => sum + host.counters.dials, 0);
    for (const peer of dead) sim.restart(peer);
    const isOne = (): boolean => sim.agrees && sim.peers.every(({ listSize }) => listSize === 48);
    return {
      "dials per peer during the outage": dials / sim.running.length,
      "ms until all members are back": until(cluster, isOne, 120_000),
      ...falseRemovals(cluster),
    };
  },
);

bounded("stalls of 6 s remove no healthy member", { "live members removed": 0 }, (seed) => {
  const cluster = converged(seed, 24);
  const { sim, anomalous } = cluster;
  for (let round = 0; round < 4; round += 1) {
    const still = cluster.draw(3, `still ${round}`);
    for (const peer of still) anomalous.add(peer);
    for (const peer of still) sim.pause(peer);
    cluster.pass(6_000, ENDLESS);
    for (const peer of still) sim.resume(peer);
    cluster.pass(12_000, ENDLESS);
  }
  return falseRemovals(cluster);
});
