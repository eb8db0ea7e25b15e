// The checks that run the latest release beside the checkout's build.

import type { BuiltRevision } from "../../scripts/revision.js";
import { joinLegacyPeers } from "./legacy-peers.js";
import { shareOwnership } from "./ownership.js";
import { runPrograms } from "./programs.js";
import { rollRedis } from "./redis-upgrade.js";
import { mixSocketServers } from "./socket-io.js";
import { recoverJournals, reopenStore, rollStore } from "./store/upgrades.js";
import { openStored, resumeCursor } from "./stored.js";
import { upgrade } from "./upgrade.js";

interface LiveCheck {
  readonly title: string;
  /** Set if only `--release` runs the check. */
  readonly isLong?: true;
  run(release: BuiltRevision, build: BuiltRevision): Promise<unknown>;
}

export const LIVE_CHECKS: readonly LiveCheck[] = [
  { title: "README programs and examples", run: (_, build) => runPrograms(build) },
  { title: "cursors", run: resumeCursor },
  { title: "snapshot, config file and certificates", run: openStored },
  { title: "shards, maps and owners beside the release", run: shareOwnership },
  { title: "socket.io servers of both builds", run: mixSocketServers },
  { title: "legacy peers beside both builds", run: joinLegacyPeers },
  { title: "upgrade in place", run: (release, build) => upgrade(release, build, true) },
  {
    title: "upgrade at new addresses",
    isLong: true,
    run: (release, build) => upgrade(release, build, false),
  },
  {
    title: "store, map and sessions under writes, without disks",
    run: (release, build) => rollStore(release, build, { ending: "leave", hasDisks: false }),
  },
  {
    title: "store, map and sessions under writes, with disks",
    run: (release, build) => rollStore(release, build, { ending: "leave", hasDisks: true }),
  },
  {
    title: "store, map and sessions under writes, with crashes",
    isLong: true,
    run: (release, build) => rollStore(release, build, { ending: "crash", hasDisks: true }),
  },
  { title: "Redis port under load", run: rollRedis },
  { title: "files of three holders", run: reopenStore },
  { title: "journals after a crash of all holders", run: recoverJournals },
];
