import { expect, test } from "vitest";
import { SeenKeys } from "./seen-keys.js";

test("a key that a scan repeats is copied once, and keys beyond the expected number are still copied", () => {
  const seen = new SeenKeys(100);
  const keys = Array.from({ length: 300 }, (_, index) => Buffer.from(`key:${index}`));
  expect(keys.filter((key) => seen.add(key))).toEqual(keys);
  expect(keys.slice(0, 150).filter((key) => seen.add(key))).toEqual([]);
});
