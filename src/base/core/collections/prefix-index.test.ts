import { expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { PrefixObservers, SortedKeys } from "./prefix-index.js";

test("SortedKeys lists the keys that have a given prefix in sorted order, after random inserts and deletes", () => {
  const [random, sorted, plain] = [seededRandom(1), new SortedKeys(), new Set<string>()];
  const toggle = (key) =>
    plain.delete(key) ? sorted.delete(key) : plain.add(key) && sorted.add(key);
  for (let step = 0; step < 9_000; step += 1) toggle(String(Math.floor(random() * 5_000)));
  for (const key of sorted.withPrefix("2")) toggle(key);
  for (const prefix of ["", "!", "1", "2", "30", "4999", "x"]) {
    expect(sorted.withPrefix(prefix)).toEqual(
      [...plain].filter((key) => key.startsWith(prefix)).sort(),
    );
  }
});

test("PrefixObservers finds each observer whose prefix matches a key exactly once, and skips removed observers", () => {
  const [observers, found] = [new PrefixObservers(), []];
  const [remove] = ["a", "", "ab", "b", "abc"].map((prefix) => observers.add("t", prefix, prefix));
  remove();
  observers.forEach("t", "ab", (prefix) => found.push(prefix));
  expect(found).toEqual(["", "ab"]);
});
