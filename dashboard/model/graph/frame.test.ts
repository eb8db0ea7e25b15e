import { expect, test } from "vitest";
import { frameOf } from "./frame.js";

test("the dashboard's graph fits all member positions into the view, with a margin", () => {
  const places = [
    { x: -400, y: -100 },
    { x: 200, y: 300 },
    { x: 0, y: 0 },
  ];
  const frame = frameOf(places, 600, 500);
  for (const { x, y } of places) {
    expect(Math.abs((x - (frame?.x ?? 0)) * (frame?.scale ?? 0))).toBeLessThan(600 / 2 - 40);
    expect(Math.abs((y - (frame?.y ?? 0)) * (frame?.scale ?? 0))).toBeLessThan(500 / 2 - 40);
  }
});

test("the dashboard's graph caps the automatic zoom for a single member, and does not fit the view when there are no members", () => {
  expect(frameOf([{ x: 3, y: 4 }], 900, 600)).toEqual({ x: 3, y: 4, scale: 2 });
  expect(frameOf([], 900, 600)).toBeUndefined();
});
