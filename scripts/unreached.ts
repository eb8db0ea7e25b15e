// `npm run unreached -- FILE`: holds what random runs reached of the core and the wire against the list of lines that
// need not be reached, test/simulator/unreached-lines.ts. FILE is what `gossip simulate --runs N --coverage --json`
// printed. It fails where an unreached line has no explanation, and where an explanation no longer holds.

import { readFileSync } from "node:fs";
import type { FileCoverage } from "../src/agent/cli/simulate/line-coverage.js";
import { type ExplainedLines, unexplained } from "../test/simulator/unreached-lines.js";

const [file] = process.argv.slice(2);
const files = file === undefined ? undefined : coverageIn(file);
if (files === undefined) {
  console.error(
    "npm run unreached -- FILE, which holds what `gossip simulate --runs N --coverage --json` printed",
  );
  process.exitCode = 2;
} else report(files);

function coverageIn(path: string): readonly FileCoverage[] | undefined {
  const summary = JSON.parse(readFileSync(path, "utf8")) as {
    readonly coverage?: { readonly files: readonly FileCoverage[] };
  };
  return summary.coverage?.files;
}

function report(covered: readonly FileCoverage[]): void {
  const { unexplained: lines, stale } = unexplained(covered);
  print("lines that are neither reached nor explained", lines);
  print("explanations that no longer hold: no unreached line fits them", stale.map(entryText));
  if (lines.length > 0 || stale.length > 0) process.exitCode = 1;
}

function print(what: string, found: readonly string[]): void {
  console.log([`${what}: ${found.length}`, ...found.map((each) => `  ${each}`)].join("\n"));
}

function entryText(entry: ExplainedLines): string {
  const { file: place, reason } = entry;
  switch (entry.type) {
    case "whole-file":
      return `${place}: ${reason}`;
    case "function":
      return `${place}, ${entry.name}: ${reason}`;
    case "line":
      return `${place}, ${entry.text}: ${reason}`;
    default:
      return entry satisfies never;
  }
}
