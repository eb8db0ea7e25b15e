import { expect, test } from "vitest";
import { receipt } from "../../../../test/support/store/items.js";
import type { Receipt } from "../model/store-frames.js";
import { Receipts } from "./receipts.js";

function holding(...all: Receipt[]): Receipts {
  const receipts = new Receipts({ receiptBytes: 0 });
  for (const each of all) receipts.add(each, 0);
  return receipts;
}

function idsIn(receipts: Receipts): number[] {
  return receipts.all().map(({ answer }) => answer.id);
}

test("a stored write result is found only by its own caller and call id", () => {
  const receipts = holding(receipt(5));
  expect(receipts.find(1, 5)).toEqual(receipt(5));
  expect([receipts.find(2, 5), receipts.find(1, 6)]).toEqual([undefined, undefined]);
});

test("a write result received from another copy expires according to its original age, unless its caller has a newer stored result", () => {
  const idsAfter = (id: number): number[] => {
    const receipts = holding(receipt(5));
    receipts.add({ ...receipt(id), ageMs: 59_000 }, 0);
    receipts.dropIdle(1_000);
    return idsIn(receipts);
  };
  expect([4, 5].map(idsAfter)).toEqual([[5, 4], []]);
});

test("a merge does not restore stored write results that have expired", () => {
  const receipts = holding(receipt(5));
  receipts.dropIdle(60_000);
  receipts.merge([receipt(5), receipt(6)], 60_000);
  expect(idsIn(receipts)).toEqual([6]);
});

test("a shard drops a caller's stored write results for calls older than its oldest pending call, and keeps all other results", () => {
  const receipts = holding(receipt(2), receipt(3), receipt(4), receipt(1, { caller: 2 }));
  receipts.release({ caller: 1, oldestId: 3 });
  expect(idsIn(receipts)).toEqual([3, 4, 1]);
});

test("`Receipts.release` returns whether it dropped any of the caller's stored write results", () => {
  const receipts = holding(receipt(5));
  const results = [5, 6, 6].map((oldestId) => receipts.release({ caller: 1, oldestId }));
  expect(results).toEqual([false, true, false]);
  expect(receipts.release({ caller: 2, oldestId: 9 })).toBe(false);
});

test("storing a write's result for deduplication drops the same caller's results for calls that have completed", () => {
  expect(idsIn(holding(receipt(1), receipt(2, { oldestId: 2 })))).toEqual([2]);
});

test("a shard does not store the result of a write whose caller has stopped waiting, and drops that caller's earlier results", () => {
  expect(idsIn(holding(receipt(1), receipt(2, { oldestId: 3 })))).toEqual([]);
});

test("a completed call stays marked as completed when a delayed message from its caller says that it is still pending", () => {
  const receipts = holding(receipt(5, { oldestId: 5 }));
  receipts.release({ caller: 1, oldestId: 2 });
  expect([4, 5].map((id) => receipts.hasEnded(1, id))).toEqual([true, false]);
});

test("a shard's list of committed write results omits a write that is still pending", () => {
  const receipts = holding({ ...receipt(1), isPending: true }, receipt(2));
  expect(receipts.committed()).toEqual([receipt(2)]);
});

test("a merge adds missing write results, but does not replace the results that the copy has", () => {
  const own = receipt(1, { value: "own" });
  const receipts = holding(own);
  receipts.merge([receipt(1, { value: "undone" }), receipt(2)], 0);
  expect(receipts.all()).toEqual([own, receipt(2)]);
});

test("deleting a stored write result that has been replaced does not remove its replacement", () => {
  const [replaced, present] = [receipt(1), receipt(1)];
  const receipts = holding(replaced, present);
  receipts.delete(replaced);
  receipts.delete(receipt(1, { caller: 2 }));
  expect(idsIn(receipts)).toEqual([1]);
  receipts.delete(present);
  expect(idsIn(receipts)).toEqual([]);
});

test("the byte counts of a copy and of its store track the size of the stored write results", () => {
  const usage = { receiptBytes: 1_000 };
  const receipts = new Receipts(usage);
  for (const each of [receipt(1), receipt(2, { value: "a" }), receipt(2, { value: "abc" })])
    receipts.add(each, 0);
  expect([receipts.bytes, usage.receiptBytes]).toEqual([203, 1_203]);
  receipts.release({ caller: 1, oldestId: 3 });
  expect([receipts.bytes, usage.receiptBytes]).toEqual([0, 1_000]);
});

test("a shard stops storing write results when it has more than 512 MiB of them", () => {
  const value = "x".repeat(2 ** 20 - 100);
  const all = Array.from({ length: 520 }, (_, id) => receipt(id, { value }));
  expect(holding(...all).bytes).toBe(513 * 2 ** 20);
});

test("a caller's stored write results are kept for the maximum call timeout after its latest write", () => {
  const receipts = holding(receipt(1));
  receipts.add(receipt(2), 500);
  receipts.dropIdle(60_499);
  expect(idsIn(receipts)).toEqual([1, 2]);
  receipts.dropIdle(60_500);
  expect(idsIn(receipts)).toEqual([]);
});

test("a shard still treats an idle caller's old calls as completed after their stored results expire, and accepts new calls", () => {
  const receipts = holding(receipt(7), receipt(3));
  receipts.dropIdle(60_000);
  expect([7, 8].map((id) => receipts.hasEnded(1, id))).toEqual([true, false]);
  receipts.add(receipt(8), 60_000);
  expect(idsIn(receipts)).toEqual([8]);
});

test("a caller that is locked out by a forged, huge call id is accepted again one minute after its first rejected call", () => {
  const receipts = holding(receipt(2 ** 40));
  receipts.dropIdle(60_000);
  for (const now of [100_000, 159_999]) {
    receipts.onDelayedDuplicate(1, now);
    receipts.dropIdle(now);
    expect(receipts.hasEnded(1, 5)).toBe(true);
  }
  receipts.dropIdle(160_000);
  expect(receipts.hasEnded(1, 5)).toBe(false);
});

test("a shard remembers which calls have completed for at most 1,024 idle callers, and forgets the oldest caller first", () => {
  const receipts = holding(...Array.from({ length: 1_025 }, (_, caller) => receipt(1, { caller })));
  receipts.dropIdle(60_000);
  expect([0, 1].map((caller) => receipts.hasEnded(caller, 1))).toEqual([false, true]);
});
