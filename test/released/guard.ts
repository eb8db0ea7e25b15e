// `npm run test:released` builds the latest release, and checks the upgrade from it to the packed checkout.
//
// - `-- --release` runs the slow checks instead.
// - `-- --only TEXT` runs the checks whose title contains TEXT, out of all.
// - `-- --record` records the programs' output and the files of the release that release.ts names.

import { parseArgs } from "node:util";
import { buildRevision } from "../../scripts/revision.js";
import { packCheckout } from "./build.js";
import { LIVE_CHECKS } from "./live-checks.js";
import { recordPrograms } from "./programs.js";
import { RELEASE } from "./release.js";
import { recordSamples } from "./samples.js";

const { values } = parseArgs({
  options: { release: { type: "boolean" }, only: { type: "string" }, record: { type: "boolean" } },
});
const { only } = values;
const totals = { passed: 0, failed: 0 };
const release = await buildRevision(RELEASE);

if (values.record) await record();
else await check();
// Exit explicitly, because a failed check may have left a child process running.
process.exit(totals.failed > 0 ? 1 : 0);

async function record(): Promise<void> {
  await recordSamples(release);
  await recordPrograms(release);
  console.log("Commit the changes in test/released");
}

async function check(): Promise<void> {
  const build = await packCheckout();
  const wanted = LIVE_CHECKS.filter(({ title, isLong }) =>
    only === undefined ? isLong === values.release : title.includes(only),
  );
  if (wanted.length === 0) throw new Error(`No check has "${only}" in its title`);
  for (const { title, run } of wanted) await report(title, () => run(release, build));
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
}

async function report(title: string, run: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  try {
    await run();
    console.log(`ok    ${title} (${Math.round((performance.now() - startMs) / 1_000)} s)`);
    totals.passed += 1;
  } catch (error) {
    console.log(`FAIL  ${title}\n${error}`);
    totals.failed += 1;
  }
}
