// Neither old nor second-hand records revive a dead member, and a tombstone that only some peers
// have forgotten does no harm.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { DAY_MINUTES, forged, GENERATION_MINUTES, LoneNode } from "../support/lone-node.js";
import { isListedByNone, ListWatch } from "../support/removals.js";

const [US, SUBJECT, OTHER] = ["10.0.0.1:7946", "10.0.0.9:7946", "10.0.0.2:7946"];
const EXPIRED = GENERATION_MINUTES - DAY_MINUTES;

describe("an anti-entropy round", () => {
  test("does not revive a member that is held as dead", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER), forged(SUBJECT));
    expect(lone.core.lists(SUBJECT)).toBe(true);
    other.tells(forged(SUBJECT, { status: "failed" }));
    expect(lone.core.lists(SUBJECT)).toBe(false);

    other.exchanges(forged(SUBJECT));
    other.exchanges(forged(SUBJECT, { version: 77 }));
    expect(lone.core.lists(SUBJECT)).toBe(false);
    expect(lone.record(SUBJECT)?.status).toBe("failed");
  });

  test("delivers the declaration to peers that slept through it, and revives the member on no list", () => {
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

describe("failure reports that do not change the list", () => {
  test("still count: after Dead@10, Alive@2 does not revive the member", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER), forged(SUBJECT, { incarnation: 1 }));
    other.tells(forged(SUBJECT, { incarnation: 1, status: "failed" }));
    // The member is already dead, so the list does not change.
    other.tells(forged(SUBJECT, { incarnation: 10, status: "failed" }));
    other.tells(forged(SUBJECT, { incarnation: 2 }));
    expect(lone.core.lists(SUBJECT)).toBe(false);

    // The member has never answered this peer, so it must confirm its return itself.
    other.tells(forged(SUBJECT, { incarnation: 11 }));
    expect(lone.core.lists(SUBJECT)).toBe(false);
    lone.advance(10);
    expect(lone.opened).toContain(SUBJECT);
    lone.meets(SUBJECT).tells(forged(SUBJECT, { incarnation: 11 }));
    expect(lone.core.lists(SUBJECT)).toBe(true);
  });

  test("are passed on to other members", () => {
    const lone = new LoneNode();
    const [other, third] = [lone.meets(OTHER), lone.meets("10.0.0.3:7946")];
    other.tells(forged(OTHER), forged("10.0.0.3:7946"));
    other.tells(forged(SUBJECT, { incarnation: 1, status: "failed" }));
    other.tells(forged(SUBJECT, { incarnation: 10, status: "failed" }));
    lone.advance(10);
    expect(third.heardOf(SUBJECT)).toMatchObject({ incarnation: 10, status: "failed" });
  });

  test("are refuted by their subject, however high their incarnation", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER));
    const { generation } = lone.core.own;
    for (const incarnation of [3, 10]) {
      other.tells(forged(US, { generation, incarnation, status: "failed" }));
    }
    lone.advance(20_000);
    expect(lone.core.own).toMatchObject({ generation, incarnation: 11, status: "live" });
    expect(other.heardOf(US)).toMatchObject({ incarnation: 11, status: "live" });
  });
});

describe("a tombstone", () => {
  test("that has expired is not learnt again from peers that still hold it", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.exchanges(forged(SUBJECT, { status: "failed", expiresAt: EXPIRED }));
    other.exchanges(forged(SUBJECT, { status: "left", expiresAt: EXPIRED }));
    expect(lone.core.remembers(SUBJECT)).toBe(false);
    other.exchanges(forged(SUBJECT, { status: "failed" }));
    expect(lone.core.remembers(SUBJECT)).toBe(true);
  });

  test("is forgotten by all peers together despite clock skew, and returns to no list", () => {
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

describe("second-hand records of a dead peer", () => {
  test("let a newcomer list it only until the declaration arrives", () => {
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

  test.each(["cut off", "paused"] as const)(
    "do not revive it when they come from a peer that was %s until it was forgotten",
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
