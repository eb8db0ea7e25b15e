import { describe, expect, test } from "vitest";
import { mark, record, summary } from "../../../../test/support/store/items.js";
import type { VectorSummary } from "../model/store-frames.js";
import { NO_TERM } from "./floor.js";
import { MAX_TERMS, VersionVector } from "./version-vector.js";

function vector(fields: Partial<VectorSummary> = {}): VersionVector {
  return VersionVector.from(summary(fields));
}

test("a new version vector stays empty when it merges the vector of an incomplete shard copy", () => {
  expect(vector({ isComplete: false, floor: 5, marks: [mark(1, 5)] }).summary).toEqual({
    isComplete: false,
    since: 0,
    floor: 0,
    wasLost: false,
    isOld: false,
    foldedUntil: 0,
    marks: [],
  });
});

test("a version vector's summary property returns a snapshot that later changes to the vector do not affect", () => {
  const versions = vector({ marks: [mark(1, 5)] });
  const { marks } = versions.summary;
  versions.see(1, 9);
  expect(marks).toEqual([mark(1, 5)]);
});

test.each([
  ["that is as old as the vector's entry for its term", true, record(5)],
  ["that is later than the vector's entry for its term", false, record(6)],
  ["that was touched after the vector's entry for its term", false, record(4, { touched: 6 })],
  ["whose term has no entry in the vector", false, record(4, { term: 2 })],
])(
  "a version vector's hasSeen() and hasDropped() agree for a record %s: both return %s",
  (_, isSeen, each) => {
    const versions = vector({ floor: 9, marks: [mark(1, 5)] });
    expect([versions.hasSeen(each), versions.hasDropped(each)]).toEqual([isSeen, isSeen]);
  },
);

test("a record from release 0.3.0 counts as dropped if it is newer than the shard copy's start, but not newer than the last dropped timestamp", () => {
  const versions = vector({ since: 3, floor: 5, marks: [mark(NO_TERM, 4)] });
  const hasDropped = (stamp: number) => versions.hasDropped(record(stamp, { term: NO_TERM }));
  expect([3, 4, 5, 6].filter(hasDropped)).toEqual([4, 5]);
});

test("a shard copy from release 0.3.0 has no version vector, so every record up to its highest dropped timestamp counts as dropped", () => {
  const versions = vector({ floor: 5, marks: undefined });
  expect([5, 6].filter((stamp) => versions.hasDropped(record(stamp)))).toEqual([5]);
  expect(versions.summary.marks).toEqual([mark(NO_TERM, 5)]);
});

test.each([
  ["has the same entries", true, { marks: [mark(1, 5), mark(2, 7)] }],
  ["began later and has seen less", true, { since: 4, marks: [mark(1, 4)] }],
  ["has seen more in one entry", false, { marks: [mark(1, 5), mark(2, 8)] }],
  ["began earlier", false, { since: 2 }],
  ["belongs to an incomplete copy", false, { isComplete: false }],
  ["comes from version 0.3.0 and has no entries", false, { marks: undefined }],
])(
  "a version vector's includes() is true only if it covers everything that the other vector has seen (the other vector %s: %s)",
  (_, isIncluded, fields) => {
    const versions = vector({ since: 3, marks: [mark(1, 5), mark(2, 7)] });
    expect(versions.includes(summary({ since: 3, ...fields }))).toBe(isIncluded);
  },
);

test("a version vector's includes() assumes that it has seen entries it has pruned, provided that the compared vector also has a recent entry", () => {
  const versions = vector({ foldedUntil: 5, marks: [mark(2, 7)] });
  const includes = (...marks) => versions.includes(summary({ isOld: true, marks }));
  expect([includes(mark(1, 5), mark(2, 6)), includes(mark(1, 5))]).toEqual([true, false]);
});

test("merging two version vectors keeps the earlier start time and the higher value of each entry, in either order", () => {
  const older = { since: 1, wasLost: true, floor: 2, foldedUntil: 4, marks: [mark(1, 9, 5)] };
  const younger = { since: 2, floor: 3, foldedUntil: 3, marks: [mark(1, 8, 6)] };
  for (const [first, second] of [
    [older, younger],
    [younger, older],
  ]) {
    const versions = vector(first);
    versions.absorb(summary(second));
    expect(versions.summary).toEqual({
      ...older,
      isComplete: true,
      isOld: false,
      floor: 3,
      marks: [mark(1, 9, 6)],
    });
  }
});

test("a version vector keeps its wasLost flag when it merges a vector with the same start time", () => {
  const versions = vector({ wasLost: true });
  versions.absorb(summary());
  expect(versions.wasLost).toBe(true);
});

test("a version vector stores no entry that is empty, or that only records a tombstone purged by release 0.3.0", () => {
  expect(vector({ marks: [mark(1, 0), mark(NO_TERM, 0, 5)] }).summary.marks).toEqual([]);
});

describe("the latest purged delete that another copy has missed", () => {
  const marks = [mark(1, 30, 20), mark(2, 15, 10)];

  test.each([
    [20, "has seen nothing", {}],
    [20, "stopped just before the later delete", { marks: [mark(1, 19)], foldedUntil: 50 }],
    [10, "has seen only the later delete", { marks: [mark(1, 20)] }],
    [0, "has purged both deletes too", { marks: [mark(1, 0, 20), mark(2, 0, 10)] }],
    [0, "may have pruned the entries of their terms", { foldedUntil: 20 }],
    [20, "was never complete", { isComplete: false }],
    [0, "began later, as a cluster of its own", { since: 2 }],
    [20, "began later, after a data loss", { since: 2, wasLost: true }],
  ])(
    "given tombstones purged at timestamps 10 and 20, latestDeleteMissedBy() returns %i for a shard copy that %s",
    (stamp, _, other) => {
      expect(vector({ marks }).latestDeleteMissedBy(vector(other))).toBe(stamp);
    },
  );

  test("an older shard copy counts as having missed a newer copy's purged tombstone only if the newer copy was created after a data loss", () => {
    const younger = [true, false].map((wasLost) => vector({ since: 2, wasLost, marks }));
    expect(younger.map((each) => each.latestDeleteMissedBy(vector()))).toEqual([20, 0]);
  });
});

describe("pruning old entries of a version vector", () => {
  const range = (first: number, last: number) =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index);
  const termsOf = (versions: VersionVector) =>
    versions.summary.marks.map(({ term }) => term).sort((a, b) => a - b);
  /**
   * Builds a version vector in which entry n ends at timestamp 10 * n. The latest entry is added first, so the code
   * under test cannot rely on insertion order.
   */
  const withTerms = (count: number) =>
    vector({
      marks: range(1, count)
        .reverse()
        .map((term) => mark(term, 10 * term)),
    });

  test("pruning keeps all entries of a version vector that has at most 256", () => {
    const versions = withTerms(256);
    versions.fold([]);
    expect(termsOf(versions)).toHaveLength(256);
  });

  test("pruning keeps the latest 128 entries of a version vector that has more than 256", () => {
    const versions = withTerms(257);
    versions.fold([]);
    expect(termsOf(versions)).toEqual(range(130, 257));
    expect(versions.summary.foldedUntil).toBe(1_290);
  });

  test("pruning a version vector keeps an old entry if a stored value depends on it, or if it records the latest purged tombstone", () => {
    const versions = withTerms(257);
    versions.onDeleteForgotten(4, 40);
    versions.onDeleteForgotten(5, 50);
    versions.fold([record(20, { term: 2 })]);
    expect(termsOf(versions)).toEqual([2, 5, ...range(130, 257)]);
  });

  test("a version vector that exceeds its maximum size drops its oldest 128 entries", () => {
    const versions = withTerms(MAX_TERMS);
    expect(termsOf(versions)).toHaveLength(MAX_TERMS);
    versions.see(MAX_TERMS + 1, 20_000);
    expect(termsOf(versions)).toEqual(range(129, MAX_TERMS + 1));
  });
});

test("a version vector's hasFolded() applies only to a record whose term has no entry", () => {
  const versions = vector({ foldedUntil: 5, marks: [mark(1, 2)] });
  expect([1, 2].map((term) => versions.hasFolded(record(4, { term })))).toEqual([false, true]);
});
