import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { hashOf, toStoreKey } from "./store-keys.js";

test("toStoreKey truncates a long key to well-formed text, even if the cut splits a surrogate pair", () => {
  const key = `\ufeff${"😀".repeat(1_000)}`;
  expect(toStoreKey(key)).toBe(`\ufeff${"😀".repeat(149)}\ufffd#${hashOf(key)}`);
});

test("a key shortened by toStoreKey does not keep the long original string in memory", () => {
  setFlagsFromString("--expose-gc");
  const heapBytes = () => {
    runInNewContext("gc()");
    return process.memoryUsage().heapUsed;
  };
  const length = 100_000;
  const before = heapBytes();
  const keys = Array.from({ length: 200 }, (_, index) => toStoreKey(`${index}`.padEnd(length)));
  expect((heapBytes() - before) / keys.length).toBeLessThan(length / 2);
});
