import { expect, test } from "vitest";
import { adjacencyOf } from "./adjacency.js";
import { GLOW_MS, HOP_MS, Spread } from "./spread.js";

const line = adjacencyOf([
  ["a", "b"],
  ["b", "c"],
]);

test("the animation of a change moves hop by hop from its origin, and ends when the last member stops glowing", () => {
  const spread = new Spread("updated", "a", line, 1_000);
  const half = 1_000 + HOP_MS / 2;
  expect(spread.sparks(half)).toEqual([{ from: "a", to: "b", share: 0.5 }]);
  expect(spread.sparks(half + HOP_MS)).toEqual([{ from: "b", to: "c", share: 0.5 }]);
  expect(spread.isOver(1_000 + 2 * HOP_MS + GLOW_MS - 1)).toBe(false);
  expect(spread.isOver(1_000 + 2 * HOP_MS + GLOW_MS)).toBe(true);
});

test("a member starts to glow when the animated change reaches it", () => {
  const spread = new Spread("updated", "a", line, 0);
  expect(spread.glows(0)).toEqual([{ address: "a", share: 1 }]);
  const reached = spread.glows(HOP_MS).map(({ address }) => address);
  expect(reached).toEqual(["a", "b"]);
  expect(spread.glows(HOP_MS - 1).map(({ address }) => address)).toEqual(["a"]);
});

test("for a member without links, the animation shows no sparks and ends after one glow", () => {
  const spread = new Spread("failed", "lost", line, 0);
  expect(spread.sparks(10)).toEqual([]);
  expect(spread.isOver(GLOW_MS)).toBe(true);
});
