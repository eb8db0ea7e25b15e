import { expect, test } from "vitest";
import type { Palette } from "../parts/palette.js";
import { linkLooks } from "./graph-drawing.js";

const PALETTE = { link: "#6c7f93", failed: "#f5766b" } as Palette;

/** How strong links are drawn among so many, from 0 to 1. */
function strength(among: number): number {
  const { color } = linkLooks(among, PALETTE).usual;
  expect(color).toMatch(/^#6c7f93[\da-f]{2}$/);
  return Number.parseInt(color.slice(-2), 16) / 255;
}

test("links are seen among 60 members too, and are fainter where there are thousands", () => {
  expect(strength(0)).toBe(1);
  expect(strength(12)).toBe(1);
  expect(strength(240)).toBeGreaterThan(0.7);
  expect(strength(4_000)).toBeLessThan(0.3);
  expect(linkLooks(4_000, PALETTE).oneWay.color).toBe(PALETTE.failed);
});
