// What a member can do that follows the protocol but lies: it causes work, and can remove other members
// briefly and only a few times. See docs/SECURITY.md.

import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import type { RecordStatus } from "../../src/membership/core/table/member-record.js";
import { FULL_MESH_MEMBERS } from "../../src/membership/core/table/rings.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { HostileMember } from "../../src/simulator/world/hostile-member.js";
import { EPOCH_MS } from "../../src/simulator/world/sim-peer.js";
import { DAY_MINUTES, forged, GENERATION, LoneNode } from "../support/lone-node.js";
import { isListedByAll, isListedByNone, ListWatch } from "../support/removals.js";

/** Generations and expiries count from here. */
const YEAR_2024_MS = Date.UTC(2024, 0, 1);
const DAY_MS = 86_400_000;
/** More than a full mesh, so that updates are relayed. */
const PEERS = 16;
const REPORT_EVERY_MS = 200;
const LOOK_EVERY_MS = 100;
const WATCHED_MS = 20_000;
/** Long enough for a false reporter to lose the peers' trust. */
const WARM_UP_MS = 10_000;

interface Scene {
  readonly sim: Simulator;
  readonly liar: HostileMember;
  readonly victim: SimPeer;
  readonly honest: readonly SimPeer[];
}

function scene(peers = PEERS): Scene {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  const liar = new HostileMember(sim, sim.peer(2));
  const victim = sim.peer(5);
  const honest = sim.peers.filter((peer) => peer !== liar.peer);
  sim.runFor(5_000);
  return { sim, liar, victim, honest };
}

function minutesOf(sim: Simulator): number {
  return Math.floor((EPOCH_MS - YEAR_2024_MS + sim.nowMs) / 60_000);
}

/** Reports a live member as dead, as if most of its watchers had confirmed it. */
function reportFailure({ sim, liar }: Scene, victim: SimPeer, status: RecordStatus): void {
  const expiresAt = minutesOf(sim) + DAY_MINUTES;
  liar.tells({ ...liar.record(victim), status, expiresAt });
}

function nameOf(at: SimPeer, of: SimPeer): string | undefined {
  return at.peer.members().get(of.address)?.info.name;
}

describe.each(["failed", "left", "forgotten"] as const)(
  "a member that reports live members as %s",
  (status) => {
    test("removes a victim only until it refutes, and soon not at all", () => {
      const it = scene();
      const { sim, liar, victim, honest } = it;
      const watch = new ListWatch(sim);
      liar.every(REPORT_EVERY_MS, () => reportFailure(it, victim, status));
      sim.runFor(WARM_UP_MS);
      expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
      // Each peer believes a limited number of false reports from each reporter.
      const reporters = 2 * FULL_MESH_MEMBERS;
      const most = honest.length * reporters * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length).toBeLessThanOrEqual(most);
      // By then most reporters are distrusted.
      const struck = watch.removals.length;
      expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
      const rest = honest.length * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length - struck).toBeLessThanOrEqual(rest);
      expect(victim.peer.stats().nativeRefutations).toBeGreaterThan(100);
      expect(isListedByAll(honest, victim)).toBe(true);
      const relisted = watch.additions.map(({ of }) => of);
      expect(relisted).toEqual(watch.removals.map(({ of }) => of));
    });

    test("removes no member in a full mesh", () => {
      const it = scene(8);
      const watch = new ListWatch(it.sim);
      it.liar.every(REPORT_EVERY_MS, () => reportFailure(it, it.victim, status));
      it.sim.runFor(20_000);
      expect(it.liar.sent).toBeGreaterThan(100);
      expect(watch.removals).toEqual([]);
    });

    test("removes no member for longer by reporting all of them at once", () => {
      const it = scene();
      const { sim, liar, honest } = it;
      liar.every(1_000, () => {
        for (const victim of honest) reportFailure(it, victim, status);
      });
      sim.runFor(WARM_UP_MS);
      const watch = new ListWatch(sim);
      expect(absence(it, WATCHED_MS, honest)).toBeLessThan(0.001);
      // Each reporter is believed a limited number of times, and honest members pass on what they believe.
      const most = honest.length * FULL_MESH_MEMBERS * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length).toBeLessThanOrEqual(most);
      for (const peer of honest) expect(isListedByAll(honest, peer)).toBe(true);
    });
  },
);

test("repeated false reports do not keep out a member that really failed once before", () => {
  const it = scene();
  const { sim, liar, victim, honest } = it;
  sim.pause(victim);
  expect(
    sim.runUntil(
      () =>
        isListedByNone(
          honest.filter((peer) => peer !== victim),
          victim,
        ),
      { withinMs: 30_000 },
    ),
  ).toBeDefined();
  sim.resume(victim);
  expect(sim.runUntil(() => isListedByAll(honest, victim), { withinMs: 30_000 })).toBeDefined();
  liar.every(REPORT_EVERY_MS, () => reportFailure(it, victim, "failed"));
  expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
});

/** The share of the time for which an honest peer did not list the victims. */
function absence(
  { sim, victim, honest }: Scene,
  durationMs: number,
  victims: readonly SimPeer[] = [victim],
): number {
  const pairs = victims.flatMap((of) => honest.filter((by) => by !== of).map((by) => ({ by, of })));
  let missed = 0;
  for (let ms = 0; ms < durationMs; ms += LOOK_EVERY_MS) {
    sim.runFor(LOOK_EVERY_MS);
    missed += pairs.filter(({ by, of }) => !by.peer.members().has(of.address)).length;
  }
  return missed / (pairs.length * (durationMs / LOOK_EVERY_MS));
}

describe("a forged record of another member", () => {
  test.each([
    ["version", { version: 1 }],
    ["incarnation", { incarnation: 1, version: 1 }],
    ["generation", { generation: 60_000, version: 1 }],
  ] as const)("with a higher %s lasts only until its owner hears of it", (_, more) => {
    const { sim, liar, victim, honest } = scene();
    const say = (): void => {
      const record = liar.record(victim);
      liar.tells({
        ...record,
        generation: record.generation + ("generation" in more ? more.generation : 0),
        incarnation: record.incarnation + ("incarnation" in more ? more.incarnation : 0),
        version: record.version + more.version,
        name: "forged",
      });
    };
    say();
    expect(
      sim.runUntil(() => honest.some((peer) => nameOf(peer, victim) === "forged"), {
        withinMs: 2_000,
      }),
    ).toBeDefined();
    expect(
      sim.runUntil(() => honest.every((peer) => nameOf(peer, victim) === victim.name), {
        withinMs: 2_000,
      }),
    ).toBeDefined();
    // Repeating the lie has the same result.
    for (let count = 0; count < 50; count += 1) {
      say();
      sim.runFor(100);
    }
    sim.runFor(1_000);
    expect(honest.map((peer) => nameOf(peer, victim))).toEqual(honest.map(() => victim.name));
    sim.expectAgreement({ withinMs: 10_000 });
  });

  test("with the highest acceptable generation does not push its owner beyond what others accept", () => {
    const sim = new Simulator({ seed: 1, peers: PEERS, start: "converged" });
    const liar = new HostileMember(sim, sim.peer(2));
    const [victim, fast] = [sim.peer(5), sim.peer(7)];
    const AHEAD_MS = 3_600_000;
    sim.jumpClock(fast, AHEAD_MS);
    sim.restart(fast);
    sim.runFor(10_000);
    const generation = EPOCH_MS - YEAR_2024_MS + sim.nowMs + DAY_MS + AHEAD_MS - 60_000;
    liar.says({
      type: "rumors",
      records: [
        { ...liar.record(victim), generation, name: "forged", sinceVersion: 0, deletedKeys: [] },
      ],
      first: true,
      unconfirmed: false,
    });
    sim.runFor(5_000);
    // Only the peer whose clock is ahead accepts that record.
    const others = sim.peers.filter((peer) => peer !== fast && peer !== liar.peer);
    expect(others.map((peer) => nameOf(peer, victim))).toEqual(others.map(() => victim.name));
    expect(victim.native?.own.generation).toBeLessThan(generation);
    expect(isListedByAll(sim.peers, victim)).toBe(true);
  });

  test("from the future does not accumulate over restarts with a data directory", () => {
    const options = { dataDir: "disk" };
    const sim = new Simulator({ seed: 1, peers: PEERS, start: "converged", options });
    const liar = new HostileMember(sim, sim.peer(2));
    const victim = sim.peer(5);
    const generationOf = (): number => victim.native?.own.generation ?? expect.fail("it is down");
    sim.runFor(2_000);
    for (let boot = 1; boot <= 3; boot += 1) {
      const generation = victim.wallMs + DAY_MS - 60_000;
      liar.tells({ ...liar.record(victim), generation, name: "forged" });
      sim.runFor(2_000);
      expect(generationOf()).toBeGreaterThan(generation);
      sim.crash(victim);
      sim.runFor(2_000);
      sim.restart(victim);
      const goesByMs = victim.native?.wallMs(victim.host.monotonicMs());
      expect(goesByMs).toBeCloseTo(victim.wallMs, -2);
      sim.expectAgreement({ withinMs: 10_000 });
      expect(generationOf()).toBeLessThan(victim.wallMs + DAY_MS);
    }
    const honest = sim.peers.filter((peer) => peer !== liar.peer);
    expect(isListedByAll(honest, victim)).toBe(true);
  });

  test("that replays an old version changes nothing, however often it is sent", () => {
    const { sim, liar, victim, honest } = scene();
    const old = liar.record(victim);
    victim.peer.updateInfo({ name: "new" });
    sim.runFor(1_000);
    const before = honest.map((peer) => peer.fingerprint);
    for (let count = 0; count < 50; count += 1) {
      liar.tells(old);
      sim.runFor(50);
    }
    expect(honest.map((peer) => nameOf(peer, victim))).toEqual(honest.map(() => "new"));
    expect(honest.map((peer) => peer.fingerprint)).toEqual(before);
  });
});

test("a replayed tombstone of a member that has since rejoined is ignored", () => {
  const it = scene();
  const { sim, liar, victim, honest } = it;
  sim.crash(victim);
  const others = honest.filter((peer) => peer !== victim);
  expect(sim.runUntil(() => isListedByNone(others, victim), { withinMs: 30_000 })).toBeDefined();
  sim.runFor(1_000);
  const tombstone = liar.record(victim);
  expect(tombstone.status).toBe("failed");
  sim.restart(victim);
  expect(sim.runUntil(() => isListedByAll(honest, victim), { withinMs: 30_000 })).toBeDefined();
  const watch = new ListWatch(sim);
  for (let count = 0; count < 50; count += 1) {
    liar.tells(tombstone);
    sim.runFor(50);
  }
  expect(watch.removals).toEqual([]);
});

describe("a watcher that lies", () => {
  test.each(["reachable", "silent", "refused"] as const)(
    "by always answering %s neither keeps dead members listed nor removes live ones",
    (result) => {
      const { sim, liar, victim, honest } = scene();
      liar.rewrite = (frame) =>
        frame.type === "indirect-result"
          ? { ...frame, result, late: result === "reachable" ? 0 : 10 }
          : frame;
      const watch = new ListWatch(sim);
      // One peer cannot reach this member, but the other watchers that it asks can.
      const deaf = sim.peer(9);
      sim.cut([sim.peer(11)], [deaf]);
      sim.runFor(20_000);
      expect(watch.removed).toEqual([]);
      sim.heal();
      sim.killHost(victim);
      const others = honest.filter((peer) => peer !== victim);
      expect(
        sim.runUntil(() => isListedByNone(others, victim), { withinMs: 60_000 }),
      ).toBeDefined();
      sim.runFor(5_000);
      expect(watch.removed).toEqual([victim.name]);
    },
  );
});

describe("a member that floods a peer with requests", () => {
  const { maxRequestsPerSecond } = DEFAULT_LIMITS;

  test("for indirect probes is rate limited, and the excess is counted", () => {
    const lone = new LoneNode();
    const liar = lone.meets("10.0.0.9:7946");
    liar.tells(forged("10.0.0.9:7946"));
    for (let seq = 1; seq <= maxRequestsPerSecond + 1; seq += 1) {
      liar.sends({
        type: "indirect-probe",
        seq,
        address: lone.core.address,
        generation: GENERATION,
        qualityCheck: 0,
      });
    }
    const answers = liar.received.filter(({ type }) => type === "indirect-result");
    expect(answers).toHaveLength(maxRequestsPerSecond);
    expect(lone.rejected("frame-too-often")).toBe(1);
  });

  test.each([
    ["symbols", { type: "symbols-request", seq: 1, from: 0, count: 512 }],
    ["records", { type: "records-request", seq: 1, hashes: [], all: true }],
  ] as const)("for %s is rate limited", (_, frame) => {
    const lone = new LoneNode();
    const liar = lone.meets("10.0.0.9:7946");
    for (let count = 0; count <= maxRequestsPerSecond; count += 1) liar.sends(frame);
    expect(lone.rejected("frame-too-often")).toBe(1);
    lone.advance(1_000);
    liar.sends(frame);
    expect(lone.rejected("frame-too-often")).toBe(1);
  });
});

test("failure reports beyond maxFailureReports are rejected and counted", () => {
  const limits = { maxFailureReports: 4 };
  const lone = new LoneNode({ limits });
  const liar = lone.meets("10.0.0.9:7946");
  const members = Array.from({ length: 12 }, (_, index) => `10.0.1.${index + 1}:7946`);
  liar.tells(...members.map((address) => forged(address)));
  const reportFailure = (addresses: readonly string[]): void => {
    liar.exchanges(...addresses.map((address) => forged(address, { status: "failed" })));
  };
  reportFailure(members.slice(0, limits.maxFailureReports));
  expect(lone.rejected("too-many-failure-reports")).toBe(0);
  reportFailure(members.slice(0, limits.maxFailureReports + 1));
  expect(lone.rejected("too-many-failure-reports")).toBe(1);
});

test("a reporter is no longer believed at once after maxRefutedReports refuted declarations", () => {
  const limits = { maxRefutedReports: 3 };
  const lone = new LoneNode({ limits });
  const liar = lone.meets("10.0.0.9:7946");
  const honest = lone.meets("10.0.0.8:7946");
  honest.tells(forged(liar.address), forged(honest.address));
  const members = Array.from({ length: 12 }, (_, index) => `10.0.1.${index + 1}:7946`);
  const victim = members[0] ?? "";
  honest.tells(...members.map((address) => forged(address)));
  const isStruck = (incarnation: number): boolean => {
    liar.tells(forged(victim, { status: "failed", incarnation }));
    const struck = !lone.core.lists(victim);
    const back = lone.meets(victim);
    back.tells(forged(victim, { incarnation: incarnation + 1 }));
    back.sends({ type: "goodbye", reason: "no longer needed" });
    return struck;
  };
  const struck = Array.from({ length: limits.maxRefutedReports + 1 }, (_, index) =>
    isStruck(index),
  );
  expect(struck).toEqual([true, true, true, false]);
  expect(lone.rejected("reporter-often-wrong")).toBe(1);
  // Another reporter is still believed.
  honest.tells(forged(members[1] ?? "", { status: "failed" }));
  expect(lone.core.lists(members[1] ?? "")).toBe(false);
});
