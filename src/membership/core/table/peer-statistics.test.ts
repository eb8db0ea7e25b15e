// Tests the local statistics of each member: times, answers, and the removal of former members.

import { expect, test } from "vitest";
import { PeerStatistics } from "./peer-statistics.js";

const A = "10.0.0.1:7946";
const B = "10.0.0.2:7946";

test("the statistics of a member with no recorded data default to the local peer's start time as the time it was first known", () => {
  expect(new PeerStatistics(7).of(A)).toEqual({
    knownSinceMs: 7,
    changedAtMs: 7,
    roundTripMs: undefined,
    isLatestTimely: undefined,
  });
});

test("knownSinceMs is the time a member joined, and later updates change only changedAtMs", () => {
  const known = new PeerStatistics(0);
  known.onChange(A, false, true, 10);
  known.onChange(A, true, true, 15);
  known.onChange(B, true, true, 20);
  expect(known.of(A)).toMatchObject({ knownSinceMs: 10, changedAtMs: 15 });
  expect(known.of(B)).toMatchObject({ knownSinceMs: 0, changedAtMs: 20 });
});

test("a member that was forgotten and then rejoins starts with fresh statistics", () => {
  const known = new PeerStatistics(0);
  known.onChange(A, false, true, 10);
  known.onAnswered(A, 3, true);
  known.onChange(A, true, false, 20);
  known.onChange(A, false, true, 30);
  expect(known.of(A)).toMatchObject({ knownSinceMs: 30, roundTripMs: undefined });
});

test("a member's statistics keep its latest round-trip time, and an answer without a measurement leaves that time unchanged", () => {
  const known = new PeerStatistics(0);
  known.onAnswered(A, 3, true);
  known.onAnswered(A, undefined, true);
  expect(known.of(A)).toMatchObject({ roundTripMs: 3, isLatestTimely: true });
  known.onAnswered(A, 900, false);
  expect(known.of(A)).toMatchObject({ roundTripMs: 900, isLatestTimely: false });
  known.onAnswered(A, 4, true);
  known.onMissed(A);
  expect(known.of(A)).toMatchObject({ roundTripMs: 4, isLatestTimely: false });
  expect(known.roundTrips.figures).toMatchObject({ count: 3, sumMs: 907 });
});

test("pruning the member statistics removes those of former members and keeps those of current members", () => {
  const known = new PeerStatistics(0);
  known.onAnswered(A, 3, true);
  known.onAnswered(B, 4, true);
  known.prune((address) => address === B);
  expect([known.of(A).roundTripMs, known.of(B).roundTripMs]).toEqual([undefined, 4]);
});
