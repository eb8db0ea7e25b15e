// Tests that the bytes sent in an anti-entropy exchange grow with the difference between two member lists, and not with
// their length.

import { describe, expect, test } from "vitest";
import { ExchangePair, ExchangeSide } from "../../../test/support/exchange-pair.js";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import { SharedMembers } from "../core/table/shared-members.js";
import { NativeCodec } from "./native-dialect.js";

/** An arbitrary time. */
const NOW = 1_000;
const SIZES = [100, 1_000, 5_000] as const;

/** Runs an exchange between two peers whose lists differ in `changed` records, and returns its size in bytes. */
function bytesOf(members: number, changed: number): number {
  const random = seededRandom(members);
  // Give the members random start times within one month. Identical values would compress too well to give a realistic
  // size.
  const records = Array.from({ length: members }, (_, index) => {
    const generation = 90_000_000_000 + Math.floor(random() * 2_592_000_000);
    const version = Math.floor(generation / 1_000);
    return nativeRecord(addressOf(index), { generation, version, name: `peer-${index}` });
  });
  const base = new SharedMembers(records);
  const [first, second] = [records[0], records[1]];
  if (first === undefined || second === undefined) throw new Error("two are needed");
  const one = new ExchangeSide(first, second.address, base);
  const two = new ExchangeSide(second, first.address, base);
  for (const record of records.slice(2, 2 + changed)) {
    two.table.merge({ ...record, version: record.version + 1, name: "renamed" });
  }
  const codec = new NativeCodec(DEFAULT_LIMITS);
  const rejections = new RejectionCounter();
  let bytes = 0;
  const pair = new ExchangePair(one, two, (frame) => {
    const message = codec.encode(frame);
    bytes += message.length;
    const decoded = codec.decode(message, rejections);
    if (decoded === undefined) throw new Error(`${frame.type} does not come through`);
    return decoded;
  });
  pair.exchange(NOW);
  expect(rejections.take()).toEqual([]);
  expect(one.table.fingerprint).toEqual(two.table.fingerprint);
  return bytes;
}

test("an anti-entropy exchange between equal member lists takes under 50 bytes, for 100 to 5,000 members", () => {
  for (const members of SIZES) expect(bytesOf(members, 0)).toBeLessThan(50);
});

describe("reconciling two member lists takes about as many bytes for 100 members as for 5,000", () => {
  test.each([1, 10])(
    "reconciling %i differing member records costs about as many bytes in a list of 5,000 members as in a list of 100",
    (changed) => {
      const bytes = SIZES.map((members) => bytesOf(members, changed));
      // Allow 10%, because the counters in the sketch (the compact encoding from which the difference is decoded) take a
      // few more bytes for longer lists.
      expect(Math.max(...bytes) - Math.min(...bytes)).toBeLessThan(0.1 * Math.min(...bytes));
      expect(Math.max(...bytes)).toBeLessThan(1_600);
    },
  );
});

test("an anti-entropy exchange grows with the number of differing member records: 60 differences take under a quarter of the bytes of 600", {
  tags: "slow",
}, () => {
  const whole = bytesOf(5_000, 600);
  const bytes = [1, 10, 60].map((changed) => bytesOf(5_000, changed));
  expect(bytes).toEqual(bytes.toSorted((a, b) => a - b));
  expect(bytes[0]).toBeLessThan(1_100);
  expect(bytes[2]).toBeLessThan(whole / 4);
});
