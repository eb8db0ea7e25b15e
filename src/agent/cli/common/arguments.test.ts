import { metadataHints } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { parseDuration, parseFilter } from "./arguments.js";

test.each([
  ["100ms", 100],
  ["1.5s", 1_500],
  ["596h", 596 * 3_600_000],
])("parses %s as a duration", (text, durationMs) => {
  expect(parseDuration(text)).toBe(durationMs);
});

test.each(["", "5", "-1s", "1 year", "0.0001ms", "600h"])(
  "rejects %j as a timer duration",
  (text) => {
    expect(() => parseDuration(text)).toThrow("Write a duration with its unit");
  },
);

test("combines repeated filters with and", () => {
  expect(parseFilter("c", parseFilter("a or b"))).toBe("(a or b) and (c)");
  expect(parseFilter("", "a")).toBe("a");
});

test("gives a hint for metadata that looks like a mistake", () => {
  expect(metadataHints({ role: "ops,zone=a", name: "edge", zones: "a,b" })).toEqual([
    expect.stringContaining("role= is one value"),
    expect.stringContaining("--name"),
  ]);
});
