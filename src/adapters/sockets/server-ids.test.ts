import { expect, test } from "vitest";
import { keyOf, partsOfKey } from "./server-ids.js";

test("a namespace of over 64 characters gets a short registry key of its own, in every slot", () => {
  const [short, long] = ["/".padEnd(64, "a"), "/".padEnd(10_000, "a")];
  expect(keyOf(short)).toBe(short);
  expect(keyOf(`${short}a`).length).toBeLessThan(64);
  expect(keyOf(`${long}1`)).not.toBe(keyOf(`${long}2`));
  expect(partsOfKey(keyOf(long, 15))).toEqual([15, keyOf(long)]);
});
