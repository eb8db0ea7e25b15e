import { expect, test } from "vitest";
import { mark, receipt, record, summary } from "../../../../test/support/store/items.js";
import { emptyUsage } from "../../../../test/support/store/usage.js";
import { Copy } from "../copy/copy.js";
import { NO_TERM } from "../copy/floor.js";
import { clockAt } from "../model/store-frames.js";
import { forgotten } from "../model/store-record.js";
import { BackupFeed } from "./backup-feed.js";

/**
 * The holder's description of its copy, as sent to the backup. The holder writes under the version-vector entry
 * (`term`) 1, and has committed its writes up to timestamp 10.
 */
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

test("a backup waits for the last page of a resync before it drops the records and cached write results that its holder lacks", () => {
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
  [
    "keeps a write that is newer than the record in the holder's snapshot",
    record(12),
    [record(5)],
    12,
  ],
  ["keeps a new write whose key is absent from the holder's snapshot", record(12), [], 12],
  ["replaces a write with a newer record from the holder's snapshot", record(12), [record(13)], 13],
  [
    "replaces an earlier holder's rolled-back write with the record in the holder's snapshot",
    record(12, { term: 2 }),
    [record(5)],
    5,
  ],
])("during a resync, a backup %s", (_, own, records, k) => {
  const { page, stamps } = backupWith(own);
  page({ records });
  expect(stamps()).toEqual({ k });
});

test.each([
  ["same", { a: 5 }, false],
  ["resync", {}, true],
])(
  "a full resync replaces a backup's records and revalidates its expiry times, but a frame that only says the copies match does neither (frame kind: %s)",
  (kind, left, isChecked) => {
    const { copy, page, stamps } = backupWith(A, B);
    copy.onClockStepped();
    page({ kind, records: [B] });
    expect([stamps(), copy.digest !== undefined]).toEqual([{ ...left, b: 6 }, isChecked]);
  },
);

test("a backup keeps the records that a resync identifies only by hash, even when the hashes span several frames", () => {
  const { page, stamps } = backupWith(A, B, record(7));
  page({ names: namesOf(A), isLast: false });
  expect(page({ names: namesOf(B), isFirst: false })).toBe(true);
  expect(stamps()).toEqual({ a: 5, b: 6 });
});

test.each([
  ["a record that the backup has", [A], { names: namesOf(A), isLast: false }, false],
  ["more records than the backup has", [A], { names: namesOf(A, B), isLast: false }, true],
  ["a newer version than the backup has", [record(4)], { names: namesOf(record(5)) }, true],
  ["a key that the backup lacks", [A], { names: [{ ...namesOf(A)[0], keyHash: 1 }] }, true],
  [
    "a version that a later write replaced at the backup",
    [record(12)],
    { names: namesOf(record(5)) },
    false,
  ],
  [
    "one replaced record and one that the backup lacks",
    [record(12)],
    { names: namesOf(record(5), A) },
    true,
  ],
])(
  "a backup requests a full resync only if the holder sends the hash of a record that the backup lacks (hashes sent for %s)",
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
  "a resync corrects a backup's expiry time only if a load from disk or a clock step left it over 100 ms off (after %s(), holder: %i, backup: 1000 becomes %i)",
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

test("a write advances a backup's version vector only after the resync, and only if the current holder made the write", () => {
  const { copy, feed, page } = backupWith();
  feed.onWrite(record(9, { term: NO_TERM }), 0);
  feed.onWrite(record(11), 0);
  expect(copy.summary.marks).toEqual([]);
  page();
  feed.onWrite(record(12), 0);
  feed.onWrite(record(13, { term: 2 }), 0);
  expect(copy.summary.marks).toEqual([mark(1, 12)]);
});

test("a backup applies a touch (an expiry update sent without the value) only if it already has that version of the value", () => {
  const touch = record(5, { kind: "touched", touched: 9 });
  expect(backupWith(record(5)).feed.withValue(touch)).toEqual(record(5, { touched: 9 }));
  for (const own of [A, record(4), record(5, { kind: "expired" })])
    expect(backupWith(own).feed.withValue(touch)).toBeUndefined();
});

test("a backup applies its holder's evictions only after a resync completes, and never evicts a newer version of a key", () => {
  const { copy, feed, page, stamps } = backupWith(A, record(8));
  for (const each of [A, B, record(7)]) feed.onWrite(forgotten(each), 0);
  expect(stamps()).toEqual({ a: 5, k: 8 });
  page({ kind: "same" });
  expect([stamps(), copy.summary.marks]).toEqual([{ k: 8 }, HOLDER.marks]);
});

test("a backup treats a nearly expired value as expired when a holder that sends no version vector drops the value", () => {
  const own = record(5, { expiresAtMs: clockAt(4_000) });
  const { copy, feed, page } = backupWith(own);
  const changes = [];
  page({ kind: "same", summary: summary() });
  copy.logTo({ add: (change) => changes.push(change) });
  feed.onWrite(forgotten(own), 0);
  expect(changes).toMatchObject([{ type: "forget", record: { kind: "expired" } }]);
  expect(copy.summary.marks).toEqual([mark(NO_TERM, 5)]);
});

test("a member's copy of a shard that it serves itself rejects writes and resyncs from another holder", () => {
  const { copy, feed, page } = backupWith();
  copy.setHeld(true);
  expect(() => feed.onWrite(A, 0)).toThrow("takes no write");
  expect(() => page()).toThrow("takes no resync");
});

test("a resync's name keeps only its own record, and not that of a key with the same hash", () => {
  const [kept, gone] = [record(5, { key: "user:82292" }), record(6, { key: "user:161420" })];
  const { page, stamps } = backupWith(kept, gone);
  page({ names: namesOf(kept) });
  expect(stamps()).toEqual({ "user:82292": 5 });
});

test("a repeated delete in an atomic store outlasts the old value in a page of the resync", () => {
  const copy = new Copy(0, { ...emptyUsage(), isAtomic: true }, undefined);
  const deletion = record(12, { kind: "deleted", value: undefined });
  copy.commit(deletion);
  const feed = new BackupFeed(copy);
  feed.onWrite(deletion, 0);
  feed.onPage({ ...WHOLE, records: [record(5)] }, 0);
  expect(copy.records.size).toBe(0);
});
