// Members that others report: which are listed at once, which must answer first, and which cannot be displaced.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { forged, LoneNode } from "../../../test/support/lone-node.js";
import { ALICE, loneParts, readyLink } from "../../../test/support/lone-parts.js";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { FEW_NEWCOMERS, type Introduction, placeOf } from "./newcomers.js";

const CLUSTER = 100;
/** After that an invented member is neither listed nor dialled any more. */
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

describe("a member that is new to us", () => {
  test.each([
    ["told of by one who told of none", {}, "listed"],
    ["within the share of its reporter", { told: CLUSTER / 2 - 1 }, "listed"],
    ["beyond it", { told: CLUSTER / 2 }, "candidate"],
    ["that says so itself", { told: CLUSTER, isFirstHand: true }, "listed"],
    ["while we join", { told: CLUSTER, isJoining: true }, "listed"],
    ["given up before, also while we join", { isGivenUp: true, isJoining: true }, "candidate"],
    ["given up before, that says so itself", { isGivenUp: true, isFirstHand: true }, "listed"],
    ["one of the few, in a small cluster", { listed: 3, told: FEW_NEWCOMERS - 1 }, "listed"],
    ["one more, in a small cluster", { listed: 3, told: FEW_NEWCOMERS }, "candidate"],
    ["with fewer newcomers than four to each other member", { newcomers: 79, told: 10 }, "listed"],
    ["with four to each", { newcomers: 80, told: 10 }, "candidate"],
    ["with four to each, by one who told of few", { newcomers: 80, told: 1 }, "listed"],
    ["after many that were silent", { silent: CLUSTER / 4, told: FEW_NEWCOMERS }, "candidate"],
    ["after many, by one who told of few", { silent: CLUSTER / 4, told: 1 }, "listed"],
    ["after some that were silent", { silent: CLUSTER / 8, told: FEW_NEWCOMERS }, "listed"],
  ] as const)("%s", (_, what, place) => {
    expect(placeOf(introduction(what))).toBe(place);
  });

  test("is listed the sooner the less its reporter told, and the fewer were silent", () => {
    fc.assert(
      fc.property(ANY_INTRODUCTION, fc.nat(100), fc.nat(100), (known, told, silent) => {
        const more = { ...known, told: known.told + told, silent: known.silent + silent };
        if (placeOf(more) === "listed") expect(placeOf(known)).toBe("listed");
      }),
    );
  });

  test("never makes more than half of a list by the word of one reporter, but for a few", () => {
    fc.assert(
      fc.property(fc.nat(2_000), fc.nat(2_000), (honest, tries) => {
        let told = 0;
        for (let count = 0; count < tries; count += 1) {
          const place = placeOf(introduction({ told, listed: honest + told }));
          if (place === "listed") told += 1;
        }
        expect(told).toBeLessThanOrEqual(Math.max(FEW_NEWCOMERS, honest + 1));
      }),
    );
  });
});

/** A peer that lists some members that introduced themselves, one of which lies. */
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
  test("has few of them listed, and a part of the candidates", () => {
    const { lone, honest } = attacked(1_000);
    expect(lone.core.liveCount).toBe(2 + honest.length + FEW_NEWCOMERS);
    expect(lone.core.sizes.candidates).toBeLessThanOrEqual(DEFAULT_LIMITS.maxCandidates / 8);
    expect(lone.rejected("candidates-full")).toBeGreaterThan(800);
  });

  test("takes no neighbour from us", () => {
    const { lone, honest } = attacked(1_000);
    expect([...lone.core.neighbours.keys()]).toEqual(expect.arrayContaining(honest));
  });

  test("has none of them listed any more after a minute", () => {
    const { lone, honest } = attacked(1_000);
    lone.advance(MINUTE_MS);
    expect(lone.core.liveCount).toBeLessThanOrEqual(2 + honest.length);
  });

  test("cannot have them back by others who heard of them and not of their end", () => {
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

test("while we join, another than the one by whom we do fills half of the list at most", () => {
  const lone = new LoneNode({ limits: { maxMembers: 100 } });
  const first = lone.joins("10.0.2.1:7946");
  first.tells(forged(first.address));
  const liar = lone.meets("10.0.2.2:7946");
  liar.tells(forged(liar.address));
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.1.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  // Once it has joined, the members learnt during the join do not raise a reporter's share.
  lone.advance(6_000);
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.3.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  first.tells(forged("10.2.0.1:7946"));
  expect(lone.core.lists("10.2.0.1:7946")).toBe(true);
});

describe("a member that left, of which there is no tombstone any more", () => {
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

  test("is not listed again by what is still on its way", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(false);
    lone.advance(MINUTE_MS);
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(true);
  });

  test("is told to whoever asks about it as one that left", () => {
    const { reporter, dead } = withoutTombstone();
    const { address, generation } = dead;
    reporter.sends({ type: "indirect-probe", seq: 1, address, generation, qualityCheck: 0 });
    expect(reporter.heardOf(address)?.status).toBe("left");
  });

  test("is told as one that left to whoever still says that it lives", () => {
    const { reporter, dead } = withoutTombstone();
    reporter.tells(forged(dead.address));
    expect(reporter.heardOf(dead.address)?.status).toBe("left");
  });

  test("is listed again at once when it was started again", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells({ ...dead, generation: dead.generation + 1 });
    expect(reporter.heardOf(dead.address)?.status).not.toBe("left");
    expect(lone.core.lists(dead.address)).toBe(true);
  });
});

test("the first member reached teaches us until the lists agree, and not for ever", () => {
  const parts = loneParts();
  const { newcomers } = parts;
  newcomers.onLinked(readyLink(parts, ALICE), ALICE, 0);
  expect(newcomers.teacher(1)).toBe(ALICE);
  expect(newcomers.teacher(MINUTE_MS)).toBeUndefined();
  newcomers.onAgreed(1);
  expect(newcomers.teacher(1)).toBeUndefined();
});

test.each([
  [30, true],
  [50, false],
])(
  "after a join with %i others, of 100 at most, a reporter is believed: %s",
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
