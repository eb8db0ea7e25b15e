// A frame is cut by how many bytes its records take: that count is never below what is sent.

import { expect, test } from "vitest";
import type { SentRecord } from "../../src/core/membership/member-record.js";
import { MEMBER_KIND } from "../../src/core/membership/member-replication.js";
import { mostBytesOf } from "../../src/core/membership/record-size.js";
import { FRAME_BYTES, frameBatches } from "../../src/core/replication/frame-batches.js";
import { writeSent } from "../../src/wire/native/native-record-codec.js";
import { ByteWriter } from "../../src/wire/protobuf/byte-writer.js";
import { addressOf, nativeRecord } from "../support/native-records.js";

/** What one tells that has taken so many long keys out of its metadata. */
function withoutKeys(index: number, count: number): SentRecord {
  const deletedKeys = Array.from({ length: count }, (_, key) => `${key}`.padEnd(200, "ü"));
  return { ...nativeRecord(addressOf(index), { version: 3 }), sinceVersion: 2, deletedKeys };
}

function sentBytes(records: readonly SentRecord[]): number {
  const writer = new ByteWriter();
  for (const record of records) writeSent(writer, record);
  return writer.length;
}

test("keys that were deleted count among the bytes of a record", () => {
  const record = withoutKeys(1, 20);
  expect(sentBytes([record])).toBeGreaterThan(20 * 200);
  expect(mostBytesOf(record)).toBeGreaterThanOrEqual(sentBytes([record]));
});

test("records that tell of many deleted keys go in several frames", () => {
  const records = Array.from({ length: 10 }, (_, index) => withoutKeys(index, 20));
  expect(sentBytes(records)).toBeGreaterThan(FRAME_BYTES);
  for (const { begin, end } of frameBatches(MEMBER_KIND, records, records.length)) {
    expect(sentBytes(records.slice(begin, end))).toBeLessThanOrEqual(FRAME_BYTES);
  }
});
