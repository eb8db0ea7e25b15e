// `npm run bench -- SUITE [FLAGS]` runs bench/SUITE.ts against the built package. Every file directly
// in bench/ is a suite, and its opening comment is its help. `--node VERSION` runs the suite on another Node.

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { delimiter, dirname } from "node:path";
import { findRelease, install } from "../../scripts/other-node.js";
import { describeMachine } from "./report.js";

const FOLDER = new URL("../", import.meta.url);
const suites = readdirSync(FOLDER).flatMap((file) => /^(.+)\.ts$/.exec(file)?.[1] ?? []);
// A suite reads its flags from `process.argv`.
const [suite] = process.argv.splice(2, 1);

if (suite === undefined || !suites.includes(suite)) {
  console.log("npm run bench -- SUITE [--help] [--node VERSION]\n");
  for (const name of suites) console.log(`  ${name.padEnd(23)}${helpOf(name).split("\n")[0]}`);
  process.exitCode = suite === undefined || suite === "--help" ? 0 : 2;
} else if (process.argv.includes("--help")) {
  console.log(helpOf(suite));
} else if (process.argv.includes("--node")) {
  const [, version] = process.argv.splice(process.argv.indexOf("--node"), 2);
  if (version === undefined) throw new Error("--node takes a version, such as 24");
  process.exitCode = rerunWith(await install(await findRelease(version)));
} else {
  console.log(`npm run bench -- ${[suite, ...process.argv.slice(2)].join(" ")}`);
  console.log(`${describeMachine()}\n`);
  await import(new URL(`${suite}.ts`, FOLDER).href);
}

/** Returns the exit code. Children use that Node too, whether they start as `process.execPath` or as "node". */
function rerunWith(node: string): number {
  const [, script, ...flags] = process.argv;
  const { status, error } = spawnSync(node, [...process.execArgv, script, suite, ...flags], {
    stdio: "inherit",
    env: { ...process.env, PATH: [dirname(node), process.env["PATH"]].join(delimiter) },
  });
  if (error !== undefined) throw error;
  return status ?? 1;
}

function helpOf(name: string): string {
  const [comment = ""] =
    /^(\/\/.*\n)*/.exec(readFileSync(new URL(`${name}.ts`, FOLDER), "utf8")) ?? [];
  return comment.replace(/^\/\/ ?/gm, "").trimEnd();
}
