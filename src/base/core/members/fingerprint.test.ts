// A list's fingerprint does not depend on the order of additions and removals, and changes when any record does.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Fingerprint, RecordSum, sameFingerprint } from "./fingerprint.js";
import type { PeerRecord } from "./record.js";

const OWN: PeerRecord = { address: "10.0.0.1:7946", version: 1, deleted: false, name: "me" };

/** Generates member records. Most field values come from a small set, so that two generated lists are often equal. */
const records: fc.Arbitrary<PeerRecord> = fc.record({
  address: fc.constantFrom("10.0.0.2:7946", "10.0.0.3:7946"),
  version: fc.oneof(fc.nat({ max: 2 }), fc.nat(2 ** 31 - 1)),
  deleted: fc.boolean(),
  name: fc.oneof(fc.constantFrom("", "a", "b"), fc.string({ unit: "binary", maxLength: 3 })),
});

function fingerprintOf(list: readonly PeerRecord[]): Fingerprint {
  const sum = new RecordSum();
  for (const record of list) sum.add(record);
  return sum.fingerprintWith(OWN);
}

function textOf(list: readonly PeerRecord[]): string {
  return list
    .map((record) => JSON.stringify(record))
    .sort()
    .join();
}

test("two member lists have the same fingerprint exactly when they hold the same records, in any order", async () => {
  const lists = fc.array(records, { maxLength: 3 });
  await fc.assert(
    fc.property(lists, lists, (a, b) => {
      const areEqual = textOf(a) === textOf(b);
      expect(sameFingerprint(fingerprintOf(a), fingerprintOf(b))).toBe(areEqual);
      expect(fingerprintOf([...a, ...b])).toEqual(fingerprintOf([...b, ...a]));
    }),
    { numRuns: 1_000 },
  );
});

test("adding records to a member list and then removing them leaves the list's fingerprint unchanged", async () => {
  await fc.assert(
    fc.property(fc.array(records), fc.array(records), (stay, go) => {
      const sum = new RecordSum();
      for (const record of go) sum.add(record);
      for (const record of stay) sum.add(record);
      for (const record of go) sum.subtract({ ...record });
      expect(sum.fingerprintWith(OWN)).toEqual(fingerprintOf(stay));
    }),
  );
});

test("combining the hash sums of two member lists gives the fingerprint of the concatenated list", async () => {
  await fc.assert(
    fc.property(fc.array(records), fc.array(records), (a, b) => {
      const [sum, other] = [new RecordSum(), new RecordSum()];
      for (const record of a) sum.add(record);
      for (const record of b) other.add(record);
      sum.addSum(other);
      expect(sum.fingerprintWith(OWN)).toEqual(fingerprintOf([...a, ...b]));
    }),
  );
});

describe("the fingerprint of a member list detects a difference", () => {
  const record: PeerRecord = { address: "10.0.0.2:7946", version: 1, deleted: false, name: "a" };

  test.each([
    [
      "a member list's fingerprint changes when a record's address changes",
      { address: "10.0.0.2:7947" },
    ],
    ["a member list's fingerprint changes when a record's version changes", { version: 2 }],
    ["a member list's fingerprint changes when a record's deleted flag changes", { deleted: true }],
    ["a member list's fingerprint changes when a record's name changes", { name: "b" }],
    [
      "a member list's fingerprint changes when a record's version and name both change",
      { version: 11, name: "" },
    ],
  ])("%s", (_, change) => {
    const a = fingerprintOf([record]);
    const b = fingerprintOf([{ ...record, ...change }]);
    expect(sameFingerprint(a, b)).toBe(false);
  });

  test("a member list's fingerprint changes when the peer's own record changes", () => {
    const sum = new RecordSum();
    const renamed = { ...OWN, name: "renamed" };
    expect(sameFingerprint(sum.fingerprintWith(OWN), sum.fingerprintWith(renamed))).toBe(false);
  });

  test("two identical records do not cancel out in a member list's fingerprint, as they would with XOR", () => {
    const other = { ...record, name: "b" };
    const none = fingerprintOf([]);
    expect(sameFingerprint(fingerprintOf([record, record]), none)).toBe(false);
    expect(sameFingerprint(fingerprintOf([record, record]), fingerprintOf([other, other]))).toBe(
      false,
    );
  });
});
