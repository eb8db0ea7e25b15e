import { describe, expect, test } from "vitest";
import { formatDuration, shortened, spanMs } from "./output.js";
import { plainTable } from "./table.js";

describe("truncating text for the terminal", () => {
  test("shortened() truncates text by code points, and marks the cut with an ellipsis", () => {
    expect(shortened("🐢🐢🐢", 3)).toBe("🐢🐢🐢");
    expect(shortened("🐢🐢🐢🐢", 3)).toBe("🐢🐢…");
  });
});

describe("durations in command output", () => {
  test.each([
    [0, "0 ms"],
    [0.4213, "0.42 ms"],
    [12.6, "13 ms"],
    [3_540, "3.5 s"],
    [240_000, "4 min"],
    [7_200_000, "2 h"],
    [604_800_000, "7 d"],
  ])("the command line formats a duration of %d ms as %s", (durationMs, text) => {
    expect(formatDuration(durationMs)).toBe(text);
  });

  test("spanMs converts a protobuf duration to milliseconds without losing the fraction", () => {
    const span = { $typeName: "google.protobuf.Duration", seconds: 2n, nanos: 500_000 } as const;
    expect(spanMs(span)).toBe(2_000.5);
  });
});

test("a terminal table aligns its columns, even with wide characters, and has no trailing spaces", () => {
  const table = plainTable(
    ["A", "LONG"],
    [
      ["東京", "x"],
      ["b", ""],
    ],
  );
  expect(table.split("\n")).toEqual(["A     LONG", "東京  x", "b"]);
});
