// `npm run test:released` checks that everything that worked with a release still works with the packed checkout.
// It checks the recorded names and programs of all releases, and builds only the latest release, to run beside it.
//
// - `-- --release` runs the remaining checks instead: the slow checks, and those against earlier releases.
// - `-- --only TEXT` runs the checks whose title contains TEXT, out of all.
// - `-- --record COMMIT` records the names, program output and files of a release that was added to releases.ts.

import { parseArgs } from "node:util";
import { buildRevision } from "../../scripts/revision.js";
import { packCheckout } from "./build.js";
import { liveChecksOf } from "./live-checks.js";
import { compiled, recordPrograms, runPrograms, typeUsesOf } from "./programs.js";
import { RELEASES } from "./releases.js";
import { recordSamples } from "./samples.js";
import { keepNames, recordNames } from "./surface.js";

const { values } = parseArgs({
  options: { release: { type: "boolean" }, only: { type: "string" }, record: { type: "string" } },
});
const { only, record } = values;
const chosenSet = values.release ? "release" : "ci";
const totals = { passed: 0, failed: 0 };

if (record === undefined) await checkReleases();
else await recordRelease(record);
// Exit explicitly, because a failed check may have left a child process running.
process.exit(totals.failed > 0 ? 1 : 0);

async function recordRelease(commit: string): Promise<void> {
  const release = await buildRevision(commit);
  if (!RELEASES.includes(release.name))
    throw new Error(`Add ${release.name} to test/released/releases.ts first`);
  await recordNames(release);
  await recordPrograms(release);
  await recordSamples(release);
  console.log("Commit the changes in test/released");
}

async function checkReleases(): Promise<void> {
  const build = await packCheckout();
  await report("names", "ci", () => keepNames(build));
  await report("README programs and examples", "ci", () => runPrograms(build));
  await report("generic wrappers and own interfaces", "ci", () =>
    compiled(typeUsesOf(RELEASES), build),
  );
  for (const name of RELEASES) {
    for (const { title, isLong, run } of liveChecksOf(name)) {
      const set = name === RELEASES.at(-1) && !isLong ? "ci" : "release";
      await report(`${name}: ${title}`, set, async () => run(await buildRevision(name), build));
    }
  }
  if (totals.passed + totals.failed === 0) throw new Error(`No check has "${only}" in its title`);
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
}

async function report(
  title: string,
  set: "ci" | "release",
  check: () => Promise<unknown>,
): Promise<void> {
  const isWanted = only === undefined ? set === chosenSet : title.includes(only);
  if (!isWanted) return;
  const startMs = performance.now();
  try {
    await check();
    console.log(`ok    ${title} (${Math.round((performance.now() - startMs) / 1_000)} s)`);
    totals.passed += 1;
  } catch (error) {
    console.log(`FAIL  ${title}\n${error}`);
    totals.failed += 1;
  }
}
