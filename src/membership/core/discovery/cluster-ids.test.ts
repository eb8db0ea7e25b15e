// Tests merging of cluster ids: the smallest id becomes the current one, and the others are remembered.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ClusterIds, MAX_FORMER_IDS } from "./cluster-ids.js";

const ids = fc
  .uniqueArray(fc.integer({ min: 1, max: 1_000 }), { minLength: 1, maxLength: 8 })
  .map((drawn) => drawn.sort((a, b) => a - b));

test.each([
  ["neither peer has a cluster id", [], [], false],
  ["only the other peer has a cluster id", [], [5], false],
  ["their cluster ids are equal", [5], [5], true],
  ["their cluster ids differ", [5], [6], false],
  ["this peer's id is a former id of the other peer", [5], [3, 5], true],
  ["the other peer's id is a former id of this peer", [3, 5], [5], true],
  ["they have a former id in common", [3, 9], [4, 9], true],
])(
  "ClusterIds recognises another peer only by a shared current or former cluster id (case: %s)",
  (_, ours, theirs, isKnown) => {
    expect(new ClusterIds(ours).knowsOneOf(theirs)).toBe(isKnown);
  },
);

test("two halves of a cluster still share a cluster id after each has merged with a different cluster", () => {
  const [a, b] = [new ClusterIds([7]), new ClusterIds([7])];
  a.merge([3]);
  b.merge([5]);
  expect(a.all[0]).toBe(3);
  expect(b.all[0]).toBe(5);
  expect(a.knowsOneOf(b.all)).toBe(true);
});

test("two peers that exchange their cluster ids end up with the same set, and with the smallest id as the current one", async () => {
  await fc.assert(
    fc.property(ids, ids, (left, right) => {
      const [a, b] = [new ClusterIds(left), new ClusterIds(right)];
      a.merge(b.all);
      b.merge(a.all);
      expect(a.all[0]).toBe(Math.min(...left, ...right));
      expect(b.all[0]).toBe(a.all[0]);
      expect(new Set(a.all)).toEqual(new Set(b.all));
      expect(a.merge(b.all)).toBe(false);
    }),
  );
});

test("a peer remembers a limited number of former cluster ids, but never evicts its original id", () => {
  const cluster = new ClusterIds([]);
  // The peer's first id, 2,000, must be kept however many ids are merged later.
  for (let id = 2_000; id > 2_000 - 2 * MAX_FORMER_IDS; id -= 1) cluster.merge([id]);
  expect(cluster.all).toHaveLength(MAX_FORMER_IDS + 1);
  expect(cluster.all[0]).toBe(2_001 - 2 * MAX_FORMER_IDS);
  expect(new Set(cluster.all).size).toBe(MAX_FORMER_IDS + 1);
  expect(cluster.all).toContain(2_000);
  expect(cluster.all).not.toContain(1_999);
});

test("two peers with more cluster ids than they can store agree on all ids but one after a single exchange", () => {
  const idsFrom = (first: number) => Array.from({ length: 200 }, (_, step) => first + 2 * step);
  const [a, b] = [new ClusterIds(idsFrom(1)), new ClusterIds(idsFrom(2))];
  expect(a.merge(b.all)).toBe(true);
  expect(b.merge(a.all)).toBe(true);
  expect(a.merge(b.all)).toBe(false);
  expect(b.merge(a.all)).toBe(false);
  expect(b.all.slice(0, -1)).toEqual(a.all.slice(0, -1));
});
