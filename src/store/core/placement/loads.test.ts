import { expect, test } from "vitest";
import { deal, Loads, leastOf } from "./loads.js";

const [LIGHT, HEAVY] = [1, 2].map((weight) => ({ hash: weight, weight }));

test.each([
  [25, 44, true, LIGHT],
  [25, 45, false, LIGHT],
  [25, 50, false, LIGHT],
  [25, 51, false, HEAVY],
])(
  "placement compares two members' copy counts relative to their weights, and tolerates a small imbalance (%i copies at weight 1, %i at weight 2)",
  (light, heavy, isUneven, fullest) => {
    const loads = new Loads();
    loads.add(LIGHT, light);
    loads.add(HEAVY, heavy);
    expect(loads.isUneven(LIGHT, HEAVY)).toBe(isUneven);
    expect(loads.fullestOf([LIGHT, HEAVY])).toBe(fullest);
    expect(loads.fullestOf([HEAVY, LIGHT])).toBe(fullest);
  },
);

test("shards are distributed by weight, regardless of the order of the members", () => {
  const dealt = deal([LIGHT, HEAVY], 30);
  expect(dealt.filter((site) => site === HEAVY)).toHaveLength(20);
  expect(deal([HEAVY, LIGHT], 30)).toEqual(dealt);
});

test("leastOf returns the first of equal items", () => {
  expect(leastOf(["ccc", "a", "b"], (a, b) => a.length - b.length)).toBe("a");
});
