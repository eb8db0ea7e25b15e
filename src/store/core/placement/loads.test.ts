import { expect, test } from "vitest";
import { deal, Loads, leastOf } from "./loads.js";

const [LIGHT, HEAVY] = [1, 2].map((weight) => ({ hash: weight, weight }));

test.each([
  [25, 44, true, LIGHT],
  [25, 45, false, LIGHT],
  [25, 50, false, LIGHT],
  [25, 51, false, HEAVY],
])("shares count by weight, with a tolerance: %i and %i", (light, heavy, isUneven, fullest) => {
  const loads = new Loads();
  loads.add(LIGHT, light);
  loads.add(HEAVY, heavy);
  expect(loads.isUneven(LIGHT, HEAVY)).toBe(isUneven);
  expect(loads.fullestOf([LIGHT, HEAVY])).toBe(fullest);
  expect(loads.fullestOf([HEAVY, LIGHT])).toBe(fullest);
});

test("shards are dealt by weight, in whatever order the members are", () => {
  const dealt = deal([LIGHT, HEAVY], 30);
  expect(dealt.filter((site) => site === HEAVY)).toHaveLength(20);
  expect(deal([HEAVY, LIGHT], 30)).toEqual(dealt);
});

test("the first of equal items is the least", () => {
  expect(leastOf(["ccc", "a", "b"], (a, b) => a.length - b.length)).toBe("a");
});
