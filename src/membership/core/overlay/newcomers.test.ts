// Tests the admission of members that other peers report: which are listed immediately, which must answer a dial first,
// and which existing members cannot be displaced.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { forged, LoneNode } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts, readyLink } from "../../../../test/support/lone-parts.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import type { Frame } from "../links/frames.js";
import { admissionOf, FEW_NEWCOMERS, type Introduction } from "./newcomers.js";

const CLUSTER = 100;
/** Long enough for a peer to stop listing and dialling a reported member that does not exist. */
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

describe("whether a new member that another peer reports is listed immediately or must first answer a dial", () => {
  test.each([
    [
      "a new member is listed immediately if the peer that reports it has not introduced any other member",
      {},
      "listed",
    ],
    [
      "in a stable cluster, a new member is listed immediately if the peer that reports it has introduced fewer than half of the listed members",
      { told: CLUSTER / 2 - 1 },
      "listed",
    ],
    [
      "a new member must answer a dial before it is listed, if the peer that reports it has already introduced half of the listed members",
      { told: CLUSTER / 2 },
      "candidate",
    ],
    [
      "a new member that introduces itself is listed immediately, regardless of the quota on members that one peer may introduce",
      { told: CLUSTER, isFirstHand: true },
      "listed",
    ],
    [
      "a joining peer lists a new member reported by its seed immediately, however many members the seed has already introduced",
      { told: CLUSTER, isJoining: true },
      "listed",
    ],
    [
      "a recently dead member must answer a dial before it is listed again, even if a joining peer's seed reports it as live",
      { isGivenUp: true, isJoining: true },
      "candidate",
    ],
    [
      "a recently dead member is listed again immediately if it introduces itself",
      { isGivenUp: true, isFirstHand: true },
      "listed",
    ],
    [
      "in a small cluster, a new member is listed immediately if the reporting peer has introduced fewer than FEW_NEWCOMERS members",
      { listed: 3, told: FEW_NEWCOMERS - 1 },
      "listed",
    ],
    [
      "in a small cluster, a new member must answer a dial before it is listed, if the reporting peer has already introduced FEW_NEWCOMERS members",
      { listed: 3, told: FEW_NEWCOMERS },
      "candidate",
    ],
    [
      "a peer lists a new member on the report of a peer that has introduced ten members, if there are just under four newcomers per established member",
      { newcomers: 79, told: 10 },
      "listed",
    ],
    [
      "a peer dials a new member before listing it if the reporter has introduced ten members and newcomers outnumber established members four to one",
      { newcomers: 80, told: 10 },
      "candidate",
    ],
    [
      "a peer trusts a report of a new member if the reporter has introduced few members, even when newcomers outnumber established members four to one",
      { newcomers: 80, told: 1 },
      "listed",
    ],
    [
      "a peer dials a new member before listing it if the reporter has introduced FEW_NEWCOMERS members and many earlier newcomers have failed to answer",
      { silent: CLUSTER / 4, told: FEW_NEWCOMERS },
      "candidate",
    ],
    [
      "a peer trusts a report of a new member if the reporter has introduced few members, even when many other newcomers never answered",
      { silent: CLUSTER / 4, told: 1 },
      "listed",
    ],
    [
      "a peer lists a new member on the report of a peer that has introduced FEW_NEWCOMERS members, if only a few earlier newcomers have failed to answer",
      { silent: CLUSTER / 8, told: FEW_NEWCOMERS },
      "listed",
    ],
  ] as const)("%s", (_, what, place) => {
    expect(admissionOf(introduction(what))).toBe(place);
  });

  test("a new member that must be dialled before it is listed still must be if its reporter introduces more members, or more newcomers stay silent", async () => {
    await fc.assert(
      fc.property(ANY_INTRODUCTION, fc.nat(100), fc.nat(100), (known, told, silent) => {
        const more = { ...known, told: known.told + told, silent: known.silent + silent };
        if (admissionOf(more) === "listed") expect(admissionOf(known)).toBe("listed");
      }),
    );
  });

  test("one peer's reports can fill at most half of the member list with unverified members, or FEW_NEWCOMERS entries if that is more", async () => {
    await fc.assert(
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

describe("a peer that reports members that do not exist", () => {
  test("when another peer reports 1,000 nonexistent members, a peer lists only FEW_NEWCOMERS of them, and queues a bounded number for dialling", () => {
    const { lone, honest } = attacked(1_000);
    expect(lone.core.liveCount).toBe(2 + honest.length + FEW_NEWCOMERS);
    expect(lone.core.sizes.candidates).toBeLessThanOrEqual(DEFAULT_LIMITS.maxCandidates / 8);
    expect(lone.rejected("candidates-full")).toBeGreaterThan(800);
  });

  test("nonexistent members that another peer reports displace none of our real neighbours", () => {
    const { lone, honest } = attacked(1_000);
    expect([...lone.core.neighbours.keys()]).toEqual(expect.arrayContaining(honest));
  });

  test("none of the nonexistent members that another peer reported is still listed after a minute", () => {
    const { lone, honest } = attacked(1_000);
    lone.advance(MINUTE_MS);
    expect(lone.core.liveCount).toBeLessThanOrEqual(2 + honest.length);
  });

  test("a nonexistent member that was removed is not listed again when a peer that missed the removal reports it", () => {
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

test("while a peer is joining, reports from a peer other than its seed can fill only about half of maxMembers", () => {
  const lone = new LoneNode({ limits: { maxMembers: 100 } });
  const first = lone.joins("10.0.2.1:7946");
  first.tells(forged(first.address));
  const liar = lone.meets("10.0.2.2:7946");
  liar.tells(forged(liar.address));
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.1.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  // After the peer has joined, the members added during the join do not raise the quota of new members that one peer
  // may introduce.
  lone.advance(6_000);
  for (let index = 0; index < 200; index += 1) liar.tells(forged(`10.3.0.${index}:7946`));
  expect(lone.core.liveCount).toBeLessThanOrEqual(2 + 100 / 2 + 1);
  first.tells(forged("10.2.0.1:7946"));
  expect(lone.core.lists("10.2.0.1:7946")).toBe(true);
});

test("a joining peer retries fetching the member list from a busy seed, even if another member contacted the peer first", () => {
  const lone = new LoneNode({ limits: { maxMembers: 100 } });
  const others = Array.from({ length: 98 }, (_, index) => forged(`10.1.0.${index}:7946`));
  const early = lone.meets("10.1.0.0:7946");
  early.tells(forged(early.address));
  const seed = lone.joins("10.0.2.1:7946");
  // Answer the peer's first probe with "busy" by hand. The peer sent that probe together with its hello, before the
  // mock seed could answer it.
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

  test("a stale rumor cannot re-add a member that left recently, even if the member's tombstone was evicted", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(false);
    lone.advance(MINUTE_MS);
    reporter.tells(dead);
    expect(lone.core.lists(dead.address)).toBe(true);
  });

  test("a peer corrects a stale report that a departed member is live, even after evicting that member's tombstone", () => {
    const { reporter, dead } = withoutTombstone();
    reporter.tells(forged(dead.address));
    expect(reporter.heardOf(dead.address)?.status).toBe("left");
  });

  test("a member that left and whose tombstone was evicted is listed again at once after it restarts", () => {
    const { lone, reporter, dead } = withoutTombstone();
    reporter.tells({ ...dead, generation: dead.generation + 1 });
    expect(reporter.heardOf(dead.address)?.status).not.toBe("left");
    expect(lone.core.lists(dead.address)).toBe(true);
  });
});

test("joiningThrough returns the first member that a joining peer reached, and returns undefined once the join has completed or timed out", () => {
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
  "a peer lists a newly reported member without dialling it only if the unverified members from its own join fill less than half of maxMembers (%i of 100, listed: %s)",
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
