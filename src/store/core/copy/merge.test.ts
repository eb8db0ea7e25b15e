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
      losses: { doubted: 0, tooOld: 0, undone: 0, revived: 0, ...losses },
      hasChanged,
    });
  }
}

describe("merging a record that one copy lacks", () => {
  const records = [record(10)];

  test("keeps the record if the copy that lacks it has never seen it", () => {
    expectEitherWay({ records, marks: [mark(1, 10)] }, { marks: [mark(1, 9)] }, records);
  });

  test("counts the record as revived if an old copy adds it to a copy that opened empty later", () => {
    expectEitherWay({ records, isOld: true }, { since: 15 }, records, { revived: 1 });
  });

  test("drops the record if the copy that lacks it has seen it", () => {
    expectEitherWay({ records }, { marks: [mark(1, 10)] }, []);
  });

  test("drops the record and counts it as doubted if a missed, forgotten delete may have been for its key", () => {
    expectEitherWay({ records }, { marks: [mark(2, 20, 10)] }, [], { doubted: 1 });
  });

  test("keeps the record if it is newer than the missed, forgotten delete", () => {
    expectEitherWay({ records }, { marks: [mark(2, 20, 9)] }, records);
  });

  test("keeps a tombstone despite a missed, forgotten delete", () => {
    const tombstones = [record(10, { kind: "deleted" })];
    expectEitherWay({ records: tombstones }, { marks: [mark(2, 20, 20)] }, tombstones);
  });

  test("stores an expired value as a tombstone", () => {
    const expired = record(10, { expiresAtMs: clockAt(0) });
    expect(merged({}, { records: [expired] }).records).toMatchObject([{ kind: "expired" }]);
  });
});

describe("merging two versions of a key", () => {
  const [early, late] = [record(10), record(20, { term: 2 })];
  const marks = [mark(1, 10), mark(2, 20)];
  const guess = { ...late, guessedSince: 5 };

  test("changes nothing if the versions are equal", () => {
    expectEitherWay({ records: [early], marks }, { records: [early], marks }, [early]);
  });

  test.each([
    ["neither", []],
    ["each", marks],
  ])("the later version wins if %s copy has seen the other copy's version", (_, seen) => {
    expectEitherWay({ records: [early], marks: seen }, { records: [late], marks: seen }, [late]);
  });

  test("a version that has replaced the other version wins, even with an earlier stamp", () => {
    expectEitherWay({ records: [early], marks }, { records: [late] }, [early]);
  });

  test("a touch wins over the write that it touched, but not over a delete", () => {
    const touched = record(10, { touched: 30 });
    const deleted = record(20, { kind: "deleted" });
    expectEitherWay({ records: [touched] }, { records: [early] }, [touched]);
    expectEitherWay({ records: [touched] }, { records: [deleted] }, [deleted]);
  });

  test("a value from a copy that opened earlier wins over a write that assumed the key was absent", () => {
    expectEitherWay({ records: [early], since: 4 }, { records: [guess], since: 5 }, [early], {
      undone: 1,
    });
  });

  test.each([
    ["a value from a copy of the same age", { records: [early], since: 5 }, 0],
    ["a tombstone", { records: [record(10, { kind: "deleted" })] }, 0],
    ["a value from an old copy", { records: [early], isOld: true }, 0],
    ["a younger copy's guess", { records: [record(30, { guessedSince: 6 })] }, 1],
  ])("a write that assumed the key was absent wins over %s", (_, other, undone) => {
    expectEitherWay(other, { records: [guess], since: 5 }, [guess], { undone });
  });
});

describe("a write based on a stale value, in a copy that forked at stamp 11", () => {
  const fork = mark(11, 11);
  const guess = record(50, { term: 3, guessedSince: 11 });
  const forked = { records: [guess], marks: [mark(1, 10), fork] };

  test.each([
    ["a missed write", { records: [record(20)] }],
    ["a missed delete", { records: [record(20, { kind: "deleted" })] }],
    ["a later fork", { records: [record(30, { guessedSince: 21 })], marks: [mark(21, 21)] }],
  ])("loses to %s", (_, other) => {
    expectEitherWay(forked, other, other.records, { undone: 1 });
  });

  describe("made ten minutes after the fork first served", () => {
    const SERVED_AT = 5e9;
    const marks = [...forked.marks, mark(SERVED_AT, 11)];
    const late = { ...guess, stamp: SERVED_AT + 6e8 };
    const missed = { records: [record(20)] };

    test.each([
      ["an old value", 11],
      ["the key's absence", summary().since],
    ])("wins over a missed write, even if it relies on %s", (_, guessedSince) => {
      const records = [{ ...late, guessedSince }];
      const earlier = [{ ...late, guessedSince, stamp: late.stamp - 1 }];
      expectEitherWay({ records, marks }, missed, records);
      expectEitherWay({ records: earlier, marks }, missed, missed.records, { undone: 1 });
    });

    test("still loses to a missed delete", () => {
      const records = [record(20, { kind: "deleted" })];
      expectEitherWay({ records: [late], marks }, { records }, records, { undone: 1 });
    });

    test("wins over a missed write if the fork is from release 0.5.0, which does not record when it first served", () => {
      expectEitherWay({ ...forked, records: [late] }, missed, [late]);
    });
  });

  test("loses to a missed delete whose tombstone has been forgotten", () => {
    expectEitherWay(forked, { marks: [mark(1, 20, 20)] }, [], { doubted: 1 });
  });

  test.each([
    ["a missed touch", { records: [record(10, { touched: 20 })] }],
    ["a missed write that has expired", { records: [record(20, { kind: "expired" })] }],
    ["a write of the same fork", { records: [record(20)], marks: [fork] }],
    ["a write of a copy that opened empty", { records: [record(20)], since: 15 }],
  ])("wins over %s", (_, other) => {
    expectEitherWay(forked, other, [guess]);
  });
});

test.each([
  ["goes if it comes from a disk", { isRecovered: true }, {}, 1],
  ["goes if it precedes its copy's fork", { marks: [mark(11, 11)] }, {}, 1],
  ["stays if its copy has kept running", {}, {}, 0],
  ["stays if the shard was lost since", { isRecovered: true }, { since: 15 }, 0],
])(
  "a value from a term that the other copy may have dropped from its version vector %s",
  (_, own, other, tooOld) => {
    const records = [record(10)];
    const expected = tooOld > 0 ? [] : records;
    expectEitherWay({ records, ...own }, { foldedUntil: 20, ...other }, expected, { tooOld });
  },
);

test("a value from a dropped term is removed without counting as a loss if the copies share a later term", () => {
  const marks = [mark(2, 30)];
  const returning = { records: [record(10)], isRecovered: true, marks };
  expectEitherWay(returning, { foldedUntil: 20, marks }, []);
});

test("a loaded copy counts as fully seen despite a tombstone from a dropped term, so a holder need not pull it", () => {
  const copy = copyOf({ records: [record(10, { kind: "deleted" })], foldedUntil: 20 });
  copy.onLoaded();
  expect(copy.isAllSeen()).toBe(true);
});

describe("merging a clear", () => {
  const clear = record(20, { kind: "deleted", key: keyOfPrefix("k"), term: 2 });

  test("removes only the other copy's earlier values that have the cleared prefix", () => {
    const spared = [record(10, { key: "other" }), record(30, { key: "k2" })];
    expectEitherWay({ records: [clear] }, { records: [record(11), ...spared] }, [clear, ...spared]);
  });

  test("also removes a value that both copies have, and keeps keys outside the prefix", () => {
    const spared = record(11, { key: "other" });
    const shared = [record(10), spared];
    const other = { records: [clear, ...shared], marks: [mark(1, 11)] };
    expect(merged({ records: shared }, other).records).toEqual([clear, spared]);
  });

  test("prevents a cleared value from overriding a later write that assumed the key was absent", () => {
    const records = [clear, record(30, { term: 2, guessedSince: 5 })];
    expectEitherWay({ records: [record(10)] }, { records, since: 5 }, records);
  });
});

describe("the expiry time of a version that both copies have", () => {
  const expiring = (inMs: number) => [record(10, { expiresAtMs: clockAt(inMs) })];

  test.each([
    ["is unchanged when both copies are from running processes", {}, {}, 500, 1_000],
    [
      "is unchanged when both copies were loaded from disk",
      { isRecovered: true },
      { isRecovered: true },
      500,
      1_000,
    ],
    [
      "is taken from a running copy if the local copy was loaded from disk",
      { isRecovered: true },
      {},
      1_101,
      1_101,
    ],
    [
      "is taken from the other copy after the local clock has jumped",
      { isDoubtful: true },
      {},
      899,
      899,
    ],
    [
      "is unchanged if the difference is within the transfer delay",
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

  test("a complete copy does not change", () => {
    const dropped = record(5, { key: "dropped" });
    const copy = copyOf({ records: [dropped] });
    const state = () => [recordsIn(copy), copy.receipts.all(), copy.summary.marks];
    const merge = new Merge(copy, summary({ marks }));
    merge.add(page({ records: [record(10)], receipts: [receipt(1)] }), 0);
    expect(state()).toEqual([[dropped], [], []]);
    merge.add(page({ isLast: true }), 0);
    expect(state()).toEqual([[record(10)], [receipt(1)], marks]);
  });

  test("an incomplete copy stores the records, but does not adopt the version vector", () => {
    const copy = copyOf({ isComplete: false });
    new Merge(copy, summary({ marks })).add(page({ records: [record(10)] }), 0);
    expect(recordsIn(copy)).toEqual([record(10)]);
    expect(copy.summary).toMatchObject({ isComplete: false, marks: [] });
  });

  test("the size of each page's buffered items, excluding known records, is reported to the memory guard", () => {
    const copy = copyOf({ records: [record(10)] });
    const growths: number[] = [];
    copy.usage.guard.onGrown = (bytes) => growths.push(bytes);
    const merge = new Merge(copy, summary());
    merge.add(page({ records: [record(10), record(11, { key: "new" })] }), 0);
    merge.add(page({ receipts: [receipt(1)] }), 0);
    expect(growths).toEqual([104, 100]);
  });

  test.each([
    ["are taken if they are large and the heap is short", HARMLESS_BYTES + 1, true, 1],
    ["wait if they are small", HARMLESS_BYTES, true, 0],
    ["wait if the heap has room", HARMLESS_BYTES + 1, false, 0],
  ])("records and receipts %s", (_, bytes, isHeapShort, takenCount) => {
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
