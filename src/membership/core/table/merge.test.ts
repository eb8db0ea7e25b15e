// Tests which record wins a merge, for every pair of cases, and the algebraic laws that make the arrival order of
// records irrelevant.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { addressOf, nativeRecord, recordsOfOne } from "../../../../test/support/native-records.js";
import type { MemberRecord, RecordStatus } from "./member-record.js";
import { compareLiveness, mergeRecords, sameMemberRecord } from "./merge.js";

type Life = readonly [incarnation: number, status: RecordStatus, expiresAt: number];
type Info = readonly [version: number, name: string, metadata: Record<string, string | Uint8Array>];

const ADDRESS = addressOf(1);
const MAX_COUNTER = 2 ** 30;

/** Test values for a member's incarnation, status and tombstone expiry, ordered so that a later value wins a merge. */
const LIVES: readonly Life[] = [
  [0, "live", 0],
  [0, "failed", 100],
  [0, "failed", 110],
  [0, "left", 100],
  [0, "left", 110],
  [0, "forgotten", 90],
  [1, "live", 0],
  [1, "failed", 90],
  [1, "left", 90],
  [MAX_COUNTER, "live", 0],
  [MAX_COUNTER, "forgotten", 100],
];

/** Test values for a member's version, name and metadata, ordered so that a later value wins a merge. */
const INFOS: readonly Info[] = [
  [0, "", {}],
  [0, "b", {}],
  [1, "", {}],
  [1, "", { k: Uint8Array.of(2) }],
  [1, "", { k: Uint8Array.of(1, 1) }],
  [1, "", { k: "" }],
  [1, "", { k: "1" }],
  [1, "", { l: "0" }],
  [1, "", { k: "1", l: "0" }],
  // The name is compared before the metadata, by code units: capitals first, and no locale.
  [1, "B", {}],
  [1, "a", {}],
  [1, "a", { k: "1" }],
  [1, "ä", {}],
  [2, "", {}],
  [MAX_COUNTER, "", {}],
];

const GENERATIONS = [0, 1, 2 ** 40] as const;

function recordOf(generation: number, life: Life, info: Info): MemberRecord {
  const [incarnation, status, expiresAt] = life;
  const [version, name, metadata] = info;
  return nativeRecord(ADDRESS, {
    generation,
    incarnation,
    status,
    expiresAt,
    version,
    name,
    metadata: status === "live" ? metadata : {},
  });
}

/** A record's name and metadata as text, built without the code under test. */
function infoOf({ name, metadata }: MemberRecord): string {
  const values = Array.from(metadata, ([key, { value }]) => `${key}:${typeof value}:${value}`);
  return JSON.stringify({ name, values: values.sort() });
}

function* pairs<Item>(items: readonly Item[]): Generator<readonly [lower: Item, higher: Item]> {
  for (const [index, lower] of items.entries()) {
    for (const higher of items.slice(index)) yield [lower, higher];
  }
}

describe("the precedence of member records, for every pair of cases", () => {
  test("compareLiveness orders member records by incarnation, then status, then expiry", () => {
    for (const [index, life] of LIVES.entries()) {
      const record = recordOf(0, life, [0, "", {}]);
      const signs = LIVES.map((other) =>
        Math.sign(compareLiveness(record, recordOf(0, other, [9, "z", {}]))),
      );
      expect(signs).toEqual(LIVES.map((_, place) => Math.sign(index - place)));
    }
  });

  test("when two member records of the same incarnation merge, the newer status and the newer info win independently of each other", () => {
    for (const [life, newerLife] of pairs(LIVES)) {
      if (life[0] !== newerLife[0]) continue;
      for (const [info, newerInfo] of pairs(INFOS)) {
        const merged = recordOf(0, newerLife, newerInfo);
        const all: readonly (readonly [MemberRecord, MemberRecord])[] = [
          [recordOf(0, life, info), recordOf(0, newerLife, newerInfo)],
          [recordOf(0, newerLife, info), recordOf(0, life, newerInfo)],
        ];
        for (const [a, b] of all) {
          expect(mergeRecords(a, b)).toEqual(merged);
          expect(mergeRecords(b, a)).toEqual(merged);
        }
      }
    }
  });

  test("a member record with a later incarnation entirely replaces a record with an earlier incarnation", () => {
    for (const [life, newerLife] of pairs(LIVES)) {
      if (life[0] === newerLife[0]) continue;
      for (const [info, newerInfo] of pairs(INFOS)) {
        const [old, young] = [recordOf(0, life, newerInfo), recordOf(0, newerLife, info)];
        expect(mergeRecords(old, young)).toBe(young);
        expect(mergeRecords(young, old)).toBe(young);
      }
    }
  });

  test("a member record with a later generation wins the merge, even against a tombstone or a record with higher counters", () => {
    for (const [earlier, later] of pairs(GENERATIONS)) {
      if (earlier === later) continue;
      for (const [life, higherLife] of pairs(LIVES)) {
        const [old, young] = [
          recordOf(earlier, higherLife, [7, "z", {}]),
          recordOf(later, life, [0, "", {}]),
        ];
        expect(mergeRecords(old, young)).toBe(young);
        expect(mergeRecords(young, old)).toBe(young);
      }
    }
  });
});

test("sameMemberRecord is true exactly when two records without failure notes are equal", async () => {
  await fc.assert(
    fc.property(recordsOfOne, recordsOfOne, (a, b) => {
      const copy = { ...a, metadata: new Map([...a.metadata].reverse()) };
      expect(sameMemberRecord(a, copy)).toBe(true);
      let isEqual = true;
      try {
        expect(a).toEqual(b);
      } catch {
        isEqual = false;
      }
      expect(sameMemberRecord(a, b)).toBe(isEqual);
    }),
    { numRuns: 1_000 },
  );
  // Compare records that differ at most in name and metadata. The random records above rarely cover this case, because
  // most of them also differ in their counters.
  await fc.assert(
    fc.property(recordsOfOne, recordsOfOne, (a, other) => {
      const metadata = a.status === "live" ? other.metadata : a.metadata;
      const b = { ...a, name: other.name, metadata };
      const isEqual = infoOf(a) === infoOf(b);
      expect(sameMemberRecord(a, b)).toBe(isEqual);
    }),
    { numRuns: 2_000 },
  );
});

test("records of two different members are never equal", () => {
  expect(sameMemberRecord(nativeRecord(addressOf(1)), nativeRecord(addressOf(2)))).toBe(false);
});

describe("merging member records", () => {
  test("merging member records is commutative", async () => {
    await fc.assert(
      fc.property(recordsOfOne, recordsOfOne, (a, b) => {
        expect(mergeRecords(a, b)).toEqual(mergeRecords(b, a));
      }),
      { numRuns: 2_000 },
    );
  });

  test("merging member records is associative", async () => {
    await fc.assert(
      fc.property(recordsOfOne, recordsOfOne, recordsOfOne, (a, b, c) => {
        const fromLeft = mergeRecords(mergeRecords(a, b), c);
        const fromRight = mergeRecords(a, mergeRecords(b, c));
        expect(fromLeft).toEqual(fromRight);
      }),
      { numRuns: 5_000 },
    );
  });

  test("merging member records is idempotent, and returns the same object if nothing is new", async () => {
    await fc.assert(
      fc.property(recordsOfOne, recordsOfOne, (a, b) => {
        expect(mergeRecords(a, { ...a })).toBe(a);
        const merged = mergeRecords(a, b);
        expect(mergeRecords(merged, b)).toBe(merged);
        expect(mergeRecords(merged, a)).toBe(merged);
      }),
      { numRuns: 2_000 },
    );
  });

  test("a merged record of a dead member has no metadata", async () => {
    await fc.assert(
      fc.property(recordsOfOne, recordsOfOne, (a, b) => {
        const merged = mergeRecords(a, b);
        if (merged.status !== "live") expect(merged.metadata.size).toBe(0);
      }),
      { numRuns: 1_000 },
    );
  });
});
