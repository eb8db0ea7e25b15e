// `npm run house`: how the source trees are, as figures. Each has a goal, and what it may be at most today: that only
// ever goes down, and `--check` fails where a figure is above it.

import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { cruise, type ICruiseResult } from "dependency-cruiser";
import ts from "typescript";
import { plainTable } from "../packages/agent/src/cli/output/output.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const TREES = ["packages/gossip/src", "packages/agent/src"];
const MOST_FILE_LINES = 450;
const MOST_FUNCTION_LINES = 60;

/** One figure. */
interface Figure {
  readonly what: string;
  readonly goal: number;
  /** What it may be at most today. */
  readonly most: number;
  /** Where it is not as it should be. */
  readonly places: readonly string[];
}

const files = TREES.flatMap((tree) =>
  readdirSync(`${ROOT}${tree}`, { recursive: true, encoding: "utf8" })
    .map((file) => `${tree}/${file}`)
    .filter((file) => /\.tsx?$/.test(file) && !/\/gen\/|\.test\.tsx?$/.test(file)),
);
const sources = files.map((file) => {
  const text = readFileSync(`${ROOT}${file}`, "utf8");
  return { file, text, lines: text.split("\n").length - 1 };
});

const figures: readonly Figure[] = [
  { what: "circles of imports", goal: 0, most: 0, places: await circles() },
  {
    what: `files over ${MOST_FILE_LINES} lines`,
    goal: 0,
    most: 1,
    places: sources
      .filter(({ lines }) => lines > MOST_FILE_LINES)
      .map(({ file, lines }) => `${file}: ${lines}`),
  },
  {
    what: `functions over ${MOST_FUNCTION_LINES} lines`,
    goal: 0,
    most: 0,
    places: sources.flatMap(longFunctions),
  },
];

const rows = figures.map(({ what, goal, most, places }) => {
  return [what, `${places.length}`, `${goal}`, `${most}`];
});
console.log(plainTable(["FIGURE", "NOW", "GOAL", "AT MOST TODAY"], rows));
for (const { what, places } of figures) {
  if (places.length > 0) console.log(`\n${what}:\n  ${places.join("\n  ")}`);
}
const worse = figures.filter(({ places, most }) => places.length > most);
if (process.argv.includes("--check") && worse.length > 0) {
  console.error(`\nmore than before: ${worse.map(({ what }) => what).join(", ")}`);
  process.exitCode = 1;
}

async function circles(): Promise<string[]> {
  const { output } = await cruise(TREES, {
    baseDir: ROOT,
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    ruleSet: {
      forbidden: [{ name: "circle", severity: "error", from: {}, to: { circular: true } }],
    },
    validate: true,
  });
  return (output as ICruiseResult).summary.violations.map(({ from, to }) => `${from} → ${to}`);
}

function longFunctions({ file, text }: (typeof sources)[number]): string[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const long: string[] = [];
  const lineOf = (position: number): number => source.getLineAndCharacterOfPosition(position).line;
  const visit = (node: ts.Node): void => {
    if (ts.isFunctionLike(node) && "body" in node && node.body !== undefined) {
      const begin = lineOf(node.getStart(source));
      const lines = lineOf(node.end) - begin + 1;
      if (lines > MOST_FUNCTION_LINES) long.push(`${file}:${begin + 1}: ${lines}`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return long;
}
