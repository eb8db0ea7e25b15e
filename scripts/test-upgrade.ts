// `npm run test:upgrade [-- --from REVISION]`: agents of an earlier revision and of this one in one
// cluster, replaced one by one, and back again. The earlier one is the last commit where something
// is changed here, and else the one before it. Where there is no history it says so, and passes.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Build, upgrade } from "../test/upgrade/rolling-upgrade.js";
import { buildRevision, git, ROOT } from "./revision.js";

const { values } = parseArgs({ options: { from: { type: "string" } } });
const revision = values.from ?? previousRevision();
const commit = git("rev-parse", "--verify", "--quiet", `${revision}^{commit}`);
if (commit !== undefined) process.exitCode = await testUpgrade(commit);
else if (values.from === undefined) console.log(`SKIPPED: the rolling upgrade: ${whyNoHistory()}.`);
else {
  console.error(`${values.from} is no revision of this repository`);
  process.exitCode = 2;
}

function previousRevision(): string {
  return git("status", "--porcelain", "--untracked-files=no") === "" ? "HEAD^" : "HEAD";
}

function whyNoHistory(): string {
  if (git("rev-parse", "HEAD") === undefined) return "this is no clone of the repository";
  const isShallow = git("rev-parse", "--is-shallow-repository") === "true";
  return isShallow
    ? "this clone is shallow, and has no commit before the last; `git fetch --deepen 1` gets it"
    : "there is no commit before this one";
}

async function testUpgrade(from: string): Promise<number> {
  const earlier = await buildRevision(from);
  const present: Build = { name: "this", main: join(ROOT, "dist/cli/main.js") };
  const replacements = await upgrade([earlier, present, earlier]);
  for (const { agent, from: old, to, seconds, faults } of replacements) {
    const outcome = faults.length === 0 ? "nobody lost" : faults.join("; ");
    console.log(`${agent}: ${old} -> ${to} in ${seconds.toFixed(1)} s: ${outcome}`);
  }
  return replacements.some(({ faults }) => faults.length > 0) ? 1 : 0;
}
