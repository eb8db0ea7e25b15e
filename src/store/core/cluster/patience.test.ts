import { expect, test } from "vitest";
import { Patience } from "./patience.js";

test.each([
  ["one slow member", 1, 500, 1],
  ["many members that answer together", 10, 0, 1.5],
  ["several slow members", 2, 500, 8],
])("the waits stretch as they should for %s, and shrink again", (_, members, everyMs, factor) => {
  const patience = new Patience();
  for (let count = 1; count <= 20; count += 1)
    patience.onAnswered(`member ${count % members}`, 5, count * everyMs);
  expect(patience.factorAt(20 * everyMs)).toBe(factor);
  expect(patience.factorAt(20 * everyMs + 1_000)).toBe(1);
});
