import { expect, test } from "vitest";
import type { Palette } from "../../parts/palette.js";
import { linkStyles } from "./graph-drawing.js";

const PALETTE = { link: "#6c7f93", failed: "#f5766b" } as Palette;

/** Returns the opacity of a normal link, from 0 to 1, in a graph with `among` links. */
function strength(among: number): number {
  const { color } = linkStyles(among, PALETTE).usual;
  expect(color).toMatch(/^#6c7f93[\da-f]{2}$/);
  return Number.parseInt(color.slice(-2), 16) / 255;
}

test("the dashboard's graph fades normal links as their number grows, but keeps one-way links in full colour", () => {
  expect(strength(0)).toBe(1);
  expect(strength(12)).toBe(1);
  expect(strength(240)).toBeGreaterThan(0.7);
  expect(strength(4_000)).toBeLessThan(0.3);
  expect(linkStyles(4_000, PALETTE).oneWay.color).toBe(PALETTE.failed);
});
