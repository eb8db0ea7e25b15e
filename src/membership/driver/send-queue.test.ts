import { expect, test } from "vitest";
import { nativeRecord } from "../../../test/support/native-records.js";
import type { Rumors } from "../core/links/frames.js";
import type { Records } from "../core/replication/exchange-frames.js";
import { wholeRecord } from "../core/table/own-member.js";
import { SendQueue } from "./send-queue.js";

test("a link's send queue yields rumor frames before member list frames, and keeps each kind in order", () => {
  const records = (seq: number): Records => ({
    type: "records",
    seq,
    records: [],
    last: true,
  });
  const rumors = (first: boolean): Rumors => ({
    type: "rumors",
    records: [],
    first,
    unconfirmed: false,
  });
  const waiting = new SendQueue();
  const [one, two, three, four] = [records(1), records(2), rumors(true), rumors(false)];
  for (const frame of [one, three, two, four]) waiting.add(frame);
  expect(waiting.length).toBe(4);
  expect([waiting.take(), waiting.take(), waiting.take(), waiting.take()]).toEqual([
    three,
    four,
    one,
    two,
  ]);
  expect([waiting.take(), waiting.length]).toEqual([undefined, 0]);
});

test("a link's send queue counts the metadata of rumors towards its byteLength, but not the metadata in member list frames", () => {
  const value = "x".repeat(60_000);
  const record = wholeRecord({
    ...nativeRecord("10.0.0.2:7946"),
    metadata: new Map([["key", { value, version: 1 }]]),
  });
  const waiting = new SendQueue();
  waiting.add({ type: "records", seq: 1, records: [record], last: true });
  expect(waiting.byteLength).toBeLessThan(1_000);
  waiting.add({ type: "rumors", records: [record], first: false, unconfirmed: false });
  expect(waiting.byteLength).toBeGreaterThan(60_000);
  while (waiting.take() !== undefined);
  expect(waiting.byteLength).toBe(0);
});
