// The checks that run a built release beside the checkout's build.

import type { BuiltRevision } from "../../scripts/revision.js";
import { simulatorOf } from "./build.js";
import { keepDefaults } from "./defaults.js";
import { applicationTestsOf, runOwnTests, storeAndAdapterTestsOf } from "./own-tests.js";
import { shareOwnership } from "./ownership.js";
import { compiled, typeUsesOf } from "./programs.js";
import { mixSocketServers } from "./socket-io.js";
import { FAILED_JOURNAL, type Incident, mergeOldCopies, RESTORED_BACKUP } from "./store/disks.js";
import { importExport, recoverJournals, reopenStore, rollStore } from "./store/upgrades.js";
import { openStored, resumeCursor } from "./stored.js";
import { upgrade } from "./upgrade.js";

type Run = (release: BuiltRevision, build: BuiltRevision) => Promise<unknown>;

interface LiveCheck {
  readonly title: string;
  /** The first release to which the check applies. By default it applies to all. */
  readonly since?: string;
  /** True if only `--all` runs the check. */
  readonly isLong?: boolean;
  readonly run: Run;
}

export const LIVE_CHECKS: readonly LiveCheck[] = [
  // Release 0.2.0 changed some defaults of the earlier releases, and the checkout must match 0.2.0.
  { title: "defaults", since: "191ed1c", run: keepDefaults },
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
    since: "a8614dc",
    isLong: true,
    run: (release, build) => runOwnTests(release, build, storeAndAdapterTestsOf(release)),
  },
  { title: "cursors, both ways", since: "070bc21", run: bothWays(resumeCursor) },
  { title: "snapshot, config file and certificates", run: openStored },
  { title: "shards, maps and owners beside it", run: shareOwnership },
  { title: "socket.io servers of both", since: "070bc21", run: mixSocketServers },
  {
    title: "upgrade and rollback in place",
    run: (release, build) => upgrade(release, build, true),
  },
  {
    title: "upgrade at new addresses",
    isLong: true,
    run: (release, build) => upgrade(release, build, false),
  },
  {
    title: "store under writes, with leaves",
    since: "3c2cf07",
    run: (release, build) => rollStore(release, build, "leave"),
  },
  {
    title: "store under writes, with crashes",
    since: "3c2cf07",
    isLong: true,
    run: (release, build) => rollStore(release, build, "crash"),
  },
  {
    title: "store files of one holder, both ways",
    since: "3c2cf07",
    isLong: true,
    run: (release, build) => reopenStore(release, build, 1),
  },
  {
    title: "store files of three holders, both ways",
    since: "3c2cf07",
    run: (release, build) => reopenStore(release, build, 3),
  },
  { title: "journals after a crash of all holders", since: "a8614dc", run: recoverJournals },
  { title: "store exports, both ways", since: "a8614dc", run: bothWays(importExport) },
  {
    title: "old copies, both ways",
    since: "317ca3a",
    run: bothWays(async (writer, reader) =>
      mergeOldCopies(await simulatorOf(writer), await simulatorOf(reader)),
    ),
  },
  {
    title: "a failed journal's .old files, both ways",
    since: "317ca3a",
    run: recover(FAILED_JOURNAL),
  },
  { title: "the store's manifest, both ways", since: "317ca3a", run: recover(RESTORED_BACKUP) },
];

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
