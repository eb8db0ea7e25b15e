// Tests the size limits of the decode cache. The codec tests check that it never returns a wrong value.

import { expect, test } from "vitest";
import { DecodeCache } from "./decode-cache.js";

function bytesOf(index: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  new DataView(bytes.buffer).setUint32(0, index);
  return bytes;
}

function isHeld(memory: DecodeCache<number>, bytes: Uint8Array): boolean {
  return memory.recall(bytes, 0, bytes.length, undefined) !== undefined;
}

function remember(memory: DecodeCache<number>, bytes: Uint8Array, value: number): void {
  memory.remember(bytes, 0, bytes.length, value, undefined);
}

test("the decode cache does not store an entry that is larger than maxBytesEach", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 10, maxBytes: 1_000 });
  remember(memory, bytesOf(1, 10), 1);
  remember(memory, bytesOf(2, 11), 2);
  expect(isHeld(memory, bytesOf(1, 10))).toBe(true);
  expect(isHeld(memory, bytesOf(2, 11))).toBe(false);
});

test("the decode cache stays within maxBytes, and keeps accepting new entries when it is full", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 1_000 });
  let latest = 0;
  for (let index = 0; index < 10_000; index += 1) {
    const bytes = bytesOf(index, 100);
    remember(memory, bytes, index);
    if (isHeld(memory, bytes)) latest += 1;
  }
  const late = Array.from({ length: 1_000 }, (_, index) => 9_000 + index);
  expect(late.filter((index) => isHeld(memory, bytesOf(index, 100)))).toHaveLength(10);
  expect(latest).toBeGreaterThan(9_000);
});

test("the decode cache grows to hold more than 4,500 of 5,000 small entries", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 100_000 });
  for (let index = 0; index < 5_000; index += 1) remember(memory, bytesOf(index, 4), index);
  const held = Array.from({ length: 5_000 }, (_, index) => isHeld(memory, bytesOf(index, 4)));
  // Not all 5,000 remain, because a hash collision evicts the older entry.
  expect(held.filter(Boolean).length).toBeGreaterThan(4_500);
});

test("the decode cache stays near its maximum of 32,768 entries after 200,000 inserts", () => {
  const [most, put] = [2 ** 15, 200_000];
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 10_000_000 });
  for (let index = 0; index < put; index += 1) remember(memory, bytesOf(index, 4), index);
  // Check only a sample, because each lookup also advances the eviction of unused entries.
  const sample = Array.from({ length: 1_000 }, (_, index) => (index * put) / 1_000);
  const held = sample.filter((index) => isHeld(memory, bytesOf(index, 4))).length / sample.length;
  expect(held).toBeGreaterThan((0.8 * most) / put);
  expect(held).toBeLessThan((1.2 * most) / put);
});

test("the decode cache finds an entry by a byte range within a larger buffer", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 1_000 });
  remember(memory, Uint8Array.of(2, 3), 23);
  const found = memory.recall(Uint8Array.of(1, 2, 3, 4), 1, 3, undefined);
  expect(found?.value).toBe(23);
  expect(memory.recall(Uint8Array.of(1, 2, 3, 4), 1, 4, undefined)).toBeUndefined();
});

test("the decode cache keeps an entry that is looked up occasionally, and eventually evicts an unused entry", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 1_000_000 });
  const [kept, passing] = [Uint8Array.of(1), Uint8Array.of(2)];
  remember(memory, kept, 1);
  remember(memory, passing, 2);
  const questions = 2 ** 12;
  for (let asked = 1; asked <= 2 * questions; asked += 1) {
    isHeld(memory, Uint8Array.of(3));
    if (asked % 2_500 === 0) expect(isHeld(memory, kept)).toBe(true);
  }
  expect(isHeld(memory, kept)).toBe(true);
  expect(isHeld(memory, passing)).toBe(false);
});

test("the decode cache keeps few values of a flood of distinct ones, and caches values again once they repeat", () => {
  const memory = new DecodeCache<number>({ maxBytesEach: 100, maxBytes: 1_000_000 });
  const isStored = (index: number) => {
    const bytes = bytesOf(index, 4);
    return isHeld(memory, bytes) || memory.remember(bytes, 0, 4, index, undefined) !== undefined;
  };
  const flood = Array.from({ length: 20_000 }, (_, index) => isStored(index));
  expect(flood.filter(Boolean).length).toBeLessThan(2_000);

  const repeated = Array.from({ length: 100 }, (_, index) => 20_000 + index);
  for (const index of [...repeated, ...repeated, ...repeated]) isStored(index);
  expect(repeated.filter((index) => isHeld(memory, bytesOf(index, 4))).length).toBeGreaterThan(90);
});
