import { describe, expect, test } from "vitest";
import { mark, record, summary } from "../../../../test/support/store/items.js";
import { NO_TERM } from "../compat/floor.js";
import type { VectorSummary } from "../model/store-frames.js";
import { MAX_TERMS, VersionVector } from "./version-vector.js";

function vector(fields: Partial<VectorSummary> = {}): VersionVector {
  return VersionVector.from(summary(fields));
}

test("a new version vector is empty, and absorbs nothing from an incomplete copy", () => {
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

test("a summary is a snapshot that later changes to the vector do not affect", () => {
  const versions = vector({ marks: [mark(1, 5)] });
  const { marks } = versions.summary;
  versions.see(1, 9);
  expect(marks).toEqual([mark(1, 5)]);
});

test.each([
  ["at its term's mark", true, record(5)],
  ["above that mark", false, record(6)],
  ["touched above that mark", false, record(4, { touched: 6 })],
  ["of another term", false, record(4, { term: 2 })],
])("a record %s counts as seen, and as dropped if it is absent: %s", (_, isSeen, each) => {
  const versions = vector({ floor: 9, marks: [mark(1, 5)] });
  expect([versions.hasSeen(each), versions.hasDropped(each)]).toEqual([isSeen, isSeen]);
});

test("a record without a term is judged by the floor, unless it is older than the copy", () => {
  const versions = vector({ since: 3, floor: 5, marks: [mark(NO_TERM, 4)] });
  const hasDropped = (stamp: number) => versions.hasDropped(record(stamp, { term: NO_TERM }));
  expect([3, 4, 5, 6].filter(hasDropped)).toEqual([4, 5]);
});

test("the floor of a release without terms judges records of every term", () => {
  const versions = vector({ floor: 5, marks: undefined });
  expect([5, 6].filter((stamp) => versions.hasDropped(record(stamp)))).toEqual([5]);
  expect(versions.summary.marks).toEqual([mark(NO_TERM, 5)]);
});

test.each([
  ["has the same marks", true, { marks: [mark(1, 5), mark(2, 7)] }],
  ["is younger and has seen less", true, { since: 4, marks: [mark(1, 4)] }],
  ["has seen more of one term", false, { marks: [mark(1, 5), mark(2, 8)] }],
  ["is older", false, { since: 2 }],
  ["was never whole", false, { isComplete: false }],
  ["has no terms", false, { marks: undefined }],
])("a version vector includes another vector that %s: %s", (_, isIncluded, fields) => {
  const versions = vector({ since: 3, marks: [mark(1, 5), mark(2, 7)] });
  expect(versions.includes(summary({ since: 3, ...fields }))).toBe(isIncluded);
});

test("a version vector includes a recently retired old copy even if it has dropped one of that copy's terms", () => {
  const versions = vector({ foldedUntil: 5, marks: [mark(2, 7)] });
  const includes = (...marks) => versions.includes(summary({ isOld: true, marks }));
  expect([includes(mark(1, 5), mark(2, 6)), includes(mark(1, 5))]).toEqual([true, false]);
});

test("merging two version vectors keeps the older origin and the higher marks, in either order", () => {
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

test("absorbing a copy with the same origin does not clear the wasLost flag", () => {
  const versions = vector({ wasLost: true });
  versions.absorb(summary());
  expect(versions.wasLost).toBe(true);
});

test("a version vector stores neither an empty mark nor a forgotten delete without a term", () => {
  expect(vector({ marks: [mark(1, 0), mark(NO_TERM, 0, 5)] }).summary.marks).toEqual([]);
});

describe("the latest forgotten delete that another copy has missed", () => {
  const marks = [mark(1, 30, 20), mark(2, 15, 10)];

  test.each([
    [20, "has seen nothing", {}],
    [20, "stopped just before it", { marks: [mark(1, 19)], foldedUntil: 50 }],
    [10, "has seen only the later one", { marks: [mark(1, 20)] }],
    [0, "has forgotten both too", { marks: [mark(1, 0, 20), mark(2, 0, 10)] }],
    [0, "may have folded their terms", { foldedUntil: 20 }],
    [20, "was never whole", { isComplete: false }],
    [0, "began later, as a cluster of its own", { since: 2 }],
    [20, "began later, after a loss", { since: 2, wasLost: true }],
  ])("is %i if that copy %s", (stamp, _, other) => {
    expect(vector({ marks }).latestDeleteMissedBy(vector(other))).toBe(stamp);
  });

  test("applies to an older copy only if the younger copy opened empty after a known loss", () => {
    const younger = [true, false].map((wasLost) => vector({ since: 2, wasLost, marks }));
    expect(younger.map((each) => each.latestDeleteMissedBy(vector()))).toEqual([20, 0]);
  });
});

describe("old terms in a version vector", () => {
  const range = (first: number, last: number) =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index);
  const termsOf = (versions: VersionVector) =>
    versions.summary.marks.map(({ term }) => term).sort((a, b) => a - b);
  /** Term n ends at stamp 10 * n. The latest term is added first, so the code cannot rely on insertion order. */
  const withTerms = (count: number) =>
    vector({
      marks: range(1, count)
        .reverse()
        .map((term) => mark(term, 10 * term)),
    });

  test("are all kept while there are at most 256", () => {
    const versions = withTerms(256);
    versions.fold([]);
    expect(termsOf(versions)).toHaveLength(256);
  });

  test("are reduced to the latest 128 when there are more than 256", () => {
    const versions = withTerms(257);
    versions.fold([]);
    expect(termsOf(versions)).toEqual(range(130, 257));
    expect(versions.summary.foldedUntil).toBe(1_290);
  });

  test("are kept if a value belongs to them, or if they contain the latest forgotten delete", () => {
    const versions = withTerms(257);
    versions.onDeleteForgotten(4, 40);
    versions.onDeleteForgotten(5, 50);
    versions.fold([record(20, { term: 2 })]);
    expect(termsOf(versions)).toEqual([2, 5, ...range(130, 257)]);
  });

  test("are kept if they record the start or date of a fork on which a value depends", () => {
    const versions = withTerms(257);
    versions.beginFork(301, 5_000);
    versions.beginFork(401, 6_000);
    versions.fold([record(2_570, { term: 257, guessedSince: 301 })]);
    expect(termsOf(versions)).toEqual([...range(130, 257), 301, 5_000]);
  });

  test("are dropped 128 at a time when the summary is full", () => {
    const versions = withTerms(MAX_TERMS);
    expect(termsOf(versions)).toHaveLength(MAX_TERMS);
    versions.see(MAX_TERMS + 1, 20_000);
    expect(termsOf(versions)).toEqual(range(129, MAX_TERMS + 1));
  });
});
