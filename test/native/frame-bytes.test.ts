// Frames are split by the estimated size of their records, and the estimate is never below the bytes sent.

import { expect, test } from "vitest";
import { ByteWriter } from "../../src/base/protobuf/byte-writer.js";
import { writeSent } from "../../src/membership/codec/native-record-codec.js";
import { FRAME_BYTES, frameBatches } from "../../src/membership/core/replication/frame-batches.js";
import type { SentRecord } from "../../src/membership/core/table/member-record.js";
import { MEMBER_KIND } from "../../src/membership/core/table/member-replication.js";
import { mostBytesOf } from "../../src/membership/core/table/record-size.js";
import { addressOf, nativeRecord } from "../support/native-records.js";

/** The delta of a member that deleted `count` long keys from its metadata. */
function withoutKeys(index: number, count: number): SentRecord {
  const deletedKeys = Array.from({ length: count }, (_, key) => `${key}`.padEnd(200, "ü"));
  return { ...nativeRecord(addressOf(index), { version: 3 }), sinceVersion: 2, deletedKeys };
}

function sentBytes(records: readonly SentRecord[]): number {
  const writer = new ByteWriter();
  for (const record of records) writeSent(writer, record);
  return writer.length;
}

test("deleted keys count towards the size of a record", () => {
  const record = withoutKeys(1, 20);
  expect(sentBytes([record])).toBeGreaterThan(20 * 200);
  expect(mostBytesOf(record)).toBeGreaterThanOrEqual(sentBytes([record]));
});

test("records with many deleted keys are split across frames", () => {
  const records = Array.from({ length: 10 }, (_, index) => withoutKeys(index, 20));
  expect(sentBytes(records)).toBeGreaterThan(FRAME_BYTES);
  for (const { begin, end } of frameBatches(MEMBER_KIND, records, records.length)) {
    expect(sentBytes(records.slice(begin, end))).toBeLessThanOrEqual(FRAME_BYTES);
  }
});
