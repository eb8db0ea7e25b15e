// Tests that the caching codec gives the same results as the uncached functions, even with cache collisions, and that
// it rejects bad input every time.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../base/core/limits.js";
import type { PeerRecord } from "../base/core/members/record.js";
import { RejectionCounter } from "../base/core/rejection.js";
import { decodeRecord, encodeRecord } from "./legacy-dialect.js";
import { LegacyRecordCache } from "./legacy-record-cache.js";

function record(index: number): PeerRecord {
  const port = 10_000 + (index % 50_000);
  return { address: `10.0.0.1:${port}`, version: 1_000 + index, deleted: false, name: "me" };
}

function decode(codec: LegacyRecordCache, messages: readonly Uint8Array[]) {
  const rejections = new RejectionCounter();
  const records = codec.decode(messages, rejections);
  return { records, rejections: rejections.take() };
}

/** Generates records from a few values per field, so that the same messages recur and hit the cache. */
const records = fc.record({
  address: fc.nat({ max: 3 }).map((index) => `10.0.0.${index}:7946`),
  version: fc.nat({ max: 3 }),
  deleted: fc.boolean(),
  name: fc.oneof(fc.constantFrom("a", "b"), fc.constant("a".repeat(300))),
});

test("a list of legacy records is unchanged by repeated encoding and decoding through the record cache", async () => {
  const codec = new LegacyRecordCache(DEFAULT_LIMITS);
  await fc.assert(
    fc.property(fc.array(records), (list) => {
      const messages = codec.encode(list);
      expect(messages).toEqual(list.map(encodeRecord));
      expect(codec.encode(list)).toEqual(messages);
      expect(decode(codec, messages)).toEqual({ records: list, rejections: [] });
      expect(decode(codec, messages)).toEqual({ records: list, rejections: [] });
    }),
  );
});

test("arbitrary messages decode to the same legacy records and rejections with and without the record cache", async () => {
  const codec = new LegacyRecordCache(DEFAULT_LIMITS);
  const good = records.map(encodeRecord);
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.uint8Array({ maxLength: 10 }), good)), (messages) => {
      const rejections = new RejectionCounter();
      const plain = messages
        .map((message) => decodeRecord(message, DEFAULT_LIMITS, rejections))
        .filter((each) => each !== undefined);
      expect(decode(codec, messages)).toEqual({ records: plain, rejections: rejections.take() });
    }),
  );
});

describe("the cache", () => {
  test("the legacy record cache returns the same record object when the same bytes are decoded again", () => {
    const codec = new LegacyRecordCache(DEFAULT_LIMITS);
    const bytes = encodeRecord(record(1));
    const [first] = decode(codec, [bytes]).records;
    const [second] = decode(codec, [Uint8Array.from(bytes)]).records;
    expect(first).toEqual(record(1));
    expect(second).toBe(first);
  });

  test("the legacy record cache returns the right records when it decodes more distinct records than it has slots", {
    tags: "slow",
  }, () => {
    const codec = new LegacyRecordCache(DEFAULT_LIMITS);
    const many = Array.from({ length: 50_000 }, (_, index) => record(index));
    const messages = many.map(encodeRecord);
    for (let time = 0; time < 2; time += 1) {
      const decoded = decode(codec, messages);
      expect(decoded.rejections).toEqual([]);
      const wrong = decoded.records.filter((each, index) => each.version !== many[index]?.version);
      expect(wrong).toEqual([]);
    }
  });

  test("the legacy record cache decodes correctly when the same receive buffer is reused for different messages", () => {
    const codec = new LegacyRecordCache(DEFAULT_LIMITS);
    const buffer = Buffer.alloc(1_024);
    // All messages arrive in one buffer. If the cache kept a view of it, its keys would change.
    for (let index = 0; index < 5_000; index += 1) {
      const bytes = encodeRecord(record(index));
      buffer.set(bytes);
      const { records: decoded } = decode(codec, [buffer.subarray(0, bytes.length)]);
      expect(decoded).toEqual([record(index)]);
    }
  });
});
