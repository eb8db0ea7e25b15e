// `npm run test:released` checks that everything that worked with a release still works with the packed checkout.
// It checks the recorded names and programs of all releases, and builds only the latest release, to run beside it.
//
// - `-- --all` builds every release, and adds the long checks of the latest two.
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
  options: { all: { type: "boolean" }, only: { type: "string" }, record: { type: "string" } },
});
const { only = "", all = only !== "", record } = values;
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
  await report("names", () => keepNames(build));
  await report("README programs and examples", () => runPrograms(build));
  await report("generic wrappers and own interfaces", () => compiled(typeUsesOf(RELEASES), build));
  for (const name of all ? RELEASES : RELEASES.slice(-1)) {
    for (const { title, isLong, run } of liveChecksOf(name)) {
      if (isLong && !all) continue;
      await report(`${name}: ${title}`, async () => run(await buildRevision(name), build));
    }
  }
  if (totals.passed + totals.failed === 0) throw new Error(`No check has "${only}" in its title`);
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
}

async function report(title: string, check: () => Promise<unknown>): Promise<void> {
  if (!title.includes(only)) return;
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
