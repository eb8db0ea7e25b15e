// Tests rendezvous hashing: all peers compute the same owner for a key, keys are spread evenly, and no key moves
// unnecessarily.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyHashOf, OwnerSet } from "./owner-set.js";

function candidates(count: number, weight = 1) {
  return Array.from({ length: count }, (_, index) => ({ address: `10.0.0.${index}:7946`, weight }));
}

const KEYS = Array.from({ length: 20_000 }, (_, index) => keyHashOf(`key-${index}`));

test("the owner of a key does not depend on the order of the member list", () => {
  const members = candidates(20);
  const [one, other] = [new OwnerSet(members), new OwnerSet([...members].reverse())];
  expect(one.epoch).toBe(other.epoch);
  for (const key of KEYS.slice(0, 500)) {
    expect(one.ownerOf(key)).toBe(other.ownerOf(key));
    expect(one.ranked(key)).toEqual(other.ranked(key));
    expect(one.ranked(key)[0]).toBe(one.ownerOf(key));
  }
});

test("keys are spread evenly over members of equal weight", () => {
  const set = new OwnerSet(candidates(20));
  const counts = new Map<string, number>();
  for (const key of KEYS) {
    const owner = set.ownerOf(key) ?? "";
    counts.set(owner, (counts.get(owner) ?? 0) + 1);
  }
  expect(counts.size).toBe(20);
  expect(Math.max(...counts.values()) / (KEYS.length / 20)).toBeLessThan(1.12);
});

test("when a member joins or leaves, only the keys that it gains or loses change owner", () => {
  const members = candidates(20);
  const [all, without] = [new OwnerSet(members), new OwnerSet(members.slice(1))];
  expect(all.epoch).not.toBe(without.epoch);
  for (const key of KEYS) {
    if (all.ownerOf(key) !== members[0]?.address)
      expect(without.ownerOf(key)).toBe(all.ownerOf(key));
  }
});

test("a member's share of keys is proportional to its weight", () => {
  const [a, b, c] = candidates(3).map(({ address }) => address) as [string, string, string];
  const set = new OwnerSet([
    { address: a, weight: 1 },
    { address: b, weight: 2 },
    { address: c, weight: 0 },
  ]);
  const owned = (address: string) => KEYS.filter((key) => set.ownerOf(key) === address).length;
  expect(owned(c)).toBe(0);
  expect(owned(b) / owned(a)).toBeGreaterThan(1.85);
  expect(owned(b) / owned(a)).toBeLessThan(2.15);
});

test("every key has an owner for any positive weights, unless the set is empty", async () => {
  expect(new OwnerSet([]).ownerOf(1)).toBeUndefined();
  const weights = fc.array(fc.double({ min: 0.001, max: 1_000, noNaN: true }), {
    minLength: 1,
    maxLength: 9,
  });
  await fc.assert(
    fc.property(weights, fc.string(), (all, key) => {
      const set = new OwnerSet(all.map((weight, index) => ({ address: `${index}`, weight })));
      expect(set.ownerOf(keyHashOf(key))).toBeDefined();
      expect(new Set(set.ranked(keyHashOf(key))).size).toBe(all.length);
    }),
  );
});

test("if two members have the same rendezvous hash score for a key, the member with the lower address owns the key", () => {
  // These two addresses have the same hash.
  const addresses = ["10.0.1.253:7946", "10.1.99.40:7946"];
  for (const order of [addresses, addresses.toReversed()]) {
    const set = new OwnerSet(order.map((address) => ({ address, weight: 1 })));
    for (const key of KEYS.slice(0, 20)) {
      expect(set.ownerOf(key)).toBe(addresses[0]);
      expect(set.ranked(key)).toEqual(addresses);
    }
  }
});
