// `npm run test:released` checks that everything that worked with a release still works with the packed checkout.
//
// - `-- --add COMMIT` records the public names of a new release in names/.
// - `-- --only TEXT` runs the checks whose title contains TEXT.
// - `-- --skip PATTERN` skips the checks whose title matches PATTERN.
// - `-- --build` only builds the releases, for a later run.

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildRevision } from "../../scripts/revision.js";
import { entriesOf, packCheckout } from "./build.js";
import { keepDefaults } from "./defaults.js";
import { applicationTestsOf, runOwnTests, STORE_AND_ADAPTER_TESTS } from "./own-tests.js";
import { shareOwnership } from "./ownership.js";
import { compileTypeUses, runPrograms, typeUsesOf } from "./programs.js";
import { mixSocketServers } from "./socket-io.js";
import { openFailedJournal, openOldCopies, restoreBackup } from "./store/disks.js";
import { importExport, recoverJournals, reopenStore, rollStore } from "./store/upgrades.js";
import { openStored, resumeCursor } from "./stored.js";
import { freeze, missingFrom, namesOf } from "./surface.js";
import { upgrade } from "./upgrade.js";

const NAMES = new URL("names/", import.meta.url);
const COMMITS = readdirSync(NAMES).map((file) => file.replace(".txt", ""));
/**
 * The old releases whose default settings are not compared with this checkout's. Release 0.2.0 changed some of their
 * defaults, and the checkout must match 0.2.0.
 */
const SUPERSEDED = ["0f4be30", "070bc21"];
const { values } = parseArgs({
  options: {
    add: { type: "string" },
    only: { type: "string" },
    skip: { type: "string" },
    build: { type: "boolean" },
  },
});
const { add, only = "", skip } = values;

if (values.build === true) for (const commit of COMMITS) await buildRevision(commit);
else if (add === undefined) await checkReleases();
else {
  const release = await buildRevision(add);
  writeFileSync(new URL(`${release.name}.txt`, NAMES), await freeze(release));
  console.log(`Commit test/released/names/${release.name}.txt`);
}
// Exit explicitly, because a failed check may have left a child process running.
process.exit();

async function checkReleases(): Promise<void> {
  const named = COMMITS.filter((commit) => only.startsWith(commit));
  const commits = named.length > 0 ? named : COMMITS;
  const [build, ...releases] = await Promise.all([packCheckout(), ...commits.map(buildRevision)]);
  let names: Set<string> | undefined;
  let count = 0;
  for (const release of releases) {
    const checks = {
      names: async () => {
        names ??= await namesOf(build);
        const frozen = readFileSync(new URL(`${release.name}.txt`, NAMES), "utf8");
        const missing = await missingFrom(build, names, frozen);
        if (missing.length > 0) throw new Error(`These names are gone:\n${missing.join("\n")}`);
      },
      "README programs and examples": () => runPrograms(release, build),
      ...(existsSync(typeUsesOf(release)) && {
        "generic wrappers and own interfaces": () => compileTypeUses(release, build),
      }),
      ...(!SUPERSEDED.includes(release.name) && { defaults: () => keepDefaults(release, build) }),
      ...(applicationTestsOf(release).length > 0 && {
        applications: () =>
          runOwnTests(release, build, { include: applicationTestsOf(release), maxWorkers: 1 }),
      }),
      ...(release.name in STORE_AND_ADAPTER_TESTS && {
        "own tests of the store and the adapters": () =>
          runOwnTests(release, build, STORE_AND_ADAPTER_TESTS[release.name]),
      }),
      ...(release.name !== "0f4be30" && {
        "cursors, both ways": () =>
          resumeCursor(release, build).then(() => resumeCursor(build, release)),
      }),
      "snapshot, config file and certificates": () => openStored(release, build),
      "shards, maps and owners beside it": () => shareOwnership(release, build),
      "upgrade and rollback in place": () => upgrade(release, build, true),
      "upgrade at new addresses": () => upgrade(release, build, false),
      ...(existsSync(join(release.source, "src/store")) && {
        "store under writes, with leaves": () => rollStore(release, build, "leave"),
        "store under writes, with crashes": () => rollStore(release, build, "crash"),
        "store files of one holder, both ways": () => reopenStore(release, build, 1),
        "store files of three holders, both ways": () => reopenStore(release, build, 3),
      }),
      ...(existsSync(join(release.source, "src/store/disk/journal-format.ts")) && {
        "journals after a crash of all holders": () => recoverJournals(release, build),
        "store exports, both ways": () =>
          importExport(release, build).then(() => importExport(build, release)),
      }),
      ...(existsSync(join(release.source, "src/store/disk/manifest.ts")) && {
        "old copies, both ways": () =>
          openOldCopies(release, build).then(() => openOldCopies(build, release)),
        "a failed journal's .old files, both ways": () =>
          openFailedJournal(release, build).then(() => openFailedJournal(build, release)),
        "the store's manifest, both ways": () =>
          restoreBackup(release, build).then(() => restoreBackup(build, release)),
      }),
      ...(entriesOf(release).has("gossip/socket.io") && {
        "socket.io servers of both": () => mixSocketServers(release, build),
      }),
    };
    for (const [title, check] of Object.entries(checks)) {
      if (!isSelected(`${release.name}: ${title}`)) continue;
      count += 1;
      await report(`${release.name}: ${title}`, check);
    }
  }
  if (count === 0) throw new Error(`No check has "${only}" in its title`);
}

function isSelected(title: string): boolean {
  return title.includes(only) && (skip === undefined || !new RegExp(skip).test(title));
}

async function report(title: string, check: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  try {
    await check();
    console.log(`ok    ${title} (${Math.round((performance.now() - startMs) / 1_000)} s)`);
  } catch (error) {
    console.log(`FAIL  ${title}\n${error}`);
    process.exitCode = 1;
  }
}
