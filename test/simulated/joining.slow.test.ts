// Tests receiving a large member list, forming a cluster again after a crash, merging clusters, and the cost of
// joining.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

const METADATA_BYTES = 8_000;
const LIMITS = { maxMetadataBytes: 8_192, maxMessageBytes: 20_000, maxUnsentBytes: 65_536 };

function metadataOf(index: number): Record<string, string> {
  return { blob: `${index}`.padEnd(METADATA_BYTES, "abcdefghij") };
}

test("a joining peer lists all 24 members although each has 8 kB of metadata and maxMessageBytes is 20 kB", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 24,
    options: { limits: LIMITS },
    start: "converged",
  });
  sim.runFor(2_000);
  const newcomer = sim.peer(23);
  sim.crash(newcomer);
  sim.runFor(5_000);
  for (const [index, { peer, name }] of sim.running.entries()) {
    peer.updateInfo({ name, metadata: metadataOf(index) });
  }
  sim.runFor(10_000);
  sim.restart(newcomer);
  sim.runFor(10_000);
  for (const observer of sim.running) {
    expect(observer.peer.members().size).toBe(24);
    expect(Object.keys(observer.peer.stats().rejected)).toContain("inflated-too-long");
    expect(observer.peer.stats().rejected["inflated-too-long"]).toBe(0);
    expect(observer.peer.stats().rejected["reader-too-slow"]).toBe(0);
  }
  const listed = newcomer.peer.members().get(sim.peer(3).address);
  expect(listed?.info.metadata).toEqual(metadataOf(3));
});

test("a new member joins successfully even if its maxMessageBytes is far smaller than that of the other members", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 6,
    start: "stopped",
    optionsOf: (index) => (index === 5 ? { limits: { maxMessageBytes: 1_024 } } : undefined),
  });
  for (const peer of sim.peers.slice(0, 5)) sim.restart(peer);
  sim.runFor(2_000);
  for (const { peer, name, index } of sim.running) {
    peer.updateInfo({ name, metadata: { blob: `${index}`.padEnd(60_000, "abcdefghij") } });
  }
  sim.runFor(2_000);
  sim.restart(sim.peer(5));
  sim.runFor(5_000);
  expect(sim.running.map(({ peer }) => peer.members().size)).toEqual([6, 6, 6, 6, 6, 6]);
});

test("a new member receives a list of 100 members although maxRecordsPerFrame is 8", () => {
  const limits = { maxRecordsPerFrame: 8 };
  const sim = new Simulator({ seed: 1, peers: 100, options: { limits }, start: "converged" });
  sim.runFor(2_000);
  const newcomer = sim.peer(99);
  sim.restart(newcomer);
  sim.runFor(5_000);
  expect(newcomer.listSize).toBe(100);
  expect(newcomer.peer.stats().rejected["too-many-records"]).toBe(0);
});

test("a joining peer eventually lists all members despite a low limit on decompression (maxInflatedBytesPerSecond)", () => {
  const limits = { maxInflatedBytesPerSecond: 1_048_576 };
  const sim = new Simulator({ seed: 1, peers: 24, options: { limits }, start: "converged" });
  sim.runFor(2_000);
  const newcomer = sim.peer(23);
  sim.crash(newcomer);
  for (const { peer, name, index } of sim.running) {
    peer.updateInfo({ name, metadata: { blob: `${index}`.padEnd(60_000, "abcdefghij") } });
    sim.runFor(200);
  }
  sim.runFor(10_000);
  sim.restart(newcomer);
  expect(sim.runUntil(() => newcomer.listSize === 24, { withinMs: 60_000 })).toBeDefined();
});

scenario(
  "a cluster with data directories forms again without seeds after all its peers crash",
  { peers: 6, options: { dataDir: "disk" } },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    for (const peer of sim.peers) sim.crash(peer);
    stage.pass(60_000);
    for (const peer of sim.peers) sim.restart(peer, { seeds: [] });
    stage.until("the cluster forms again", () => sim.agrees && sim.peer(0).listSize === 6, 15_000);
    stage.pass(20_000);
    const before = sim.peer(0).host.counters.dials;
    stage.pass(30_000);
    stage.atMost("dials by one peer in 30 s", sim.peer(0).host.counters.dials - before, 3);
  },
);

scenario(
  "two clusters merge when a seed connects them, but not when a peer of one cluster takes over a dead member's address from the other",
  {
    peers: 12,
    start: "seeded",
    seedsOf: (index) => (index % 6 === 0 ? [] : [index < 6 ? 0 : 6]),
    options: { dataDir: "disk" },
    isChecked: false,
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const moved = sim.peer(2);
    sim.killHost(moved);
    stage.pass(14_000);
    // Restart this host as a peer of the second cluster. The first cluster still dials its address, to look for its
    // dead member.
    sim.restart(moved, { seeds: [sim.peer(6).address], disk: "lost" });
    stage.pass(10_000);
    stage.check("the first cluster is unchanged", sim.peer(0).listSize === 5);
    stage.check("the second cluster gains a member", sim.peer(6).listSize === 7);
    const [one, other] = [sim.peer(0), sim.peer(6)].map(({ native }) => native?.clusterIds[0] ?? 0);
    // The merged cluster keeps the smaller of the two cluster IDs. Crash a peer that has the larger ID, so that it
    // misses the merge and keeps the outdated ID.
    const late = sim.peer((one ?? 0) < (other ?? 0) ? 9 : 4);
    sim.crash(late);
    stage.pass(3_000);
    const met = (): number =>
      sim.running.reduce((sum, { native }) => sum + (native?.counters.otherClustersMet ?? 0), 0);
    const before = met();
    void sim
      .peer(1)
      .peer.addSeed(sim.peer(7).address)
      .catch(() => {});
    stage.until(
      "the clusters merge through a seed",
      () => sim.agrees && moved.listSize === 11,
      2_000,
    );
    stage.pass(5_000);
    stage.atMost("links refused during the merge", met() - before, 0);
    const ids = new Set(sim.running.map(({ native }) => native?.clusterIds[0]));
    stage.check(
      "all peers keep the smaller cluster id",
      ids.size === 1 && ids.has(Math.min(one ?? 0, other ?? 0)),
    );
    sim.restart(late, { seeds: [] });
    stage.until(
      "the member that missed the merge rejoins",
      () => sim.agrees && late.listSize === 12,
      10_000,
    );
  },
);

scenario(
  "32 peers that join through one seed send at most 14 kB each, on average, in the first minute",
  { peers: 32, start: "seeded" },
  (stage) => {
    stage.pass(60_000);
    const bytes = stage.sim.peers.reduce((sum, { counters }) => sum + counters.bytesSent, 0);
    stage.atMost("bytes sent per peer in a minute", bytes / 32, 14_000);
  },
);
