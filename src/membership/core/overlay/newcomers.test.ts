// Tests the admission of members that other peers report: which are listed immediately, which must answer a dial first,
// and which existing members cannot be displaced.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { forged, LoneNode } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts, readyLink } from "../../../../test/support/lone-parts.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import type { Frame } from "../links/frames.js";
import { admissionOf, FEW_NEWCOMERS, type Introduction } from "./newcomers.js";

const CLUSTER = 100;
/** After this time an invented member is neither listed nor dialled. */
const MINUTE_MS = 60_000;

function introduction(what: Partial<Introduction>): Introduction {
  return {
    isFirstHand: false,
    isGivenUp: false,
    isJoining: false,
    told: 0,
    listed: CLUSTER,
    newcomers: 0,
    silent: 0,
    ...what,
  };
}

const ANY_INTRODUCTION = fc.record({
  isFirstHand: fc.boolean(),
  isGivenUp: fc.boolean(),
  isJoining: fc.boolean(),
  told: fc.nat(20_000),
  listed: fc.nat(20_000),
  newcomers: fc.nat(20_000),
  silent: fc.nat(20_000),
});

describe("whether a new member is listed immediately or must first answer as a candidate", () => {
  test.each([
    ["lists the first member that a reporter introduces", {}, "listed"],
    ["lists a member that is within its reporter's share", { told: CLUSTER / 2 - 1 }, "listed"],
    [
      "makes a member a candidate if it exceeds its reporter's share",
      { told: CLUSTER / 2 },
      "candidate",
    ],
    [
      "lists a member that introduces itself, regardless of shares",
      { told: CLUSTER, isFirstHand: true },
      "listed",
    ],
    ["while we join", { told: CLUSTER, isJoining: true }, "listed"],
    [
      "makes a recently dead member a candidate, even while we are joining",
      { isGivenUp: true, isJoining: true },
      "candidate",
    ],
    [
      "lists a recently dead member if it introduces itself",
      { isGivenUp: true, isFirstHand: true },
      "listed",
    ],
    [
      "lists a member that is within the minimum share, in a small cluster",
      { listed: 3, told: FEW_NEWCOMERS - 1 },
      "listed",
    ],
    [
      "makes a member a candidate if it exceeds the minimum share, in a small cluster",
      { listed: 3, told: FEW_NEWCOMERS },
      "candidate",
    ],
    [
      "lists a member while there are fewer than four newcomers per established member",
      { newcomers: 79, told: 10 },
      "listed",
    ],
    [
      "makes a member a candidate once there are four newcomers per established member",
      { newcomers: 80, told: 10 },
      "candidate",
    ],
    [
      "lists a member despite four newcomers per established member, if its reporter has introduced only a few",
      { newcomers: 80, told: 1 },
      "listed",
    ],
    [
      "makes a member a candidate after many newcomers have turned out to be silent",
      { silent: CLUSTER / 4, told: FEW_NEWCOMERS },
      "candidate",
    ],
    [
      "lists a member despite many silent newcomers, if its reporter has introduced only a few",
      { silent: CLUSTER / 4, told: 1 },
      "listed",
    ],
    [
      "lists a member if only a few newcomers have turned out to be silent",
      { silent: CLUSTER / 8, told: FEW_NEWCOMERS },
      "listed",
    ],
  ] as const)("%s", (_, what, place) => {
    expect(admissionOf(introduction(what))).toBe(place);
  });

  test("a member that is listed would also be listed with fewer earlier reports or fewer silent newcomers", () => {
    fc.assert(
      fc.property(ANY_INTRODUCTION, fc.nat(100), fc.nat(100), (known, told, silent) => {
        const more = { ...known, told: known.told + told, silent: known.silent + silent };
        if (admissionOf(more) === "listed") expect(admissionOf(known)).toBe("listed");
      }),
    );
  });

  test("one reporter can fill at most half of the list, or its minimum share if that is larger", () => {
    fc.assert(
      fc.property(fc.nat(2_000), fc.nat(2_000), (honest, tries) => {
        let told = 0;
        for (let count = 0; count < tries; count += 1) {
          const place = admissionOf(introduction({ told, listed: honest + told }));
          if (place === "listed") told += 1;
        }
        expect(told).toBeLessThanOrEqual(Math.max(FEW_NEWCOMERS, honest + 1));
      }),
    );
  });
});

/**
 * Builds a peer that lists several members that introduced themselves. One of them then reports `invented` members that
 * do not exist.
 */
function attacked(invented: number) {
  const lone = new LoneNode();
  const honest = Array.from({ length: 5 }, (_, index) => `10.0.1.${index}:7946`);
  for (const address of honest) lone.meets(address).tells(forged(address));
  const liar = lone.meets("10.0.2.1:7946");
  liar.tells(forged(liar.address));
  const inventions = Array.from({ length: invented }, (_, index) =>
    forged(`10.1.${index >> 8}.${index & 255}:7946`),
  );
  liar.tells(...inventions);
  return { lone, honest, liar, inventions };
}

describe("a reporter that invents members", () => {
  test("gets only a few of them listed, and only a share of the candidate slots", () => {
    const { lone, honest } = attacked(1_000);
    expect(lone.core.liveCount).toBe(2 + honest.length + FEW_NEWCOMERS);
    expect(lone.core.sizes.candidates).toBeLessThanOrEqual(DEFAULT_LIMITS.maxCandidates / 8);
    expect(lone.rejected("candidates-full")).toBeGreaterThan(800);
  });

  test("displaces none of our neighbours", () => {
    const { lone, honest } = attacked(1_000);
    expect([...lone.core.neighbours.keys()]).toEqual(expect.arrayContaining(honest));
  });

  test("has none of its invented members listed after a minute", () => {
    const { lone, honest } = attacked(1_000);
    lone.advance(MINUTE_MS);
    expect(lone.core.liveCount).toBeLessThanOrEqual(2 + honest.length);
  });

  test("cannot get an invented member listed again through a peer that missed its removal", () => {
    const lone = new LoneNode({ limits: { maxDeadMembers: 0 } });
    const liar = lone.meets("10.0.2.1:7946");
    const other = lone.meets("10.0.2.2:7946");
    for (const { address } of [liar, other]) liar.tells(forged(address));
    lone.advance(MINUTE_MS);
    const invented = forged("10.1.0.1:7946");
    liar.tells(invented);
    expect(lone.core.lists(invented.address)).toBe(true);
    while (lone.core.lists(invented.address)) lone.advance(1_000);
    other.tells(invented);
    expect(lone.core.lists(invented.address)).toBe(false);
  });
});

test("while a peer is joining, a reporter other than the member it joins through can fill at most half of the list", () => {
  const lone = new LoneNode({ limits: { maxMembers: 100 } });
  const first = lone.joins("10.0.2.1:7946");
  first.tells(forged(first.address));
  const liar = lone.meets("10.0.2.2:7946");
  liar.tells(forged(liar.address));
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.1.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  // After the peer has joined, the members added during the join do not raise a reporter's share.
  lone.advance(6_000);
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.3.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  first.tells(forged("10.2.0.1:7946"));
  expect(lone.core.lists("10.2.0.1:7946")).toBe(true);
});

test("a joining peer that other members reach first retries its busy seed, and then lists all the seed's members", () => {
  const lone = new LoneNode({ limits: { maxMembers: 100 } });
  const others = Array.from({ length: 98 }, (_, index) => forged(`10.1.0.${index}:7946`));
  const early = lone.meets("10.1.0.0:7946");
  early.tells(forged(early.address));
  const seed = lone.joins("10.0.2.1:7946");
  // The first probe went out with the hello, before the forged seed could answer it.
  seed.sends({ type: "probe-answer", seq: 1, comparison: { type: "busy", addresses: [] } });
  early.exchanges(...others);
  expect(lone.core.liveCount).toBeLessThan(60);
  const isExchange = (frame: Frame) => frame.type === "probe" && frame.fingerprint !== undefined;
  // Keep `early` from answering, because a matching list would end the join.
  early.onFrame = () => {};
  lone.advance(1_000);
  expect(seed.received.filter(isExchange)).toHaveLength(1);
  seed.exchanges(forged(seed.address), ...others);
  expect(lone.core.liveCount).toBe(100);
});

describe("a member that left and whose tombstone has been evicted", () => {
  function withoutTombstone() {
    const lone = new LoneNode({ limits: { maxDeadMembers: 0 } });
    const reporter = lone.meets("10.0.2.1:7946");
    const dead = forged("10.0.2.2:7946");
    reporter.tells(dead, forged(reporter.address));
    lone.advance(MINUTE_MS);
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(true);
    reporter.tells(forged(dead.address, { status: "left" }));
    expect(lone.core.lists(dead.address)).toBe(false);
    return { lone, reporter, dead };
  }

  test("is not listed again by a rumor that is still in flight", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(false);
    lone.advance(MINUTE_MS);
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(true);
  });

  test("is reported as left to a member that still claims it is live", () => {
    const { reporter, dead } = withoutTombstone();
    reporter.tells(forged(dead.address));
    expect(reporter.heardOf(dead.address)?.status).toBe("left");
  });

  test("is listed again at once after a restart", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells({ ...dead, generation: dead.generation + 1 });
    expect(reporter.heardOf(dead.address)?.status).not.toBe("left");
    expect(lone.core.lists(dead.address)).toBe(true);
  });
});

test("a peer is joining through the first member it reached until its list matches another peer's or a timeout passes", () => {
  const parts = loneParts();
  const { newcomers } = parts;
  newcomers.onLinked(readyLink(parts, ALICE), ALICE, 0);
  expect(newcomers.joiningThrough(1)).toBe(ALICE);
  expect(newcomers.joiningThrough(MINUTE_MS)).toBeUndefined();
  newcomers.onAgreed(1);
  expect(newcomers.joiningThrough(1)).toBeUndefined();
});

test.each([
  [30, true],
  [50, false],
])(
  "after a reporter introduced %i members during the join (limit 100), its next member is admitted: %s",
  (count, isBelieved) => {
    const parts = loneParts({ maxMembers: 100 });
    const { newcomers, table } = parts;
    const reporter = "10.0.2.2:7946";
    newcomers.onLinked(readyLink(parts, ALICE), ALICE, 0);
    for (let index = 0; index < count; index += 1) {
      const record = forged(`10.1.0.${index}:7946`);
      table.merge(record);
      newcomers.onMerged(record, reporter, 0);
    }
    newcomers.onAgreed(6_000);
    expect(newcomers.admits(forged("10.3.0.1:7946"), reporter, 6_000)).toBe(isBelieved);
  },
);
