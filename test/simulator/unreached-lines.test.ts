// The list of lines that random runs do not reach: it is held against what they reached, whatever the
// numbers of the lines are by then.

import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import type { FileCoverage } from "../../src/agent/cli/simulate/line-coverage.js";
import { testFolder } from "../support/folder.js";
import { type ExplainedLines, UNREACHED_LINES, unexplained } from "./unreached-lines.js";

const SCRIPT = fileURLToPath(new URL("../../scripts/unreached.ts", import.meta.url));

/** Of a file in which these lines were not reached. */
function coverageOf(...unreached: FileCoverage["unreached"][number][]): FileCoverage {
  return coverageIn("src/core/a.ts", unreached);
}

function coverageIn(file: string, unreached: FileCoverage["unreached"]): FileCoverage {
  return {
    file,
    lines: 9,
    unreached,
    unreachedRanges: [],
    partlyReached: [],
  };
}

const BY_TEXT = {
  type: "line",
  file: "src/core/a.ts",
  text: "throw new Error();",
  reason: "it cannot be",
} as const satisfies ExplainedLines;
const BY_FUNCTION = {
  type: "function",
  file: "src/core/a.ts",
  name: "get size",
  reason: "for people",
} as const satisfies ExplainedLines;
const BY_FILE = {
  type: "whole-file",
  file: "src/core/a.ts",
  reason: "nobody calls it",
} as const satisfies ExplainedLines;

const THROW = { line: 7, text: "throw new Error();", functionName: "get own" };
const RETURN = { line: 3, text: "return 1;", functionName: "get size" };

test("a line is explained by its text, its function or its file, wherever it stands", () => {
  for (const [entry, line] of [
    [BY_TEXT, THROW],
    [BY_FUNCTION, RETURN],
    [BY_FILE, THROW],
  ] as const) {
    for (const number of [line.line, 99]) {
      const files = [coverageOf({ ...line, line: number })];
      expect(unexplained(files, [entry])).toEqual({ unexplained: [], stale: [] });
    }
  }
});

test("a line that nothing explains is named", () => {
  const files = [coverageOf(RETURN, THROW)];
  expect(unexplained(files, [BY_TEXT]).unexplained).toEqual(["src/core/a.ts:3: return 1;"]);
  const elsewhere = { ...BY_FUNCTION, file: "src/core/b.ts" };
  expect(unexplained(files, [BY_TEXT, elsewhere]).unexplained).toHaveLength(1);
});

test("an entry whose lines are reached, or are no more, is stale", () => {
  const files = [coverageOf(THROW)];
  expect(unexplained(files, [BY_TEXT, BY_FUNCTION]).stale).toEqual([BY_FUNCTION]);
  expect(unexplained([], [BY_FILE]).stale).toEqual([BY_FILE]);
});

test("the list names files that are there, with a reason for each", () => {
  for (const { file, reason } of UNREACHED_LINES) {
    expect(existsSync(fileURLToPath(new URL(`../../${file}`, import.meta.url)))).toBe(true);
    expect(reason).toMatch(/^[^\n]{10,}$/);
  }
});

/** What was reached where the list is right: of each entry one line is left. */
function coverageOfList(list: readonly ExplainedLines[]): readonly FileCoverage[] {
  return list.map((entry) => {
    const text = entry.type === "line" ? entry.text : "return 1;";
    const functionName = entry.type === "function" ? entry.name : "";
    return coverageIn(entry.file, [{ line: 1, text, functionName }]);
  });
}

describe("npm run unreached", () => {
  /** What it says of such a summary of random runs. */
  function saidOf(summary: { readonly coverage?: { readonly files: readonly FileCoverage[] } }): {
    readonly status: number | null;
    readonly stdout: string;
  } {
    const file = join(testFolder(), "runs.json");
    writeFileSync(file, JSON.stringify(summary));
    return spawnSync(process.execPath, ["--import", "tsx", SCRIPT, file], { encoding: "utf8" });
  }

  test("is content where the list explains all that was not reached", () => {
    const { status, stdout } = saidOf({ coverage: { files: coverageOfList(UNREACHED_LINES) } });
    expect(stdout.match(/: 0$/gm)).toHaveLength(2);
    expect(status).toBe(0);
  });

  test("fails by a line that nothing explains, and names it", () => {
    const files = [...coverageOfList(UNREACHED_LINES), coverageOf(THROW)];
    const { status, stdout } = saidOf({ coverage: { files } });
    expect(stdout).toContain("  src/core/a.ts:7: throw new Error();\n");
    expect(status).toBe(1);
  });

  test("fails by an explanation that no longer holds, and names it", () => {
    const [reached, ...others] = UNREACHED_LINES;
    const { status, stdout } = saidOf({ coverage: { files: coverageOfList(others) } });
    expect(stdout).toContain(`  ${reached?.file}`);
    expect(status).toBe(1);
  });

  test("takes no runs without --coverage", () => {
    expect(saidOf({}).status).toBe(2);
  });
});
