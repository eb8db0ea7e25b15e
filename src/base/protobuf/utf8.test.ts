import { expect, test } from "vitest";
import { utf8Length } from "./utf8.js";

test.each([
  ["", 0],
  ["a", 1],
  ["é", 2],
  ["€", 3],
  ["😀", 4],
])("utf8Length of the string %j is %d bytes", (text, bytes) => {
  expect(utf8Length(text)).toBe(bytes);
});
