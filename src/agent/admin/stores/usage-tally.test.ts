import { expect, test } from "vitest";
import { UsageTally } from "./usage-tally.js";

test.each([
  ["", "user:1:cart", "user:"],
  ["", "page/a:b", "page/"],
  ["", "/api/users", "/api/"],
  ["", "https://example.com/", "https://"],
  ["", "4fT9", ""],
  ["", "::", ""],
  ["user:", "user:1:cart", "user:1:"],
  ["user:", "user:1", ""],
  ["us", "user:1", "user:"],
  ["user", "user:1:cart", "user:1:"],
])(
  "when store usage is measured for keys that start with %j, the key %j is grouped under the prefix %j",
  (base, key, prefix) => {
    const tally = new UsageTally(base, 5);
    tally.add(key, 1);
    const kind = prefix === "" ? "no-prefix" : "prefix";
    expect(tally.result().groups).toEqual([
      { kind, prefix, keys: 1, bytes: 1, approximate: false },
    ]);
  },
);

test("a store's usage report lists the largest prefixes and entries, and sums the remaining prefixes in one row", () => {
  const tally = new UsageTally("", 2);
  for (const bytes of [3, 9, 1, 7, 5, 8, 2]) tally.add(`${bytes % 4}:${bytes}`, bytes);
  expect(tally.result()).toMatchObject({
    keys: 7,
    bytes: 35,
    groups: [
      { prefix: "1:", keys: 3, bytes: 15 },
      { prefix: "3:", keys: 2, bytes: 10 },
      { kind: "other", keys: 2, bytes: 10 },
    ],
    largest: [{ key: "1:9" }, { key: "0:8" }],
    approximate: false,
  });
});

test("a store's usage report still finds a large key prefix after tens of thousands of small prefixes, and marks its total as approximate", () => {
  const tally = new UsageTally("", 2);
  for (let index = 0; index < 60_000; index += 1) {
    tally.add(`${index}:cart`, 100);
    if (index % 10 === 0) tally.add(`early:${index}`, 100);
    if (index >= 30_000 && index % 100 === 0) tally.add(`late:${index}`, 10);
  }
  expect(tally.result()).toMatchObject({
    keys: 66_300,
    groups: [
      { prefix: "early:", keys: 6_000, approximate: false },
      { prefix: "late:", keys: 300, approximate: true },
      { kind: "other", keys: 60_000, approximate: true },
    ],
    approximate: true,
  });
});
