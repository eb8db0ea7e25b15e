import { expect, test } from "vitest";
import { BusyMap } from "./busy-map.js";

test("iterating over a BusyMap's values skips entries that are removed during the iteration", () => {
  const map = new BusyMap();
  for (let key = 0; key < 1_000; key += 1) map.set(key, key);
  const seen = [];
  for (const value of map.values()) {
    seen.push(map.take(value));
    map.take(value + 1);
  }
  expect(seen).toEqual(Array.from({ length: 500 }, (_, index) => 2 * index));
  expect(map.size).toBe(0);
});
