// Tests that lists are split into frames by count and by size, and that no record is lost or repeated.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import type { MemberRecord } from "../table/member-record.js";
import { FRAME_BYTES, frameBatches, maxBytesOf } from "./frame-batches.js";

function recordOf(index: number, bytes: number): MemberRecord {
  const metadata = new Map([["blob", { value: "x".repeat(bytes), version: 1 }]]);
  return { ...nativeRecord(`10.0.0.${index}:7946`), metadata };
}

test("splitting an empty list of member records into frames yields one empty frame", () => {
  expect([...frameBatches([], 8)]).toEqual([{ begin: 0, end: 0 }]);
});

test("frameBatches covers the whole list of records in order, and only a batch with a single record may exceed the frame size", async () => {
  const sizes = fc.array(fc.integer({ min: 0, max: 40_000 }), { maxLength: 40 });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 1, max: 9 }), (bytes, most) => {
      const records = bytes.map((size, index) => recordOf(index, size));
      let reached = 0;
      for (const { begin, end } of frameBatches(records, most)) {
        expect(begin).toBe(reached);
        reached = end;
        const batch = records.slice(begin, end);
        expect(batch.length).toBeLessThanOrEqual(most);
        const total = batch.reduce((sum, record) => sum + maxBytesOf(record), 0);
        if (batch.length > 1) {
          expect(total).toBeLessThanOrEqual(FRAME_BYTES);
        }
        expect(batch.length > 0 || records.length === 0).toBe(true);
      }
      expect(reached).toBe(records.length);
    }),
  );
});

test("the size estimate of metadata text is at least its UTF-8 length", () => {
  expect(
    maxBytesOf(nativeRecord("a:1", { metadata: { text: "€".repeat(1_000) } })),
  ).toBeGreaterThan(3_000);
});
