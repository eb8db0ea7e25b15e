import { describe, expect, test } from "vitest";
import { mark, receipt, record, summary } from "../../../../test/support/store/items.js";
import { emptyUsage } from "../../../../test/support/store/usage.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Page, Summary } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { keyOfPrefix, sizeOf } from "../model/store-record.js";
import { Copy } from "./copy.js";
import { Merge } from "./merge.js";

type Side = Partial<Summary> & { records?: StoreRecord[]; isDoubtful?: boolean };

function copyOf({ records = [], isDoubtful, ...fields }: Side = {}): Copy {
  const copy = new Copy(0, emptyUsage(), undefined);
  for (const each of records) copy.put(each);
  copy.absorb(summary(fields));
  if (isDoubtful) copy.onClockStepped();
  return copy;
}

function page(fields: Partial<Page>): Page {
  return {
    shard: 0,
    summary: summary(),
    records: [],
    receipts: [],
    isFirst: false,
    isLast: false,
    ...fields,
  };
}

function recordsIn({ records }: Copy): StoreRecord[] {
  return records.keys().map((key) => records.get(key));
}

function merged(own: Side, { records = [], ...fields }: Side) {
  const copy = copyOf(own);
  const merge = new Merge(copy, summary(fields));
  merge.add(page({ summary: summary({ digest: 1, ...fields }), records, isLast: true }), 0);
  return { copy, merge, records: recordsIn(copy) };
}

/** Merges in both directions, and asserts the same result for each. */
function expectEitherWay(a: Side, b: Side, expected: StoreRecord[], losses = {}): void {
  for (const [own, other] of [
    [a, b],
    [b, a],
  ]) {
    const { merge, records } = merged(own, other);
    const hasChanged = JSON.stringify(own.records ?? []) !== JSON.stringify(expected);
    expect(records).toEqual(expected);
    expect(merge).toMatchObject({
      losses: { doubted: 0, tooOld: 0, undone: 0, outdated: 0, ...losses },
      hasChanged,
    });
  }
}

describe("merging a record that one copy lacks", () => {
  const records = [record(10)];

  test("a merge keeps a record that only one copy has, if the other copy has never seen it", () => {
    expectEitherWay({ records, marks: [mark(1, 10)] }, { marks: [mark(1, 9)] }, records);
  });

  test("a merge drops and counts an old copy's record if the other copy started empty after that record was written", () => {
    expectEitherWay({ records, isOld: true }, { since: 15 }, [], { outdated: 1 });
  });

  test("a merge drops a record if the other copy has seen that record and has since removed it", () => {
    expectEitherWay({ records }, { marks: [mark(1, 10)] }, []);
  });

  test("a merge drops a copy's record as a possible loss if the copy missed a later delete whose key is no longer known", () => {
    expectEitherWay({ records }, { marks: [mark(2, 20, 10)] }, [], { doubted: 1 });
  });

  test("a merge keeps a copy's record if the only delete that the copy missed is older than the record", () => {
    expectEitherWay({ records }, { marks: [mark(2, 20, 9)] }, records);
  });

  test("a merge keeps a copy's tombstone even if the copy missed a later delete whose key is no longer known", () => {
    const tombstones = [record(10, { kind: "deleted" })];
    expectEitherWay({ records: tombstones }, { marks: [mark(2, 20, 20)] }, tombstones);
  });

  test("a merge stores an expired value as a tombstone", () => {
    const expired = record(10, { expiresAtMs: clockAt(0) });
    expect(merged({}, { records: [expired] }).records).toMatchObject([{ kind: "expired" }]);
  });
});

describe("merging two versions of a key", () => {
  const [early, late] = [record(10), record(20, { term: 2 })];
  const marks = [mark(1, 10), mark(2, 20)];
  const guess = { ...late, guessedSince: 5 };

  test("a merge changes nothing if both copies have the same version of a key", () => {
    expectEitherWay({ records: [early], marks }, { records: [early], marks }, [early]);
  });

  test.each([
    ["neither", []],
    ["each", marks],
  ])(
    "in a merge, the version of a key with the later timestamp wins if %s copy has seen the other copy's version",
    (_, seen) => {
      expectEitherWay({ records: [early], marks: seen }, { records: [late], marks: seen }, [late]);
    },
  );

  test("in a merge, an older version of a key wins if its copy has already seen the newer version", () => {
    expectEitherWay({ records: [early], marks }, { records: [late] }, [early]);
  });

  test("in a merge, a touch() of a key wins over the key's original write, but loses to a delete", () => {
    const touched = record(10, { touched: 30 });
    const deleted = record(20, { kind: "deleted" });
    expectEitherWay({ records: [touched] }, { records: [early] }, [touched]);
    expectEitherWay({ records: [touched] }, { records: [deleted] }, [deleted]);
  });

  test("a merge undoes a write that assumed its key was absent, if an older copy has a value for that key", () => {
    expectEitherWay({ records: [early], since: 4 }, { records: [guess], since: 5 }, [early], {
      undone: 1,
    });
  });

  test.each([
    ["a value from a copy that opened at the same time", { records: [early], since: 5 }, 0],
    ["a tombstone", { records: [record(10, { kind: "deleted" })] }, 0],
    ["a value from an outdated copy", { records: [early], isOld: true }, 0],
    [
      "a write that made the same assumption in a copy that opened later",
      { records: [record(30, { guessedSince: 6 })] },
      1,
    ],
  ])("in a merge, a write that assumed its key was absent wins over %s", (_, other, undone) => {
    expectEitherWay(other, { records: [guess], since: 5 }, [guess], { undone });
  });
});

test.each([
  ["is dropped if it comes from a disk", { isRecovered: true }, {}, 1],
  ["is kept if its copy has stayed in a running process's memory", {}, {}, 0],
  [
    "is kept if the other copy opened empty after the value was written",
    { isRecovered: true },
    { since: 15 },
    0,
  ],
])(
  "in a merge, a value that predates the oldest history that the other copy remembers %s",
  (_, own, other, tooOld) => {
    const records = [record(10)];
    const expected = tooOld > 0 ? [] : records;
    expectEitherWay({ records, ...own }, { foldedUntil: 20, ...other }, expected, { tooOld });
  },
);

test("a merge counts no loss for dropping a value that predates the other copy's remembered history, if both copies saw a later write", () => {
  const marks = [mark(2, 30)];
  const returning = { records: [record(10)], isRecovered: true, marks };
  expectEitherWay(returning, { foldedUntil: 20, marks }, []);
});

test("a copy loaded from disk treats all of its records as seen, even a tombstone whose version vector entry was pruned", () => {
  const copy = copyOf({ records: [record(10, { kind: "deleted" })], foldedUntil: 20 });
  copy.onLoaded();
  expect(copy.isAllSeen()).toBe(true);
});

describe("merging a clear", () => {
  const clear = record(20, { kind: "deleted", key: keyOfPrefix("k"), term: 2 });

  test("merging a clear(prefix) removes the other copy's values only if they have the prefix and predate the clear", () => {
    const spared = [record(10, { key: "other" }), record(30, { key: "k2" })];
    expectEitherWay({ records: [clear] }, { records: [record(11), ...spared] }, [clear, ...spared]);
  });

  test("merging a clear(prefix) also removes a value that both copies have, and keeps keys outside the prefix", () => {
    const spared = record(11, { key: "other" });
    const shared = [record(10), spared];
    const other = { records: [clear, ...shared], marks: [mark(1, 11)] };
    expect(merged({ records: shared }, other).records).toEqual([clear, spared]);
  });

  test("a merge keeps a write that assumed its key was absent, if clear(prefix) had already removed the other copy's value", () => {
    const records = [clear, record(30, { term: 2, guessedSince: 5 })];
    expectEitherWay({ records: [record(10)] }, { records, since: 5 }, records);
  });
});

describe("the expiry time of a version that both copies have", () => {
  const expiring = (inMs: number) => [record(10, { expiresAtMs: clockAt(inMs) })];

  test.each([
    [
      "a merge keeps the local expiry time of a value when both copies are from running processes",
      {},
      {},
      500,
      1_000,
    ],
    [
      "a merge keeps the local expiry time of a value when both copies were loaded from disk",
      { isRecovered: true },
      { isRecovered: true },
      500,
      1_000,
    ],
    [
      "a merge prefers a running copy's expiry time for a value to an expiry time that was loaded from disk",
      { isRecovered: true },
      {},
      1_101,
      1_101,
    ],
    [
      "a merge takes a value's expiry time from the other copy after the local clock has jumped",
      { isDoubtful: true },
      {},
      899,
      899,
    ],
    [
      "a merge keeps the local expiry time of a value if the other copy's differs by at most 100 ms",
      { isDoubtful: true },
      {},
      900,
      1_000,
    ],
  ])("%s", (_, own, other, otherMs, expectedMs) => {
    const { copy, records } = merged(
      { ...own, records: expiring(1_000) },
      { ...other, records: expiring(otherMs) },
    );
    expect(records).toEqual(expiring(expectedMs));
    expect(copy.isDoubtful).toBe(false);
  });
});

describe("before the last page of a merge", () => {
  const marks = [mark(1, 10)];

  test("a complete copy buffers a merge's records and write results until the last batch arrives", () => {
    const dropped = record(5, { key: "dropped" });
    const copy = copyOf({ records: [dropped] });
    const state = () => [recordsIn(copy), copy.receipts.all(), copy.summary.marks];
    const merge = new Merge(copy, summary({ marks }));
    merge.add(page({ records: [record(10)], receipts: [receipt(1)] }), 0);
    expect(state()).toEqual([[dropped], [], []]);
    merge.add(page({ isLast: true }), 0);
    expect(state()).toEqual([[record(10)], [receipt(1)], marks]);
  });

  test("an incomplete copy applies each batch of a merge immediately, but updates its version vector only after the last batch", () => {
    const copy = copyOf({ isComplete: false });
    new Merge(copy, summary({ marks })).add(page({ records: [record(10)] }), 0);
    expect(recordsIn(copy)).toEqual([record(10)]);
    expect(copy.summary).toMatchObject({ isComplete: false, marks: [] });
  });

  test("a merge reports its buffered records and write results to the memory guard, but not the records that the local copy already has", () => {
    const copy = copyOf({ records: [record(10)] });
    const growths: number[] = [];
    copy.usage.guard.onGrown = (bytes) => growths.push(bytes);
    const merge = new Merge(copy, summary());
    merge.add(page({ records: [record(10), record(11, { key: "new" })] }), 0);
    merge.add(page({ receipts: [receipt(1)] }), 0);
    expect(growths).toEqual([104, 100]);
  });

  test.each([
    [
      "applies its buffered records and write results if they are large and little heap is free",
      HARMLESS_BYTES + 1,
      true,
      1,
    ],
    ["keeps buffering records and write results if they are small", HARMLESS_BYTES, true, 0],
    [
      "keeps buffering records and write results if enough heap is free",
      HARMLESS_BYTES + 1,
      false,
      0,
    ],
  ])("before its last batch arrives, a merge %s", (_, bytes, isHeapShort, takenCount) => {
    const copy = copyOf();
    Object.assign(copy.usage.guard, { isHeapShort, onGrown: () => {} });
    const value = "x".repeat(bytes - sizeOf(record(10)) - 100);
    new Merge(copy, summary()).add(
      page({ records: [record(10)], receipts: [receipt(1, { value })] }),
      0,
    );
    expect([copy.records.size, copy.receipts.all().length]).toEqual([takenCount, takenCount]);
  });
});
