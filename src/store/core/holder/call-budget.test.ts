import { expect, test } from "vitest";
import { CallBudget } from "./call-budget.js";

test("a holder postpones shard scans while a large clear() awaits the backup's acknowledgement, but not while a small clear() does", () => {
  const callBudget = new CallBudget({ onGrown: () => {} }, (call) => call());
  const job = { channel: {}, call: { operation: { name: "clear", key: "" } } };
  callBudget.add(job);
  const mayScanBeside = (recordCount: number): boolean => {
    callBudget.setPending(job, recordCount, true);
    const mayScan = callBudget.tryScan(1);
    callBudget.setPending(job, recordCount, false);
    return mayScan;
  };
  expect([20_000, 10].map(mayScanBeside)).toEqual([false, true]);
});

test.each([
  [false, 128],
  [true, 32],
])(
  "a holder refuses further calls from a link that has queued too many bytes, but accepts calls from other links (low heap: %s, queued: %i MiB)",
  (isHeapShort, count) => {
    const callBudget = new CallBudget({ isHeapShort, onGrown: () => {} }, (call) => call());
    const job = { channel: {}, call: { operation: { key: "k", value: "x".repeat(2 ** 20) } } };
    for (let left = count; left > 0; left -= 1) callBudget.add(job);
    expect([callBudget.hasRoomFor(job.channel), callBudget.hasRoomFor({})]).toEqual([false, true]);
    callBudget.remove(job);
    expect(callBudget.hasRoomFor(job.channel)).toBe(true);
  },
);
