// `npm run bench -- SUITE [FLAGS]` runs bench/SUITE.ts against the built package. Every file directly
// in bench/ is a suite, and its opening comment is its help.

import { readdirSync, readFileSync } from "node:fs";
import { describeMachine } from "./report.js";

const FOLDER = new URL("../", import.meta.url);
const suites = readdirSync(FOLDER).flatMap((file) => /^(.+)\.ts$/.exec(file)?.[1] ?? []);
// A suite reads its flags from `process.argv`.
const [suite] = process.argv.splice(2, 1);

if (suite === undefined || !suites.includes(suite)) {
  console.log("npm run bench -- SUITE [--help]\n");
  for (const name of suites) console.log(`  ${name.padEnd(23)}${helpOf(name).split("\n")[0]}`);
  process.exitCode = suite === undefined || suite === "--help" ? 0 : 2;
} else if (process.argv.includes("--help")) {
  console.log(helpOf(suite));
} else {
  console.log(`npm run bench -- ${[suite, ...process.argv.slice(2)].join(" ")}`);
  console.log(`${describeMachine()}\n`);
  await import(new URL(`${suite}.ts`, FOLDER).href);
}

function helpOf(name: string): string {
  const [comment = ""] =
    /^(\/\/.*\n)*/.exec(readFileSync(new URL(`${name}.ts`, FOLDER), "utf8")) ?? [];
  return comment.replace(/^\/\/ ?/gm, "").trimEnd();
}
