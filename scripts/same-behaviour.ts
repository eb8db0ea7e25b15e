// `npm run same-behaviour`: whether a commit does what its parent did. Both make the same random runs, and every run has
// to leave the same trace: so a commit that only moves or renames things can be told from one that changes them.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildRevision, ROOT } from "./revision.js";

const { values } = parseArgs({
  options: {
    with: { type: "string", default: "HEAD^" },
    runs: { type: "string", default: "1000" },
    seed: { type: "string", default: "1" },
  },
});

const other = await buildRevision(values.with);
const now = tracesOf(join(ROOT, "dist/cli/main.js"));
const before = tracesOf(other.main);
const what = `${values.runs} runs from seed ${values.seed}`;
if (now === before) console.log(`the same: ${what} left the traces ${now}`);
else {
  console.log(`not the same: ${what} left ${now}, and ${before} at ${values.with}`);
  process.exitCode = 1;
}

/** One hash for all runs; a run that breaks an invariant has its trace too. */
function tracesOf(main: string): string {
  const args = [main, "simulate", "--runs", values.runs, "--seed", values.seed];
  const { stdout } = spawnSync(process.execPath, args, {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [, traces] = /^traces: (\S+)$/m.exec(stdout) ?? [];
  if (traces === undefined) throw new Error(`no traces of the runs of ${main}`);
  return traces;
}
