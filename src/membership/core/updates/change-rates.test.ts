// Tests the rate limit on changes of large metadata.

import { expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import type { MemberRecord } from "../table/member-record.js";
import { ChangeRates } from "./change-rates.js";

const NOW = 123_456;

function recordOf(address: string, bytes: number): MemberRecord {
  const value = new Uint8Array(bytes);
  return { ...nativeRecord(address), metadata: new Map([["key", { value, version: 1 }]]) };
}

test("each member may change 256 KiB of metadata per second, independently of the others", () => {
  const rates = new ChangeRates();
  const long = recordOf("10.0.0.2:7946", 60_000);
  const allowed = (now: number): number => {
    let count = 0;
    while (rates.allows(long, now)) count += 1;
    return count;
  };
  expect(allowed(NOW)).toBe(5);
  expect(rates.allows(recordOf("10.0.0.3:7946", 60_000), NOW)).toBe(true);
  expect(allowed(NOW + 1_000)).toBe(4);
});

test("changes of small metadata are not rate limited", () => {
  const rates = new ChangeRates();
  const short = recordOf("10.0.0.2:7946", 1_000);
  for (let count = 0; count < 10_000; count += 1) expect(rates.allows(short, NOW)).toBe(true);
});

test("the rate limiter for metadata changes forgets the least recently changed member when it tracks too many members", () => {
  const rates = new ChangeRates();
  const first = recordOf("10.0.0.2:7946", 260_000);
  for (const isAllowed of [true, true, false]) expect(rates.allows(first, NOW)).toBe(isAllowed);
  const others = (count: number): void => {
    for (let index = 0; index < count; index += 1) {
      rates.allows(recordOf(`10.1.0.${index}:7946`, 5_000), NOW);
    }
  };
  others(255);
  expect(rates.allows(first, NOW)).toBe(false);
  others(256);
  expect(rates.allows(first, NOW)).toBe(true);
});
