import { expect, test } from "vitest";
import { UNLIMITED_MEMORY } from "../../../base/system/process-memory.js";
import { mergeInto } from "../backup/local-copies.js";
import { MemoryGuard } from "../memory/memory-guard.js";
import { Slabs } from "../memory/slabs.js";
import { Copy } from "./copy.js";

/** A batch is its term, its first stamp and its writes. A write without a value deletes its key. */
function copyOf(batches, { since = 1, isComplete = true } = {}) {
  const guard = new MemoryGuard(UNLIMITED_MEMORY, undefined);
  const slabs = new Slabs(guard.memory, () => {});
  const usage = {
    guard,
    slabs,
    hashSeed: 1,
    isAtomic: true,
    recordBytes: 0,
    heldBytes: 0,
    receiptBytes: 0,
  };
  const copy = new Copy(0, usage, undefined);
  copy.raiseStamp(since);
  if (isComplete) copy.versions.beginEmpty(since, false);
  for (const [term, first, writes] of batches) {
    for (const [index, [key, value]] of Object.entries(writes).entries()) {
      const kind = value === undefined ? "deleted" : "value";
      const record = {
        kind,
        shard: 0,
        key,
        value,
        term,
        stamp: first + index,
        touched: 0,
        used: 0,
        guessedSince: 0,
        expiresAtMs: 0,
      };
      copy[isComplete ? "commit" : "put"](record);
    }
  }
  return copy;
}

const SHARED = [7, 10, { a: "0", b: "0", c: "0" }];

test.each([
  [
    "the history that went on wins whole over a rolled-back batch, whatever their clocks said",
    () => [
      copyOf([SHARED, [7, 90, { a: "-1", b: "1" }]]),
      copyOf([SHARED, [8, 20, { b: "-2", c: "2" }]]),
    ],
    { a: "0", b: "-2", c: "2" },
  ],
  [
    "the copy that was written last wins whole if each copy has a term of its own",
    () => [
      copyOf([SHARED, [8, 20, { a: "-1", b: "1" }]]),
      copyOf([SHARED, [9, 30, { b: "-2", c: "2" }]]),
    ],
    { a: "0", b: "-2", c: "2" },
  ],
  [
    "a later delete wins without a tombstone",
    () => [copyOf([SHARED]), copyOf([SHARED, [7, 20, { a: undefined }]])],
    { b: "0", c: "0" },
  ],
  [
    "the later batches at an unfinished backup are added to the whole copy",
    () => [copyOf([SHARED]), copyOf([[7, 20, { a: undefined, d: "4" }]], { isComplete: false })],
    { b: "0", c: "0", d: "4" },
  ],
  [
    "a copy that opened empty takes back the keys that it lacks",
    () => [copyOf([SHARED]), copyOf([[9, 60, { a: "new" }]], { since: 50 })],
    { a: "new", b: "0", c: "0" },
  ],
])("in an atomic store, %s", (_, makeCopies, expected) => {
  for (const [own, other] of [makeCopies(), makeCopies().reverse()]) {
    mergeInto(own, other, 0);
    const values = Array.from(own.records.all("value"), ({ key, value }) => [key, value]);
    expect(Object.fromEntries(values)).toEqual(expected);
  }
});
