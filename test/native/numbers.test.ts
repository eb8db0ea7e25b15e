// Generations, incarnations and versions at the end of their range, from the far future, or lower
// than before: no claim can block a peer's own updates, and no implausible number is accepted.

import { describe, expect, test } from "vitest";
import { MAX_COUNTER } from "../../src/membership/core/table/own-member.js";
import { Simulator } from "../../src/simulator/index.js";
import { runRandom } from "../../src/simulator/random-run.js";
import {
  DAY_MINUTES,
  forged,
  GENERATION,
  GENERATION_MINUTES,
  LoneNode,
} from "../support/lone-node.js";
import { ListWatch } from "../support/removals.js";

const [US, SUBJECT, OTHER] = ["10.0.0.1:7946", "10.0.0.9:7946", "10.0.0.2:7946"];
const HOUR_MS = 3_600_000;

function coreAndForger() {
  const lone = new LoneNode();
  const forger = lone.meets(OTHER);
  forger.tells(forged(OTHER));
  return { lone, forger };
}

describe("a claim about another member", () => {
  test.each([
    ["an incarnation beyond the range", { incarnation: MAX_COUNTER + 1 }, "version-out-of-range"],
    ["a version beyond the range", { version: MAX_COUNTER + 1 }, "version-out-of-range"],
    [
      "a generation from the far future",
      { generation: GENERATION + 48 * HOUR_MS },
      "generation-out-of-range",
    ],
    [
      "a tombstone that would last for ever",
      { status: "left", expiresAt: GENERATION_MINUTES + 400 * DAY_MINUTES },
      "generation-out-of-range",
    ],
  ] as const)("with %s is rejected", (_, what, reason) => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(SUBJECT));
    forger.tells(forged(SUBJECT, what));
    forger.exchanges(forged(SUBJECT, what));
    expect(lone.record(SUBJECT)).toMatchObject(forged(SUBJECT));
    expect(lone.rejected(reason)).toBe(2);
  });

  test("at the very end of the range is superseded by a new generation", () => {
    const { lone, forger } = coreAndForger();
    const end = { incarnation: MAX_COUNTER, version: MAX_COUNTER, status: "failed" } as const;
    forger.tells(forged(SUBJECT, end));
    expect(lone.core.lists(SUBJECT)).toBe(false);
    forger.tells(forged(SUBJECT, { generation: GENERATION + 1, name: "itself" }));
    expect(lone.record(SUBJECT)).toMatchObject({ status: "live", name: "itself", version: 1 });
  });
});

describe("the reason why a member is not listed", () => {
  test("is recorded once if its clock is ahead", () => {
    const lone = new LoneNode();
    const ahead = lone.meets(OTHER);
    const itself = forged(OTHER, { generation: GENERATION + 48 * HOUR_MS });
    ahead.tells(itself);
    ahead.tells(itself);
    const steps = lone.core.explain(OTHER).filter(({ type }) => type === "rejected");
    expect(steps).toMatchObject([{ by: OTHER, reason: expect.stringMatching(/set the clock/) }]);
  });

  test("is recorded if the table is full", () => {
    const lone = new LoneNode({ limits: { maxMembers: 1 } });
    lone.meets(OTHER).tells(forged(OTHER));
    const reason = expect.stringContaining("limits.maxMembers, 1");
    expect(lone.core.explain(OTHER)).toMatchObject([{ type: "rejected", reason }]);
  });

  test("is not recorded for members that others invent", () => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(SUBJECT, { generation: GENERATION + 48 * HOUR_MS }));
    expect(lone.core.explain(SUBJECT)).toEqual([]);
  });
});

describe("a claim about ourselves", () => {
  test.each([
    ["a declaration at the highest incarnation", { incarnation: MAX_COUNTER, status: "failed" }],
    ["a goodbye at the highest incarnation", { incarnation: MAX_COUNTER, status: "left" }],
    ["info of the highest version", { version: MAX_COUNTER }],
  ] as const)("with %s makes us start a new generation with our own info", (_, what) => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(US, what));
    lone.advance(5_000);
    expect(lone.core.own).toMatchObject({
      generation: GENERATION + 1,
      incarnation: 0,
      status: "live",
      name: "me",
    });
    expect(forger.heardOf(US)).toMatchObject({ generation: GENERATION + 1, status: "live" });
  });

  test("with a generation slightly ahead makes us take that generation plus one", () => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(US, { generation: GENERATION + HOUR_MS }));
    expect(lone.core.own).toMatchObject({ generation: GENERATION + HOUR_MS + 1, name: "me" });
  });

  test.each([
    ["at the limit is exceeded, with a warning", 24, 1],
    ["beyond the limit is ignored, with a warning", 47, 1],
    ["minutes ahead is exceeded without a warning", 0.5, 0],
  ])("with a generation %s", (_, hours, warnings) => {
    const { lone, forger } = coreAndForger();
    for (let count = 0; count < 3; count += 1) {
      forger.tells(forged(US, { generation: GENERATION + hours * HOUR_MS }));
    }
    const isFollowed = hours <= 24;
    expect(lone.core.own.generation).toBe(GENERATION + (isFollowed ? hours * HOUR_MS + 1 : 0));
    const told = lone.events.filter((event) => event.type === "peer-warned");
    expect(told.map(({ warning }) => warning)).toEqual(
      Array.from({ length: warnings }, () => "generation-ahead"),
    );
    expect(lone.core.warnings(lone.now)).toHaveLength(warnings);
  });

  test("near the end of the range makes our next write start a new generation", () => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(US, { version: MAX_COUNTER - 1 }));
    expect(lone.core.own.version).toBe(MAX_COUNTER);
    lone.core.updateInfo({ name: "still me" }, lone.now);
    lone.advance(10);
    expect(lone.core.own).toMatchObject({ generation: GENERATION + 1, name: "still me" });
    expect(forger.heardOf(US)).toMatchObject({ generation: GENERATION + 1, name: "still me" });
  });
});

test("two peers with clocks wrong in opposite directions agree once the fast clock is corrected", () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  for (const [index, hours] of [
    [1, 21.5],
    [0, -11.2],
  ] as const) {
    sim.crash(sim.peer(index));
    sim.jumpClock(sim.peer(index), hours * HOUR_MS);
    sim.restart(sim.peer(index));
    sim.runFor(2_000);
  }
  sim.jumpClock(sim.peer(1), -21.5 * HOUR_MS);
  sim.expectAgreement({ withinMs: 10_000 });
});

describe("a clock that was set back before a restart", () => {
  const DAY_MS = 24 * HOUR_MS;

  function restartSetBackBy(byMs: number): void {
    const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
    sim.runFor(5_000);
    const peer = sim.peer(3);
    const generation = peer.native?.own.generation ?? expect.fail("no generation");
    sim.crash(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    sim.jumpClock(peer, -byMs);
    sim.restart(peer, "again");
    sim.expectAgreement({ withinMs: 5_000 });
    expect(peer.native?.own.generation).toBe(generation + 1);
    for (const { peer: other } of sim.peers) {
      expect(other.members().get(peer.address)?.info.name).toBe("again");
    }
  }

  test.each([
    ["a minute", 60_000],
    ["an hour", HOUR_MS],
    ["almost a day", 23 * HOUR_MS],
    ["three days", 3 * DAY_MS],
    ["years", 1_000 * DAY_MS],
  ])("by %s: the peer takes its previous generation plus one", (_, byMs) => {
    restartSetBackBy(byMs);
  });

  test.each([
    ["an hour", HOUR_MS],
    ["three days", 3 * DAY_MS],
    ["years", 1_000 * DAY_MS],
  ])("by %s: a peer with a data directory continues from its saved generation", (_, byMs) => {
    const options = { dataDir: "/data" };
    const sim = new Simulator({ seed: 1, peers: 12, start: "converged", options });
    sim.runFor(5_000);
    const peer = sim.peer(3);
    const generation = peer.native?.own.generation ?? expect.fail("no generation");
    sim.crash(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    sim.jumpClock(peer, -byMs);
    sim.restart(peer, "again");
    sim.expectAgreement({ withinMs: 5_000 });
    expect(peer.native?.own.generation).toBeGreaterThan(generation);
    for (const { peer: other } of sim.peers) {
      expect(other.members().get(peer.address)?.info.name).toBe("again");
    }
  });

  test.each([
    ["two days behind", -2 * DAY_MS],
    ["weeks behind", -20 * DAY_MS],
    ["two days ahead", 2 * DAY_MS],
  ])("a first peer, which has no seeds, is corrected by its data directory: %s", (_, byMs) => {
    const sim = new Simulator({
      seed: 1,
      peers: 3,
      start: "stopped",
      seedsOf: (index) => (index === 0 ? [] : [0]),
      options: { dataDir: "/data" },
    });
    for (const peer of sim.peers) sim.restart(peer);
    sim.expectAgreement({ withinMs: 10_000 });
    const first = sim.peer(0);
    sim.crash(first);
    sim.jumpClock(first, byMs);
    sim.runFor(20_000);
    sim.restart(first);
    sim.expectAgreement({ withinMs: 5_000 });
    expect(first.peer.health().isJoined).toBe(true);
  });

  test("removes no other member from a list", () => {
    const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
    sim.runFor(5_000);
    const peer = sim.peer(3);
    const lists = new ListWatch(sim);
    sim.jumpClock(peer, -HOUR_MS);
    sim.restart(peer, "again");
    sim.runFor(30_000);
    expect(lists.removed).toEqual([]);
    expect(sim.agrees).toBe(true);
  });
});

test("peers that adopted a first clock two days ahead agree again after it is corrected", () => {
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped" });
  const twoDaysMs = 48 * 3_600_000;
  const [first, second] = [sim.peer(0), sim.peer(1)];
  sim.jumpClock(first, twoDaysMs);
  sim.restart(first);
  sim.runFor(1_000);
  for (const peer of [second, sim.peer(2)]) sim.restart(peer);
  sim.runFor(1_000);
  sim.jumpClock(first, -twoDaysMs);
  sim.runFor(1_000);
  sim.leave(second);
  sim.runFor(2_000);
  sim.restart(second);
  sim.expectAgreement({ withinMs: 20_000 });
});

test("a peer whose clock was years ahead drops its tombstones of that time, which others reject", async () => {
  const run = { seed: 8_004_605, peers: 6, faults: [2, 6, 7, 9, 10], faultsForMs: 20_000 };
  expect((await runRandom(run)).violations).toEqual([]);
});
