// Tests that a record's hash is the same on every peer, changes with any field that peers must agree on, and is evenly
// distributed even for similar records.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { addressOf, nativeRecord, recordsOfOne } from "../../../../test/support/native-records.js";
import { hashLanes } from "../../../base/core/members/fingerprint.js";
import type { MemberRecord } from "./member-record.js";
import { sameMemberRecord } from "./merge.js";
import { hashOf, KEY_COST_BYTES } from "./record-hash.js";

const ADDRESS = addressOf(1);

function lanesOf(record: MemberRecord): string {
  return hashOf(record).lanes.join();
}

test("two member records have the same hash exactly when they are equal, ignoring expiry", async () => {
  await fc.assert(
    fc.property(recordsOfOne, recordsOfOne, (a, b) => {
      const copy = { ...a, expiresAt: 7, metadata: new Map([...a.metadata].reverse()) };
      expect(hashOf(copy)).toEqual(hashOf(a));
      const isSame = sameMemberRecord({ ...a, expiresAt: 0 }, { ...b, expiresAt: 0 });
      expect(lanesOf(a) === lanesOf(b)).toBe(isSame);
    }),
    { numRuns: 2_000 },
  );
});

describe("a member record's hash detects a difference", () => {
  const record = nativeRecord(ADDRESS, { version: 1, name: "a", metadata: { k: "01" } });

  test.each<[string, MemberRecord]>([
    [
      "a member record's hash changes when its address changes",
      { ...record, address: addressOf(2) },
    ],
    [
      "a member record's hash changes when its generation changes",
      { ...record, generation: record.generation + 2 ** 32 },
    ],
    ["a member record's hash changes when its incarnation changes", { ...record, incarnation: 1 }],
    ["a member record's hash changes when its version changes", { ...record, version: 2 }],
    ["a member record's hash changes when its status changes", { ...record, status: "failed" }],
    ["a member record's hash changes when its name changes", { ...record, name: "b" }],
    [
      "a member record's hash changes when its incarnation and version values are swapped",
      { ...record, incarnation: 1, version: 0 },
    ],
    [
      "a member record's hash changes when a metadata value changes",
      nativeRecord(ADDRESS, { name: "a", metadata: { k: "02" } }),
    ],
    [
      "a member record's hash changes when a metadata key changes",
      nativeRecord(ADDRESS, { name: "a", metadata: { l: "01" } }),
    ],
    [
      "a member record's hash differs between a text value and a byte value with the same digits",
      nativeRecord(ADDRESS, { name: "a", metadata: { k: Uint8Array.of(1) } }),
    ],
  ])("%s", (_, other) => {
    expect(lanesOf(other)).not.toBe(lanesOf(record));
  });

  test("a member record with metadata hashes differently from a record whose name looks like that metadata's JSON", () => {
    const plain = nativeRecord(ADDRESS, { name: "a", metadata: { k: "1" } });
    const alike = nativeRecord(ADDRESS, { name: '["a",[["k","s1"]]]' });
    expect(lanesOf(alike)).not.toBe(lanesOf(plain));
  });
});

test("a member record's hash does not depend on the order of its metadata keys", () => {
  const record = nativeRecord(ADDRESS, { metadata: { a: "1", b: "2", "10": "3", "9": "4" } });
  const metadata = new Map([...record.metadata].reverse());
  expect(lanesOf({ ...record, metadata })).toBe(lanesOf(record));
});

test("a member record's hash matches that of earlier releases, which hashed the name and metadata as one JSON text", () => {
  const record = nativeRecord(ADDRESS, {
    name: 'a"',
    metadata: { l: Uint8Array.of(1, 255), k: "ä" },
  });
  const text = `${ADDRESS}\x001000\x000\x001\x00live\0["a\\"",[["k","sä"],["l","b01ff"]]]`;
  expect(lanesOf(record)).toBe(hashLanes(text).join());
});

test("a record's metadata counts against the metadata budget with its bytes plus a fixed cost per key", () => {
  const record = nativeRecord(ADDRESS, { metadata: { one: "1", two: Uint8Array.of(1, 2) } });
  expect(hashOf(record).payloadBytes).toBe(2 * KEY_COST_BYTES + 9);
  expect(hashOf(nativeRecord(ADDRESS)).payloadBytes).toBe(0);
});

test("hashes of similar member records collide no more often than by chance", {
  tags: "slow",
}, () => {
  const lanes = [new Set<number>(), new Set<number>(), new Set<number>(), new Set<number>()];
  const [names, checks] = [new Set<string>(), new Set<number>()];
  const [addresses, versions] = [400, 250];
  const records = addresses * versions;
  for (let index = 0; index < records; index += 1) {
    const address = addressOf(index % addresses);
    const version = Math.floor(index / addresses);
    const hashed = hashOf(nativeRecord(address, { version }));
    for (const [lane, values] of lanes.entries()) values.add(hashed.lanes[lane] ?? 0);
    names.add(`${hashed.item.high}:${hashed.item.low}`);
    checks.add(hashed.item.check);
  }
  // Among n uniform 32-bit hashes, about n^2 / 2^33 pairs collide, which is one or two pairs here. So 15 collisions
  // would be far more than chance explains.
  for (const values of [...lanes, checks]) expect(records - values.size).toBeLessThan(15);
  expect(names.size).toBe(records);
});
