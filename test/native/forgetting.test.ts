// A dead member can be removed from all lists early. The removal spreads like any update, no peer
// learns the member again from peers that missed it, and a live member comes back.

import { describe, expect, test } from "vitest";
import { NativeRules } from "../../src/simulator/checkers/native-rules.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forged, LoneNode } from "../support/lone-node.js";
import { isListedByAll, isListedByNone } from "../support/removals.js";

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

describe("a member that is forgotten", () => {
  test.each(["failed", "left"] as const)("after it %s soon disappears from all lists", (how) => {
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
  });

  test("stays forgotten when a peer that missed the removal returns", () => {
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

  test("rejoins when it restarts, and is known since then", () => {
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

  test("rejoins with a higher incarnation if it was alive all along", () => {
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

test("the survivor of two peers can forget the other, although no member can confirm the failure", () => {
  const { sim } = newCluster(2);
  const [survivor, dead] = [sim.peer(0), sim.peer(1)];
  sim.killHost(dead);
  expect(sim.runUntil(() => isListedByNone([survivor], dead), { withinMs: 60_000 })).toBeDefined();
  survivor.peer.forget(dead.address);
  expect(knows(survivor, dead)).toBe(false);
  sim.runFor(30_000);
  expect(knows(survivor, dead)).toBe(false);
});

describe("a single core", () => {
  const [SUBJECT, OTHER] = ["10.0.0.9:7946", "10.0.0.2:7946"];

  test("announces a member that it forgets, and ignores old records of it", () => {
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

  test("does not forget a live member, an unknown address or itself", () => {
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
