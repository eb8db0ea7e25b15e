import { expect, test } from "vitest";
import { mark, receipt, record, summary } from "../../../../test/support/store/items.js";
import { emptyUsage } from "../../../../test/support/store/usage.js";
import { NO_TERM } from "../compat/floor.js";
import { Copy } from "../copy/copy.js";
import { clockAt } from "../model/store-frames.js";
import { forgotten } from "../model/store-record.js";
import { BackupFeed } from "./backup-feed.js";

/** The holder is in term 1, and has committed the stamps up to 10. */
const HOLDER = summary({ openTerm: 1, marks: [mark(1, 10)] });
const WHOLE = {
  kind: "resync",
  summary: HOLDER,
  records: [],
  receipts: [],
  isFirst: true,
  isLast: true,
};
const [A, B] = [record(5, { key: "a" }), record(6, { key: "b" })];

function backupWith(...records) {
  const copy = new Copy(0, emptyUsage(), undefined);
  for (const each of records) copy.put(each);
  const feed = new BackupFeed(copy);
  const page = (fields = {}) => feed.onPage({ ...WHOLE, ...fields }, 0);
  const stamps = () =>
    Object.fromEntries(copy.records.keys().map((key) => [key, copy.records.get(key).stamp]));
  return { copy, feed, page, stamps };
}

function namesOf(...records) {
  const names = [];
  backupWith(...records).copy.records.eachName((name) => void names.push({ ...name }));
  return names;
}

test("a resync drops the records and receipts that the holder lacks, but only after its last page", () => {
  const { copy, page, stamps } = backupWith(A, B, record(20, { term: 2 }));
  copy.receipts.add(receipt(1), 0);
  expect(page({ isFirst: false }), "a page without a beginning").toBe(false);
  expect(page({ records: [A], isLast: false })).toBe(false);
  expect([stamps(), copy.versions.isComplete]).toEqual([{ a: 5, b: 6, k: 20 }, false]);
  copy.remove(B);
  expect(page({ receipts: [receipt(2)], isFirst: false })).toBe(true);
  expect([stamps(), copy.versions.isComplete]).toEqual([{ a: 5 }, true]);
  expect(copy.receipts.all()).toMatchObject([receipt(2)]);
});

test.each([
  ["a write that is ahead of its page stays", record(12), [record(5)], 12],
  ["a write that no page has stays", record(12), [], 12],
  ["a later page replaces a write", record(12), [record(13)], 13],
  ["an undone write of another term goes", record(12, { term: 2 }), [record(5)], 5],
])("during a resync, %s", (_, own, records, k) => {
  const { page, stamps } = backupWith(own);
  page({ records });
  expect(stamps()).toEqual({ k });
});

test.each([
  ["same", { a: 5 }, false],
  ["resync", {}, true],
])(
  "a 'resync' page drops unsent records and confirms expiry times, but a 'same' page does not: %s",
  (kind, left, isChecked) => {
    const { copy, page, stamps } = backupWith(A, B);
    copy.onClockStepped();
    page({ kind, records: [B] });
    expect([stamps(), copy.digest !== undefined]).toEqual([{ ...left, b: 6 }, isChecked]);
  },
);

test("a resync keeps the records that the holder lists by name, even across several pages", () => {
  const { page, stamps } = backupWith(A, B, record(7));
  page({ names: namesOf(A), isLast: false });
  expect(page({ names: namesOf(B), isFirst: false })).toBe(true);
  expect(stamps()).toEqual({ a: 5, b: 6 });
});

test.each([
  ["as many as it has", [A], { names: namesOf(A), isLast: false }, false],
  ["more than it has", [A], { names: namesOf(A, B), isLast: false }, true],
  ["a later version", [record(4)], { names: namesOf(record(5)) }, true],
  ["another key", [A], { names: [{ ...namesOf(A)[0], keyHash: 1 }] }, true],
  ["a replaced version", [record(12)], { names: namesOf(record(5)) }, false],
  ["a replaced and a missing one", [record(12)], { names: namesOf(record(5), A) }, true],
])(
  "a backup requests all records only if it lacks a record that the holder named (named: %s)",
  (_, own, fields, needsAll) => {
    const { feed, page } = backupWith(...own);
    expect(page(fields)).toBe(!needsAll && fields.isLast !== false);
    expect(feed.needsAll).toBe(needsAll);
  },
);

test.each([
  ["onLoaded", 1_101, 1_101],
  ["onClockStepped", 899, 899],
  ["onLoaded", 1_100, 1_000],
  ["onExpiriesChecked", 5_000, 1_000],
])(
  "after %s, a resync that names an expiry of %i leaves a local expiry of 1000 at %i",
  (event, expiresAtMs, expected) => {
    const own = record(5, { expiresAtMs: 1_000 });
    const { copy, page } = backupWith(own);
    copy[event]();
    page({ names: [{ ...namesOf(own)[0], expiresAtMs }] });
    expect(copy.records.get("k")).toEqual({ ...own, expiresAtMs: expected });
  },
);

test("a backup ignores a duplicate or older write", () => {
  const { copy, feed, stamps } = backupWith(record(8), A);
  for (const stamp of [7, 8]) feed.onWrite(record(stamp, { value: "repeat" }), 0);
  for (const key of ["a", "b"]) feed.onWrite(record(6, { key }), 0);
  expect([copy.records.get("k").value, stamps()]).toEqual(["v", { a: 6, b: 6, k: 8 }]);
});

test("a write advances the backup's version vector only if the backup is in sync and the write is from the holder's term", () => {
  const { copy, feed, page } = backupWith();
  feed.onWrite(record(9, { term: NO_TERM }), 0);
  feed.onWrite(record(11), 0);
  expect(copy.summary.marks).toEqual([]);
  page();
  feed.onWrite(record(12), 0);
  feed.onWrite(record(13, { term: 2 }), 0);
  expect(copy.summary.marks).toEqual([mark(1, 12)]);
});

test("a touch without a value is completed only from the local value with the same stamp", () => {
  const touch = record(5, { kind: "touched", touched: 9 });
  expect(backupWith(record(5)).feed.withValue(touch)).toEqual(record(5, { touched: 9 }));
  for (const own of [A, record(4), record(5, { kind: "expired" })])
    expect(backupWith(own).feed.withValue(touch)).toBeUndefined();
});

test("a backup forgets records only after its resync completes, and never forgets a newer version", () => {
  const { copy, feed, page, stamps } = backupWith(A, record(8));
  for (const each of [A, B, record(7)]) feed.onWrite(forgotten(each), 0);
  expect(stamps()).toEqual({ a: 5, k: 8 });
  page({ kind: "same" });
  expect([stamps(), copy.summary.marks]).toEqual([{ k: 8 }, HOLDER.marks]);
});

test("if the holder has no terms, a value forgotten just before its expiry is recorded as expired and seen", () => {
  const own = record(5, { expiresAtMs: clockAt(4_000) });
  const { copy, feed, page } = backupWith(own);
  const changes = [];
  page({ kind: "same", summary: summary() });
  copy.logTo({ add: (change) => changes.push(change) });
  feed.onWrite(forgotten(own), 0);
  expect(changes).toMatchObject([{ type: "forget", record: { kind: "expired" } }]);
  expect(copy.summary.marks).toEqual([mark(NO_TERM, 5)]);
});

test("the copy of a locally open shard rejects writes and resyncs from another holder", () => {
  const { copy, feed, page } = backupWith();
  copy.setHeld(true);
  expect(() => feed.onWrite(A, 0)).toThrow("takes no write");
  expect(() => page()).toThrow("takes no resync");
});
