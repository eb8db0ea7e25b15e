// Tests an optimization that makes large clusters cheap to simulate: the codec predicts that records arrive in the same
// order as last time, and looks a record up only when the prediction fails. The decoded result is the same either way,
// so the tests count the bytes hashed.

import { afterEach, describe, expect, test, vi } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import type { PeerRecord } from "../../../src/base/core/members/record.js";
import { RejectionCounter } from "../../../src/base/core/rejection.js";
import { encodeRecord } from "../../../src/legacy/legacy-dialect.js";
import { LegacyRecordCache } from "../../../src/legacy/legacy-record-cache.js";

function record(index: number, version = 1_000): PeerRecord {
  return { address: `10.0.0.${index}:7946`, version, deleted: false, name: "me" };
}

/** Returns a codec whose cache of decoded records has grown large enough to hold these messages. */
function grownCodec(messages: readonly Uint8Array[]): LegacyRecordCache {
  const codec = new LegacyRecordCache(DEFAULT_LIMITS);
  for (let count = 0; count < 3; count += 1) decode(codec, messages);
  return codec;
}

function decode(codec: LegacyRecordCache, messages: readonly Uint8Array[]): PeerRecord[] {
  return codec.decode(messages, new RejectionCounter());
}

/** Decodes copies of these messages, and returns the records and the number of bytes that were hashed. */
function hashedBytes(
  codec: LegacyRecordCache,
  messages: readonly Uint8Array[],
): { readonly records: PeerRecord[]; readonly bytes: number } {
  const copies = messages.map((message) => Uint8Array.from(message));
  // Count the hashed bytes by spying on `Math.imul`. The cache's hash function calls it once per byte, and nothing else
  // in the decoder calls it.
  const multiply = vi.spyOn(Math, "imul");
  const records = decode(codec, copies);
  const bytes = multiply.mock.calls.length;
  multiply.mockRestore();
  return { records, bytes };
}

function lengthOf(message: Uint8Array | undefined): number {
  return message?.length ?? expect.fail("there is no such message");
}

afterEach(() => {
  vi.restoreAllMocks();
});

describe("decoding a list of legacy records again", () => {
  const list = Array.from({ length: 100 }, (_, index) => record(index));
  const messages = list.map(encodeRecord);

  test("decoding the same list of legacy records again needs a cache lookup for only the first record", () => {
    const codec = grownCodec(messages);
    const first = decode(codec, messages);
    const again = hashedBytes(codec, messages);
    expect(again.records).toEqual(list);
    expect(again.records.every((each, index) => each === first[index])).toBe(true);
    expect(again.bytes).toBe(lengthOf(messages[0]));
  });

  test("the legacy record cache decodes a reordered list correctly, and needs only one hash lookup the next time it sees that order", () => {
    const codec = grownCodec(messages);
    decode(codec, messages);
    const backward = messages.toReversed();
    expect(decode(codec, backward)).toEqual(list.toReversed());
    const again = hashedBytes(codec, backward);
    expect(again.records).toEqual(list.toReversed());
    expect(again.bytes).toBe(lengthOf(backward[0]));
  });

  test("the legacy record cache decodes a list correctly after one record changes, and needs only one lookup to decode the changed list again", () => {
    const codec = grownCodec(messages);
    decode(codec, messages);
    const changed = list.with(50, record(50, 1_001));
    expect(decode(codec, changed.map(encodeRecord))).toEqual(changed);
    const again = hashedBytes(codec, changed.map(encodeRecord));
    expect(again.records).toEqual(changed);
    expect(again.bytes).toBe(lengthOf(messages[0]));
    expect(decode(codec, messages)).toEqual(list);
  });

  test("a malformed entry in a list of legacy records does not cause extra cache lookups for the records after it", () => {
    const codec = grownCodec(messages);
    const bad = encodeRecord({ ...record(1), address: "no address" });
    const spoilt = messages.toSpliced(50, 0, bad);
    decode(codec, messages);
    decode(codec, spoilt);
    const again = hashedBytes(codec, spoilt);
    expect(again.records).toEqual(list);
    expect(again.bytes).toBe(lengthOf(messages[0]) + bad.length);
  });
});
