// Tests when a peer detects a mass join, in which most members start at the same time, and how the peer reacts.

import { expect, test } from "vitest";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import { ALICE, BOB, loneParts, readyLink } from "../../../../test/support/lone-parts.js";
import {
  MASS_JOIN_MS,
  NEWCOMER_MS,
  RUMOR_FLUSH_MS,
} from "../../../base/core/timing/native-timing.js";
import { maxBytesOf } from "../replication/frame-batches.js";
import { MASS_JOIN_BURST_BYTES } from "./mass-join.js";

/** A peer whose seed reports `young` members that have just started, and `old` long-running ones. */
function told(young: number, old = 0, now = 0) {
  const parts = loneParts();
  const link = readyLink(parts, ALICE);
  for (let index = 0; index < young + old; index += 1) {
    const generation = GENERATION + now - (index < young ? 0 : MASS_JOIN_MS + 1);
    const record = forged(`127.0.0.1:${index + 1}`, { generation });
    parts.table.merge(record);
    parts.massJoin.onNewMember(record, ALICE, now);
  }
  return { ...parts, link };
}

test.each([
  [
    "no mass join: 8 of 9 members have just started, but they form a full mesh",
    8,
    0,
    RUMOR_FLUSH_MS,
    undefined,
  ],
  ["no mass join: 49 of 100 members have just started", 49, 50, RUMOR_FLUSH_MS, undefined],
  ["mass join: 50 of 100 members have just started", 50, 49, 250, 750],
  ["mass join: 999 of 1,000 members have just started", 999, 0, 500, 1_500],
])(
  "a peer slows its rumor flushes and postpones dialling neighbours only during a mass join (%s)",
  (_, young, old, pauseMs, untilMs) => {
    const { massJoin } = told(young, old);
    expect([massJoin.pauseMs(0), massJoin.postponedUntilMs(0)]).toEqual([pauseMs, untilMs]);
  },
);

test("during a mass join, a peer stops postponing dials to its neighbours if it loses its seed link or has run for MASS_JOIN_MS", () => {
  const { massJoin, links, link } = told(99);
  links.delete(link.id);
  expect(massJoin.postponedUntilMs(0)).toBeUndefined();
  const now = MASS_JOIN_MS - 1;
  expect(told(99, 0, now).massJoin.postponedUntilMs(now)).toBe(MASS_JOIN_MS);
});

test("during a mass join, a peer lets about half of the members dial it first, and stops waiting for their dials after a time limit", () => {
  const { massJoin, table } = told(999);
  const awaited = (now: number) =>
    table.records().filter(({ address }) => massJoin.awaitsDial(address, now)).length;
  expect(awaited(NEWCOMER_MS) / 1_000).toBeCloseTo(0.5, 1);
  expect(awaited(4 * NEWCOMER_MS + 1)).toBe(0);
});

test("when many members start at once, a peer also sends rumors to linked non-neighbours, within a byte budget", () => {
  const { massJoin } = told(99);
  const record = forged(ALICE, { name: "x".repeat(1_000) });
  const half = Array(Math.ceil(MASS_JOIN_BURST_BYTES / maxBytesOf(record) / 2)).fill(record);
  const receivers = [0, 0, 0, 4_000].map((now) => massJoin.extraReceivers(half, now));
  expect(receivers).toEqual([[ALICE], [ALICE], [], [ALICE]]);
});

test("during a mass join, a stall extends a peer's delay before dialling its neighbours, but a join reported by a non-seed peer does not", () => {
  const { massJoin } = told(99);
  massJoin.onNewMember(forged(BOB), BOB, 100);
  expect(massJoin.postponedUntilMs(100)).toBe(750);
  massJoin.delayBy(9_000, 9_100);
  expect(massJoin.postponedUntilMs(9_100)).toBe(9_750);
});

test("a seed keeps forwarding rumors to non-neighbours after hundreds of members have joined, while further members join every few seconds", () => {
  const { massJoin } = told(499);
  for (let now = 0; now <= 3 * MASS_JOIN_MS; now += 2 * NEWCOMER_MS) {
    massJoin.onNewMember(forged(BOB, { generation: GENERATION }), BOB, now);
    expect(massJoin.extraReceivers([], now)).toEqual([ALICE]);
  }
});

test("a peer that stalls during a mass join keeps its link to the seed, and waits longer before dialling its neighbours", () => {
  const { massJoin, link } = told(499);
  massJoin.delayBy(11_000, 11_000);
  expect([link.usedAtMs, massJoin.postponedUntilMs(11_000)]).toEqual([11_000, 17_000]);
});

test("a peer does not mistake one join per second in a cluster of a hundred for a mass join", () => {
  const { massJoin } = told(0, 99);
  for (let now = 0; now < 200_000; now += 1_000) {
    massJoin.onNewMember(forged(BOB, { generation: GENERATION + now }), ALICE, now);
    expect(massJoin.pauseMs(now)).toBe(RUMOR_FLUSH_MS);
  }
});

test.each([
  [20, false, []],
  [20, true, [ALICE]],
  [99, false, [ALICE]],
])(
  "during a mass join, a message link to a non-neighbour also carries rumors only if the cluster is large or the link was used to join (%i new members, used to join: %s)",
  (count, isForJoining, receivers) => {
    const { massJoin, link } = told(count);
    Object.assign(link, { isForMessages: true, isForJoining });
    expect(massJoin.extraReceivers([], 0)).toEqual(receivers);
  },
);
