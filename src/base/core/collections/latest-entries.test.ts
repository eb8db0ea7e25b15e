import { expect, test } from "vitest";
import { setLatest } from "./latest-entries.js";

test("setLatest evicts the least recently set entry when the map exceeds its size limit", () => {
  const map = new Map<string, number>();
  for (const [index, key] of ["a", "b", "a", "c"].entries()) setLatest(map, key, index, 2);
  expect([...map]).toEqual([
    ["a", 2],
    ["c", 3],
  ]);
});
