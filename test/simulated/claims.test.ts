// Tests forged member records. No forged record may block a peer's own updates, and implausible or excessive records
// are rejected.

import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { MAX_COUNTER } from "../../src/membership/core/table/own-member.js";
import {
  DAY_MINUTES,
  forged,
  GENERATION,
  GENERATION_MINUTES,
  LoneNode,
} from "../support/lone-node.js";
import { HOUR_MS } from "./support/durations.js";

const [US, SUBJECT, OTHER] = ["10.0.0.1:7946", "10.0.0.9:7946", "10.0.0.2:7946"];

function coreAndForger() {
  const lone = new LoneNode();
  const forger = lone.meets(OTHER);
  forger.tells(forged(OTHER));
  return { lone, forger };
}

describe("a forged record about another member", () => {
  test.each([
    ["an incarnation above the maximum", { incarnation: MAX_COUNTER + 1 }, "version-out-of-range"],
    ["a version above the maximum", { version: MAX_COUNTER + 1 }, "version-out-of-range"],
    [
      "a generation (start time) 48 hours in the future",
      { generation: GENERATION + 48 * HOUR_MS },
      "generation-out-of-range",
    ],
    [
      "a tombstone expiry 400 days in the future",
      { status: "left", expiresAt: GENERATION_MINUTES + 400 * DAY_MINUTES },
      "generation-out-of-range",
    ],
  ] as const)("a peer rejects a forged member record with %s", (_, what, reason) => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(SUBJECT));
    forger.tells(forged(SUBJECT, what));
    forger.exchanges(forged(SUBJECT, what));
    expect(lone.record(SUBJECT)).toMatchObject(forged(SUBJECT));
    expect(lone.rejected(reason)).toBe(2);
  });
});

describe("the rejection reason that `explain` shows for an unlisted member", () => {
  test("`explain` records only one rejection when a member announces itself twice with a clock that is too far ahead", () => {
    const lone = new LoneNode();
    const ahead = lone.meets(OTHER);
    const itself = forged(OTHER, { generation: GENERATION + 48 * HOUR_MS });
    ahead.tells(itself);
    ahead.tells(itself);
    const steps = lone.core.explain(OTHER).filter(({ type }) => type === "rejected");
    expect(steps).toMatchObject([{ by: OTHER, reason: expect.stringMatching(/set the clock/) }]);
  });

  test("`explain` names limits.maxMembers as the reason why a member was rejected when the member table is full", () => {
    const lone = new LoneNode({ limits: { maxMembers: 1 } });
    lone.meets(OTHER).tells(forged(OTHER));
    const reason = expect.stringContaining("limits.maxMembers, 1");
    expect(lone.core.explain(OTHER)).toMatchObject([{ type: "rejected", reason }]);
  });

  test("`explain` records no rejection for an unlisted member if the invalid record about it came from a third party", () => {
    const { lone, forger } = coreAndForger();
    forger.tells(forged(SUBJECT, { generation: GENERATION + 48 * HOUR_MS }));
    expect(lone.core.explain(SUBJECT)).toEqual([]);
  });
});

describe("a forged record about the peer itself", () => {
  test.each([
    [
      'the status "failed" at the highest possible incarnation',
      { incarnation: MAX_COUNTER, status: "failed" },
    ],
    [
      'the status "left" at the highest possible incarnation',
      { incarnation: MAX_COUNTER, status: "left" },
    ],
    ["the highest possible info version", { version: MAX_COUNTER }],
  ] as const)(
    "a peer starts a new generation and stays live under its own name when it receives a forged record of itself with %s",
    (_, what) => {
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
    },
  );

  test.each([
    [
      "warns and raises its generation (start time) when a forged record of itself has a generation 24 hours ahead",
      24,
      1,
    ],
    [
      "warns but keeps its generation (start time) when a forged record of itself has a generation 47 hours ahead",
      47,
      1,
    ],
    [
      "raises its generation (start time) without a warning when a forged record of itself has a generation 30 minutes ahead",
      0.5,
      0,
    ],
  ])("a peer %s", (_, hours, warnings) => {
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
});

describe("failure reports that do not change which members are listed", () => {
  test("a failure report raises a dead member's recorded incarnation, so an older live record cannot revive the member", () => {
    const lone = new LoneNode();
    const other = lone.meets(OTHER);
    other.tells(forged(OTHER), forged(SUBJECT, { incarnation: 1 }));
    other.tells(forged(SUBJECT, { incarnation: 1, status: "failed" }));
    // The member is already dead, so this report changes only its recorded incarnation.
    other.tells(forged(SUBJECT, { incarnation: 10, status: "failed" }));
    other.tells(forged(SUBJECT, { incarnation: 2 }));
    expect(lone.core.lists(SUBJECT)).toBe(false);

    // A third party's report of a higher incarnation is not enough. The member has never answered this peer, so the
    // peer must hear from the member directly before listing it.
    other.tells(forged(SUBJECT, { incarnation: 11 }));
    expect(lone.core.lists(SUBJECT)).toBe(false);
    lone.advance(10);
    expect(lone.opened).toContain(SUBJECT);
    lone.meets(SUBJECT).tells(forged(SUBJECT, { incarnation: 11 }));
    expect(lone.core.lists(SUBJECT)).toBe(true);
  });

  test("a peer forwards a failure report that only raises the incarnation of an already dead member", () => {
    const lone = new LoneNode();
    const [other, third] = [lone.meets(OTHER), lone.meets("10.0.0.3:7946")];
    other.tells(forged(OTHER), forged("10.0.0.3:7946"));
    other.tells(forged(SUBJECT, { incarnation: 1, status: "failed" }));
    other.tells(forged(SUBJECT, { incarnation: 10, status: "failed" }));
    lone.advance(10);
    expect(third.heardOf(SUBJECT)).toMatchObject({ incarnation: 10, status: "failed" });
  });

  test("a peer refutes failure reports about itself by raising its incarnation above the highest incarnation in those reports", () => {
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

describe("a member that floods a peer with requests", () => {
  const { maxRequestsPerSecond } = DEFAULT_LIMITS;

  test.each([
    ["symbols", { type: "symbols-request", seq: 1, from: 0, count: 512 }],
    ["records", { type: "records-request", seq: 1, hashes: [], all: true }],
  ] as const)(
    "a peer limits one member's anti-entropy requests of the type %s-request to maxRequestsPerSecond",
    (_, frame) => {
      const lone = new LoneNode();
      const liar = lone.meets("10.0.0.9:7946");
      for (let count = 0; count <= maxRequestsPerSecond; count += 1) liar.sends(frame);
      expect(lone.rejected("frame-too-often")).toBe(1);
      lone.advance(1_000);
      liar.sends(frame);
      expect(lone.rejected("frame-too-often")).toBe(1);
    },
  );
});

test("a peer stops applying failure reports immediately once their sender has been refuted maxRefutedReports times", () => {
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
  // A failure report from a different member still takes effect immediately.
  honest.tells(forged(members[1] ?? "", { status: "failed" }));
  expect(lone.core.lists(members[1] ?? "")).toBe(false);
});
