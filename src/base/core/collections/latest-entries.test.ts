import { expect, test } from "vitest";
import { setLatest } from "./latest-entries.js";

test("the entry that was set least recently is evicted first", () => {
  const map = new Map<string, number>();
  for (const [index, key] of ["a", "b", "a", "c"].entries()) setLatest(map, key, index, 2);
  expect([...map]).toEqual([
    ["a", 2],
    ["c", 3],
  ]);
});
