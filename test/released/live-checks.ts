// The checks that run a built release beside the checkout's build.

import type { BuiltRevision } from "../../scripts/revision.js";
import { simulatorOf } from "./build.js";
import { keepDefaults } from "./defaults.js";
import { applicationTestsOf, runOwnTests, STORE_AND_ADAPTER_TESTS } from "./own-tests.js";
import { shareOwnership } from "./ownership.js";
import { compiled, typeUsesOf } from "./programs.js";
import { isSince, RELEASES } from "./releases.js";
import { shareShutdown } from "./shared-shutdown.js";
import { mixSocketServers } from "./socket-io.js";
import { FAILED_JOURNAL, type Incident, mergeOldCopies, RESTORED_BACKUP } from "./store/disks.js";
import { importExport, recoverJournals, reopenStore, rollStore } from "./store/upgrades.js";
import { openStored, resumeCursor } from "./stored.js";
import { upgrade } from "./upgrade.js";

type Run = (release: BuiltRevision, build: BuiltRevision) => Promise<unknown>;

interface LiveCheck {
  readonly title: string;
  /** True if only `--release` runs the check. */
  readonly isLong?: boolean;
  readonly run: Run;
}

const FIRST_WITH_STORES = "3c2cf07";

const OWNERSHIP: LiveCheck = { title: "shards, maps and owners beside it", run: shareOwnership };
const UPGRADE: LiveCheck = {
  title: "upgrade and rollback in place",
  run: (release, build) => upgrade(release, build, true),
};
const STORE_UPGRADE: LiveCheck = {
  title: "store under writes, without a rollback",
  run: (release, build) => rollStore([release, build], "leave"),
};

const ALL_CHECKS: readonly LiveCheck[] = [
  { title: "defaults", run: keepDefaults },
  {
    // A sample that did not compile with its release would prove nothing about compatibility.
    title: "its sample in types/, if it has one",
    isLong: true,
    run: (release) => compiled(typeUsesOf([release.name]), release),
  },
  {
    title: "applications, if they have changed",
    isLong: true,
    async run(release, build) {
      const include = applicationTestsOf(release);
      if (include.length > 0) await runOwnTests(release, build, { include, maxWorkers: 1 });
    },
  },
  {
    title: "own tests of the store and the adapters",
    isLong: true,
    run: (release, build) => runOwnTests(release, build, STORE_AND_ADAPTER_TESTS),
  },
  { title: "cursors, both ways", run: bothWays(resumeCursor) },
  { title: "snapshot, config file and certificates", run: openStored },
  OWNERSHIP,
  { title: "socket.io servers of both", run: mixSocketServers },
  { title: "shutdown calls of both in one process", run: bothWays(shareShutdown) },
  UPGRADE,
  {
    title: "upgrade at new addresses",
    isLong: true,
    run: (release, build) => upgrade(release, build, false),
  },
  {
    title: "store under writes, with leaves",
    run: (release, build) => rollStore([release, build, release], "leave"),
  },
  {
    title: "store under writes, with crashes",
    isLong: true,
    run: (release, build) => rollStore([release, build, release], "crash"),
  },
  {
    title: "store files of one holder, both ways",
    isLong: true,
    run: (release, build) => reopenStore(release, build, 1),
  },
  {
    title: "store files of three holders, both ways",
    run: (release, build) => reopenStore(release, build, 3),
  },
  { title: "journals after a crash of all holders", run: recoverJournals },
  { title: "store exports, both ways", run: bothWays(importExport) },
  {
    title: "old copies, both ways",
    run: bothWays(async (writer, reader) =>
      mergeOldCopies(await simulatorOf(writer), await simulatorOf(reader)),
    ),
  },
  { title: "a failed journal's .old files, both ways", run: recover(FAILED_JOURNAL) },
  { title: "the store's manifest, both ways", run: recover(RESTORED_BACKUP) },
];

/**
 * The latest two releases get all checks. An older release gets only a rolling upgrade, so that the time of the checks
 * grows little with each release.
 */
export function liveChecksOf(release: string): readonly LiveCheck[] {
  if (RELEASES.slice(-2).includes(release)) return ALL_CHECKS;
  return isSince(release, FIRST_WITH_STORES) ? [STORE_UPGRADE] : [UPGRADE, OWNERSHIP];
}

function bothWays(run: Run): Run {
  return async (release, build) => {
    await run(release, build);
    await run(build, release);
  };
}

function recover({ write, open }: Incident): Run {
  return bothWays(async (writer, reader) => {
    const files = await write(await simulatorOf(writer));
    await open(await simulatorOf(reader), files);
  });
}
