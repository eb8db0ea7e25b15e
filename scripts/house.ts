// `npm run house`: the source trees and the installed library, as figures. `--check` fails where one is above its bound.

import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { cruise, type ICruiseResult } from "dependency-cruiser";
import ts from "typescript";
import { measureLibrary } from "../bench/install/library.js";
import { importFigures } from "../bench/install/measure.js";
import { plainTable } from "../src/agent/cli/output/output.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const TREES = ["src", "src/agent"];
const MOST_FILE_LINES = 450;
const MOST_FUNCTION_LINES = 60;

/** One figure. */
interface Figure {
  readonly what: string;
  readonly value: number;
  /** Undefined for one that is only told. */
  readonly most?: number;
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

const faults = {
  "circles of imports": await circles(),
  [`files over ${MOST_FILE_LINES} lines`]: sources
    .filter(({ lines }) => lines > MOST_FILE_LINES)
    .map(({ file, lines }) => `${file}: ${lines}`),
  [`functions over ${MOST_FUNCTION_LINES} lines`]: sources.flatMap(longFunctions),
};
const installed = await measureLibrary();
const folders = new Set(files.map((file) => file.replace(/(src\/[^/]*).*/, "$1")));
const figures: readonly Figure[] = [
  ...Object.entries(faults).map(([what, { length }]) => ({ what, value: length, most: 0 })),
  { what: "packages installed", value: installed.packages, most: 8 },
  { what: "MB installed", value: installed.megabytes, most: 8 },
  { what: "MB of an import", value: installed.importMegabytes, most: 12 },
  // Milliseconds depend on the machine, and so are held as a ratio.
  { what: "ms of an import", value: installed.importMs },
  {
    what: "its CPU over that of node:http2",
    value: installed.importCpuMs / importFigures(ROOT, "node:http2").importCpuMs,
    most: 15,
  },
  ...Array.from([...folders, "packages"], (folder) => ({
    what: `lines in ${folder}`,
    value: sources.reduce((sum, { file, lines }) => sum + (file.startsWith(folder) ? lines : 0), 0),
  })),
];

const rows = figures.map(({ what, value, most }) => [
  what,
  `${Number(value.toFixed(1))}`,
  `${most ?? ""}`,
]);
console.log(plainTable(["FIGURE", "NOW", "AT MOST"], rows));
for (const [what, places] of Object.entries(faults)) {
  if (places.length > 0) console.log(`\n${what}:\n  ${places.join("\n  ")}`);
}
const worse = figures.filter(({ value, most = value }) => value > most);
if (process.argv.includes("--check") && worse.length > 0) {
  console.error(`\ntoo many: ${worse.map(({ what }) => what).join(", ")}`);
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
