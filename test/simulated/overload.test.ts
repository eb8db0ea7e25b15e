// Measures the cost of idling, mass changes and overload, in virtual time.

import { expect, test } from "vitest";
import { findingsOf } from "../../src/agent/admin/doctor/findings.js";
import { Simulator } from "../../src/simulator/index.js";
import { machineOf } from "../../src/verification/faults/crowded-machines.js";

const sum = (sim: Simulator, counter: "dials" | "messagesSent"): number =>
  sim.peers.reduce((total, { counters }) => total + counters[counter], 0);

function settled(peers: number, options = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged", ...options });
  sim.runFor(20_000);
  return sim;
}

test.each(["its opener", "the other end"])(
  "an idle link stays open as long as %s wants to keep it",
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
 * Makes the first `count` members each write a registry entry and wait for its confirmation. Returns the frames sent
 * and the time taken.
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

test("concurrent registry confirmations of many members are batched into shared frames, and a single confirmation is not delayed", () => {
  // In a smaller cluster, the owner of each entry would ask all members directly.
  const sim = settled(34);
  const [many, single] = [confirmAt(sim, 24), confirmAt(sim, 1)];
  expect(many.frames).toBeLessThan(8 * single.frames);
  expect(single.tookMs).toBeLessThan(20);
});

const seesCongestion = ({ peer }): boolean => /congestion/.test(`${peer.health().warnings}`);

test("an overloaded cluster stops dialling within a minute of a stall, and health reports congestion only until then", () => {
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

test("a paused member causes fewer than 40 dials in 50 s in a cluster of 30", () => {
  const sim = settled(30);
  sim.pause(sim.peer(29));
  const before = sum(sim, "dials");
  sim.runFor(50_000);
  // Besides the watchers' dials of the paused member, some dials request indirect probes or repair the overlay.
  expect(sum(sim, "dials") - before).toBeLessThan(40);
});

test("members on a very slow machine rejoin within a minute of a pause, and stay listed", () => {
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

test("the doctor reports a peer's congestion with a remedy", () => {
  const { peer, address } = congested().peers.find(seesCongestion);
  // Build the report by hand, because a complete self-report needs real ports.
  const { warnings } = peer.runtime.engine;
  const report = { warnings, askedAt: 0, answeredAt: 0, unreachable: [], queues: {} };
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
  "congestion from an earlier pause does not delay the detection of a %s beyond %i ms",
  (fault, withinMs) => {
    const sim = congested();
    sim.expectAgreement({ withinMs: 2_000 });
    sim.runFor(1_000);
    sim[fault](sim.peer(1));
    sim.expectAgreement({ withinMs });
  },
);

test("members with high latency do not prolong the congestion after a pause, and a later split still heals", () => {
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

test("seven of 21 hosts that vanish together are removed within 5.5 s", () => {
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

test("a minority that receives no packets from the majority gets no majority member removed from the majority's lists", () => {
  const sim = settled(24);
  const deaf = sim.peers.slice(5, 13);
  const healthy = sim.peers.filter((peer) => !deaf.includes(peer));
  const removed = removedBy(sim, healthy);
  sim.cut(healthy, deaf);
  sim.runFor(10_000);
  expect(removed).toEqual(new Set(deaf.map(({ address }) => address)));
});

test("a minority that intermittently receives no packets from the majority gets no majority member removed from the majority's lists", () => {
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

test("slow members do not delay the removal of another, vanished host", () => {
  const sim = settled(16, { network: withDelay(30) });
  const [slow, healthy, lost] = [sim.peers.slice(1, 4), sim.peers.slice(4, 15), sim.peer(15)];
  for (const peer of slow) sim.pause(peer);
  sim.runFor(5_000);
  // Resume them only briefly, so that they send late answers but never a timely one.
  for (const peer of slow) sim.resume(peer);
  sim.runFor(40);
  for (const peer of slow) sim.pause(peer);
  sim.runFor(3_000);
  sim.killHost(lost);
  const isRemoved = (): boolean => healthy.every(({ native }) => !native.lists(lost.address));
  expect(sim.runUntil(isRemoved, { withinMs: 5_000 })).toBeDefined();
});

test("after a split heals, members with high latency have time to refute the other side's failure reports, even during another member's crash", () => {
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
