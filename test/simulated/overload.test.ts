// Tests the network cost of an idle cluster, of many simultaneous changes and of CPU overload, in virtual time.

import { expect, test } from "vitest";
import { findingsOf } from "../../src/agent/admin/doctor/findings.js";
import { memberWarnings } from "../../src/peer/member-warnings.js";
import { Simulator } from "../../src/simulator/index.js";
import { machineOf } from "../verification/faults/crowded-machines.js";

const sum = (sim: Simulator, counter: "dials" | "messagesSent"): number =>
  sim.peers.reduce((total, { counters }) => total + counters[counter], 0);

function settled(peers: number, options = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged", ...options });
  sim.runFor(20_000);
  return sim;
}

test.each(["its opener", "the other end"])(
  "an idle link between two non-neighbours stays open while %s marks the link as needed, and closes afterwards",
  { tags: "slow" },
  (who) => {
    const sim = settled(16);
    const [opener, ...others] = sim.peers;
    const [meshOf, linked] = [({ peer }) => peer.runtime.mesh, opener.peer.links()];
    const other = others.find((each) => linked.every(({ address }) => address !== each.address));
    const [keeper, kept] = who === "its opener" ? [opener, other] : [other, opener];
    const { links } = meshOf(keeper).context;
    opener.native.findDialect(other.address, false, opener.host.monotonicMs());
    sim.runFor(2_000);
    const link = links.to(kept.address);
    meshOf(keeper).run((now) => links.want(kept.address, now, "keeping"));
    sim.runFor(400_000);
    expect(links.to(kept.address).linkId).toBe(link.linkId);
    links.release(kept.address, "keeping");
    expect(sim.runUntil(() => !links.to(kept.address), { withinMs: 900_000 })).toBeDefined();
  },
);

/**
 * Makes each of the first `count` members write a registry entry and request acknowledgements from all members. Runs
 * until every write is acknowledged, and returns the number of frames sent and the time taken.
 */
function confirmAt(sim: Simulator, count: number): { frames: number; tookMs: number } {
  const before = sum(sim, "messagesSent");
  let confirmed = 0;
  for (const { peer } of sim.peers.slice(0, count)) {
    const { mesh, features } = peer.runtime;
    features.registry.set("t", `${sim.nowMs}`, Uint8Array.of(1));
    mesh.run((now) => features.registry.core.confirm(() => confirmed++, now));
  }
  const tookMs = sim.runUntil(() => confirmed === count, { withinMs: 5_000 });
  expect(confirmed).toBe(count);
  sim.runFor(1_000);
  return { frames: sum(sim, "messagesSent") - before, tookMs };
}

test("concurrent registry writes share their acknowledgement frames, and a single write is still acknowledged within 20 ms", {
  tags: "slow",
}, () => {
  // Use 34 members, because in a smaller cluster each writer would request acknowledgements from all members directly.
  const sim = settled(34);
  const [many, single] = [confirmAt(sim, 24), confirmAt(sim, 1)];
  expect(many.frames).toBeLessThan(8 * single.frames);
  expect(single.tookMs).toBeLessThan(20);
});

const seesCongestion = ({ peer }): boolean => /congestion/.test(`${peer.health().warnings}`);

test("an overloaded cluster has almost stopped dialling, and has cleared its congestion warnings, one minute after a machine stalled", {
  tags: "slow",
}, () => {
  const sim = settled(60, { cpuOf: machineOf });
  const fullest = sim.peers.filter(({ index }) => machineOf(index) === 0);
  for (const peer of sim.peers) sim.slow(peer, 25);
  for (const peer of fullest) sim.pause(peer);
  sim.runFor(8_000);
  for (const peer of fullest) sim.resume(peer);
  let wasSeen = false;
  for (let second = 0; second < 60; second += 1) {
    sim.runFor(1_000);
    wasSeen ||= sim.peers.some(seesCongestion);
  }
  const before = sum(sim, "dials");
  sim.runFor(10_000);
  expect(sum(sim, "dials") - before).toBeLessThan(10);
  expect([sim.agrees, wasSeen, sim.peers.some(seesCongestion)]).toEqual([true, true, false]);
});

test("a paused member causes fewer than 40 dials in 50 s in a cluster of 30", {
  tags: "slow",
}, () => {
  const sim = settled(30);
  sim.pause(sim.peer(29));
  const before = sum(sim, "dials");
  sim.runFor(50_000);
  // The limit allows for the dials of the paused member by its watchers, and for further dials that request indirect
  // probes or repair the overlay.
  expect(sum(sim, "dials") - before).toBeLessThan(40);
});

test("members on a very slow machine rejoin within a minute after a 10 s pause, and then stay listed", {
  tags: "slow",
}, () => {
  const sim = settled(30, { cpuOf: (index: number) => Math.min(index, 26) });
  const crowded = sim.peers.slice(26);
  for (const peer of crowded) sim.slow(peer, 200);
  for (const peer of crowded) sim.pause(peer);
  sim.runFor(10_000);
  for (const peer of crowded) sim.resume(peer);
  sim.runFor(60_000);
  const isMissing = (): boolean => sim.peers.some(({ listSize }) => listSize < 30);
  expect(sim.runUntil(isMissing, { withinMs: 20_000 })).toBeUndefined();
});

function congested(): Simulator {
  const sim = settled(8);
  const paused = sim.peers.slice(-3);
  for (const peer of paused) sim.pause(peer);
  sim.runFor(20_000);
  for (const peer of paused) sim.resume(peer);
  expect(sim.runUntil(() => sim.peers.some(seesCongestion), { withinMs: 2_000 })).toBeDefined();
  return sim;
}

test("`gossip doctor` reports a peer's congestion warning, and advises checking the CPU load", () => {
  const { peer, address } = congested().peers.find(seesCongestion);
  // Build the peer's diagnostic report by hand, because collecting a complete report needs real network ports.
  const warningDetails = memberWarnings(peer.runtime.engine, peer.runtime.features);
  const report = { warningDetails, askedAt: 0, answeredAt: 0, unreachable: [], queues: {} };
  const examined = new Map([[address, { type: "reported", report, sentAt: 0, receivedAt: 0 }]]);
  const findings = findingsOf(peer.details(), examined);
  expect(findings.filter(({ check }) => check === "warning")).toMatchObject([
    {
      address,
      severity: "warning",
      problem: expect.stringContaining("sees congestion"),
      remedy: "check the CPU load of their machines and of this one",
    },
  ]);
});

test.each([
  ["crash", 1_000],
  ["killHost", 4_000],
])(
  "a member's failure (%s) is detected within %i ms, even just after a congestion warning",
  (fault, withinMs) => {
    const sim = congested();
    sim.expectAgreement({ withinMs: 2_000 });
    sim.runFor(1_000);
    sim[fault](sim.peer(1));
    sim.expectAgreement({ withinMs });
  },
);

test("congestion warnings clear after high-latency members resume from a pause, and the cluster still merges after a later network split", {
  tags: "slow",
}, () => {
  const zoneOf = (index: number): string => (index % 4 < 2 ? "near" : "far");
  const network = { zoneLatency: { "far near": { oneWayMs: 280, jitterMs: 1 } } };
  const sim = settled(8, { zoneOf, network });
  const far = sim.peers.filter(({ index }) => zoneOf(index) === "far");
  for (const peer of far) sim.pause(peer);
  sim.runFor(5_000);
  for (const peer of far) sim.resume(peer);
  sim.runFor(45_000);
  expect(sim.peers.some(seesCongestion)).toBe(false);
  sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
  sim.runFor(30_000);
  sim.heal();
  sim.expectAgreement({ withinMs: 60_000 });
});

test("when 7 of 21 hosts vanish together, the survivors remove them within 5.5 s", {
  tags: "slow",
}, () => {
  const sim = settled(21);
  for (const peer of sim.peers.slice(-7)) sim.killHost(peer);
  sim.expectAgreement({ withinMs: 5_500 });
});

/** Returns a set that collects the address of each member that one of `observers` declares failed from now on. */
function removedBy(sim: Simulator, observers): Set<string> {
  const removed = new Set<string>();
  sim.observe({
    onMemberEvent(observer, { type, member }) {
      if (type === "member-failed" && observers.includes(observer)) removed.add(member.address);
    },
  });
  return removed;
}

test("members of the majority do not remove each other because of a minority that cannot receive their packets", {
  tags: "slow",
}, () => {
  const sim = settled(24);
  const deaf = sim.peers.slice(5, 13);
  const healthy = sim.peers.filter((peer) => !deaf.includes(peer));
  const removed = removedBy(sim, healthy);
  sim.cut(healthy, deaf);
  sim.runFor(10_000);
  expect(removed).toEqual(new Set(deaf.map(({ address }) => address)));
});

test("members of the majority do not remove each other because of a minority that intermittently cannot receive their packets", {
  tags: "slow",
}, () => {
  const sim = new Simulator({ seed: 3, peers: 24, start: "converged" });
  sim.runFor(5_411);
  const deaf = sim.peers.slice(1, 9);
  const healthy = sim.peers.filter((peer) => !deaf.includes(peer));
  const removed = removedBy(sim, healthy);
  for (let flap = 0; flap < 3; flap += 1) {
    sim.cut(healthy, deaf);
    sim.runFor(3_000);
    sim.heal();
    sim.runFor(1_000);
  }
  expect(healthy.map(({ address }) => address).filter((each) => removed.has(each))).toEqual([]);
});

const withDelay = (oneWayMs: number) => ({ latency: { oneWayMs, jitterMs: oneWayMs / 5 } });

test("a member whose host has vanished is removed within 5 s, even while other members answer probes too late", () => {
  const sim = settled(16, { network: withDelay(30) });
  const [slow, healthy, lost] = [sim.peers.slice(1, 4), sim.peers.slice(4, 15), sim.peer(15)];
  for (const peer of slow) sim.pause(peer);
  sim.runFor(5_000);
  // Resume the slow members only briefly, so that they send late probe answers but never a timely one.
  for (const peer of slow) sim.resume(peer);
  sim.runFor(40);
  for (const peer of slow) sim.pause(peer);
  sim.runFor(3_000);
  sim.killHost(lost);
  const isRemoved = (): boolean => healthy.every(({ native }) => !native.lists(lost.address));
  expect(sim.runUntil(isRemoved, { withinMs: 5_000 })).toBeDefined();
});

test("members of the majority do not remove each other when a split heals and the minority's stale failure reports arrive, even with high latency", {
  tags: "slow",
}, () => {
  const sim = settled(34, { network: withDelay(150) });
  const healthy = sim.peers.slice(4);
  sim.partition(sim.peers.slice(0, 3), sim.peers.slice(3));
  sim.runFor(40_000);
  const removed = removedBy(sim, healthy);
  sim.heal();
  sim.crash(sim.peer(3));
  sim.runFor(10_000);
  expect(healthy.filter(({ address }) => removed.has(address)).length).toBe(0);
});
