import { expect, test } from "vitest";
import type { MemberRecord } from "./member-record.js";
import { Tombstones } from "./tombstones.js";

function dead(address: string, expiresAt: number): MemberRecord {
  return {
    address,
    generation: 1,
    incarnation: 0,
    version: 1,
    status: "failed",
    name: "",
    metadata: new Map(),
    expiresAt,
  };
}

/** Evicts all tombstones, and returns their addresses in eviction order. */
function forgotten(tombstones: Tombstones): string[] {
  const addresses: string[] = [];
  for (let next = tombstones.first; next !== undefined; next = tombstones.first) {
    addresses.push(next.address);
    tombstones.delete(next.address);
  }
  return addresses;
}

test("tombstones are evicted in order of expiry, then of address", () => {
  const tombstones = new Tombstones();
  for (const [address, expiresAt] of [
    ["c", 5],
    ["a", 7],
    ["d", 3],
    ["b", 5],
  ] as const) {
    tombstones.set(dead(address, expiresAt));
  }
  expect([...tombstones.addresses]).toEqual(["c", "a", "d", "b"]);
  expect(tombstones.isBeforeAll(dead("e", 3))).toBe(false);
  expect(tombstones.isBeforeAll(dead("c", 3))).toBe(true);
  expect(forgotten(tombstones)).toEqual(["d", "b", "c", "a"]);
  expect(tombstones.size).toBe(0);
});

test("a new tombstone replaces the previous tombstone for the same address", () => {
  const tombstones = new Tombstones();
  for (const expiresAt of [5, 9, 2]) tombstones.set(dead("a", expiresAt));
  tombstones.set(dead("b", 4));
  tombstones.set(dead("a", 6));
  expect(tombstones.size).toBe(2);
  expect(forgotten(tombstones)).toEqual(["b", "a"]);
});
