import { metadataHints } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { parseDuration, parseFilter } from "./arguments.js";

test.each([
  ["100ms", 100],
  ["1.5s", 1_500],
  ["596h", 596 * 3_600_000],
])("the command line parses %s as a duration", (text, durationMs) => {
  expect(parseDuration(text)).toBe(durationMs);
});

test.each(["", "5", "-1s", "1 year", "0.0001ms", "600h"])(
  "the command line rejects %j as a duration for a timer",
  (text) => {
    expect(() => parseDuration(text)).toThrow("Write a duration with its unit");
  },
);

test('repeated --where filters are joined with "and", so that a member must match all of them', () => {
  expect(parseFilter("c", parseFilter("a or b"))).toBe("(a or b) and (c)");
  expect(parseFilter("", "a")).toBe("a");
});

test('the command line prints a hint if a metadata value looks like several key=value pairs, or if a metadata key is called "name"', () => {
  expect(metadataHints({ role: "ops,zone=a", name: "edge", zones: "a,b" })).toEqual([
    expect.stringContaining("role= is one value"),
    expect.stringContaining("--name"),
  ]);
});
