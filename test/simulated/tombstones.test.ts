// Checks that stale or relayed records do not revive a dead member, even after it is forgotten.

import { describe, expect, test } from "vitest";
import { NativeRules } from "../../src/simulator/checkers/native-rules.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forged, LoneNode } from "../support/lone-node.js";
import { testEach } from "../support/test-sets.js";
import { cluster, expectFullMemberLists } from "./support/cluster.js";
import { isListedByAll, isListedByNone, ListWatch } from "./support/removals.js";

const [SUBJECT, OTHER] = ["10.0.0.9:7946", "10.0.0.2:7946"];

test("detail() still returns the metadata of a member that has failed", () => {
  const sim = cluster(1, 3);
  sim.peer(2).peer.update({ metadata: { role: "api", "gossip.own": "x" } });
  sim.runFor(2_000);
  sim.crash(sim.peer(2));
  expectFullMemberLists(sim, 5_000);
  expect(sim.peer(0).peer.detail(sim.peer(2).address)).toMatchObject({
    status: "failed",
    info: { metadata: { role: "api", "gossip.own": "x" } },
  });
});

describe("anti-entropy", () => {
  test("peers that were paused while a member was declared failed remove that member after they resume, and no peer lists it again", {
    tags: "slow",
  }, () => {
    const sim = new Simulator({ seed: 1, peers: 20, start: "converged" });
    sim.runFor(5_000);
    const dead = sim.peer(10);
    const [sleepers, awake] = [sim.peers.slice(0, 5), sim.peers.slice(5).filter((p) => p !== dead)];
    for (const sleeper of sleepers) sim.pause(sleeper);
    sim.killHost(dead);
    expect(sim.runUntil(() => isListedByNone(awake, dead), { withinMs: 20_000 })).toBeDefined();

    const lists = new ListWatch(sim);
    for (const sleeper of sleepers) sim.resume(sleeper);
    sim.runFor(10_000);
    expect(isListedByNone(sim.running, dead)).toBe(true);
    expect(lists.relistedBy(dead)).toEqual([]);
    expect(sim.agrees).toBe(true);
  });
});

describe("a tombstone", () => {
  test("a tombstone expires at all peers within the same minute despite clock skew, and its member is not listed again", {
    tags: "slow",
  }, () => {
    const minuteMs = 60_000;
    const sim = new Simulator({
      seed: 1,
      peers: 6,
      start: "stopped",
      options: { deadRetentionMs: 10 * minuteMs },
    });
    sim.jumpClock(sim.peer(1), 5 * minuteMs);
    sim.jumpClock(sim.peer(2), -5 * minuteMs);
    for (const peer of sim.peers) sim.restart(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    const dead = sim.peer(5);
    sim.killHost(dead);
    sim.expectAgreement({ withinMs: 20_000 });

    const lists = new ListWatch(sim);
    const holders = (): number => sim.running.filter((p) => p.remembers(dead.address)).length;
    const counts = new Set<number>();
    for (let minute = 0; minute < 30; minute += 1) {
      sim.runFor(minuteMs);
      counts.add(holders());
    }
    expect([...counts]).toEqual([5, 0]);
    expect(holders()).toBe(0);
    expect(sim.agrees).toBe(true);
    expect([lists.additions, lists.removals]).toEqual([[], []]);
  });
});

describe("stale records of a dead peer that other members relay", () => {
  test("a new peer that lists a dead member because of a stale record later removes that member for good", () => {
    const sim = new Simulator({ seed: 1, peers: 8, start: "stopped" });
    const [late, dead] = [sim.peer(7), sim.peer(5)];
    for (const peer of sim.peers.slice(0, 7)) sim.restart(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    sim.killHost(dead);
    sim.restart(late);
    sim.runFor(500);
    expect(late.peer.members().has(dead.address)).toBe(true);

    const lists = new ListWatch(sim);
    sim.runFor(20_000);
    expect(isListedByNone(sim.running, dead)).toBe(true);
    sim.runFor(120_000);
    expect(lists.relistedBy(dead)).toEqual([]);
    expect(sim.agrees).toBe(true);
  });

  testEach({ quick: ["paused"], slow: ["cut off"] })(
    "a dead member is not listed again when stale records arrive from a peer that was %s for longer than the tombstone's lifetime",
    (how) => {
      const options = { deadRetentionMs: 60_000 };
      const sim = new Simulator({ seed: 1, peers: 10, start: "converged", options });
      sim.runFor(5_000);
      const [lone, dead] = [sim.peer(0), sim.peer(5)];
      const others = sim.peers.filter((peer) => peer !== lone && peer !== dead);
      if (how === "paused") sim.pause(lone);
      else sim.partition([lone], others);
      sim.killHost(dead);
      sim.runFor(30 * 60_000);
      expect(others.filter((peer) => peer.remembers(dead.address))).toEqual([]);

      const lists = new ListWatch(sim);
      if (how === "paused") sim.resume(lone);
      else sim.heal();
      sim.runFor(30_000);
      expect(lists.relistedBy(dead)).toEqual([]);
    },
  );
});

function newCluster(peers: number): { sim: Simulator; checker: NativeRules } {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  const checker = new NativeRules(sim);
  sim.observe(checker);
  sim.runFor(3_000);
  return { sim, checker };
}

function knows(peer: SimPeer, { address }: SimPeer): boolean {
  return peer.peer.detail(address) !== undefined;
}

describe("a member that is removed with forget()", () => {
  test.each(["failed", "left"] as const)(
    "a member that %s and is then removed with forget() disappears from detail() at all peers within a second",
    (how) => {
      const { sim, checker } = newCluster(20);
      const dead = sim.peer(7);
      if (how === "failed") sim.killHost(dead);
      else sim.leave(dead);
      sim.expectAgreement({ withinMs: 20_000 });
      sim.runUntil(() => isListedByNone(sim.running, dead), { withinMs: 20_000 });
      expect(sim.running.every((peer) => knows(peer, dead))).toBe(true);
      expect(sim.peer(3).peer.detail(dead.address)?.status).toBe(how);

      sim.peer(3).peer.forget(dead.address);
      expect(knows(sim.peer(3), dead)).toBe(false);
      const tookMs = sim.runUntil(() => !sim.running.some((peer) => knows(peer, dead)), {
        withinMs: 1_000,
      });
      expect(tookMs).toBeDefined();
      expect(sim.peer(3).peer.details()).toHaveLength(19);
      sim.runFor(60_000);
      expect(sim.running.filter((peer) => knows(peer, dead))).toEqual([]);
      expect(sim.agrees).toBe(true);
      expect(checker.violations).toEqual([]);
    },
  );

  test("a member removed with forget() stays forgotten when a peer that missed the removal returns", () => {
    const { sim, checker } = newCluster(12);
    const [dead, asleep] = [sim.peer(4), sim.peer(9)];
    sim.killHost(dead);
    sim.runUntil(() => isListedByNone(sim.running, dead), { withinMs: 20_000 });
    sim.pause(asleep);
    sim.peer(0).peer.forget(dead.address);
    sim.runFor(30_000);
    sim.resume(asleep);
    sim.runFor(10_000);
    sim.expectAgreement({ withinMs: 20_000 });
    expect(sim.running.filter((peer) => knows(peer, dead))).toEqual([]);
    expect(checker.violations).toEqual([]);
  });

  test("a member removed with forget() rejoins when it restarts, with a later knownSinceMs", () => {
    const { sim, checker } = newCluster(8);
    const dead = sim.peer(5);
    const knownSinceMs = sim.peer(0).peer.detail(dead.address)?.knownSinceMs ?? Number.NaN;
    sim.killHost(dead);
    sim.runUntil(() => isListedByNone(sim.running, dead), { withinMs: 20_000 });
    sim.peer(0).peer.forget(dead.address);
    sim.runFor(1_000);
    sim.restart(dead);
    sim.expectAgreement({ withinMs: 20_000 });
    expect(isListedByAll(sim.running, dead)).toBe(true);
    expect(sim.peer(0).peer.detail(dead.address)?.knownSinceMs).toBeGreaterThan(knownSinceMs);
    expect(checker.violations).toEqual([]);
  });

  test("a member that was only partitioned when it was removed with forget() rejoins with a higher incarnation", () => {
    const { sim, checker } = newCluster(10);
    const cutOff = sim.peer(6);
    const others = sim.peers.filter((peer) => peer !== cutOff);
    sim.partition([cutOff], others);
    expect(sim.runUntil(() => isListedByNone(others, cutOff), { withinMs: 60_000 })).toBeDefined();
    sim.peer(0).peer.forget(cutOff.address);
    sim.runFor(5_000);
    expect(others.some((peer) => knows(peer, cutOff))).toBe(false);
    sim.heal();
    sim.expectAgreement({ withinMs: 60_000 });
    expect(isListedByAll(sim.running, cutOff)).toBe(true);
    expect(sim.peer(0).peer.detail(cutOff.address)).toMatchObject({
      status: "live",
      incarnation: 1,
    });
    expect(checker.violations).toEqual([]);
  });
});

test("the survivor of a two-peer cluster can forget() the dead peer, although no other member can confirm the failure", () => {
  const { sim } = newCluster(2);
  const [survivor, dead] = [sim.peer(0), sim.peer(1)];
  sim.killHost(dead);
  expect(sim.runUntil(() => isListedByNone([survivor], dead), { withinMs: 60_000 })).toBeDefined();
  survivor.peer.forget(dead.address);
  expect(knows(survivor, dead)).toBe(false);
  sim.runFor(30_000);
  expect(knows(survivor, dead)).toBe(false);
});

describe("a single membership core", () => {
  test("after forget(), a peer announces that the member is forgotten, ignores that member's old records, and accepts a record with a higher incarnation", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER), forged(SUBJECT, { status: "failed" }));
    lone.core.forget(SUBJECT, lone.now);
    lone.advance(10);
    expect(other.heardOf(SUBJECT)).toMatchObject({ status: "forgotten" });
    expect(lone.core.remembers(SUBJECT)).toBe(false);

    other.tells(forged(SUBJECT, { status: "failed" }), forged(SUBJECT));
    expect(lone.core.remembers(SUBJECT)).toBe(false);
    other.tells(forged(SUBJECT, { incarnation: 1 }));
    expect(lone.core.lists(SUBJECT)).toBe(true);
  });

  test("forget() changes nothing for a live member, an unknown address or the peer's own address", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER), forged(SUBJECT));
    const before = lone.core.fingerprint;
    for (const address of [SUBJECT, "10.0.0.77:7946", lone.core.address]) {
      lone.core.forget(address, lone.now);
    }
    expect(lone.core.fingerprint).toEqual(before);
  });
});
