// Applies for this member's vote in a group of shards, and warns if a group cannot begin.

import { onAbort } from "../base/abort-listeners.js";
import { type Logger, SILENT_LOGGER, warnOnce } from "../base/logger.js";
import type { Application } from "../voters/core/group-context.js";
import type { PeerVoters } from "../voters/peer-voters.js";
import type { ShardDirectory } from "./core/shard-directory.js";
import type { GroupId } from "./core/shard-entries.js";

/** Keeps the vote, and calls `onSideChanged`, until `stopped` aborts. */
export function applyForVote(
  { voters, directory }: { readonly voters: PeerVoters; readonly directory: ShardDirectory },
  { group, application }: { readonly group: GroupId; readonly application?: Application },
  stopped: AbortSignal,
  onSideChanged: () => void,
): void {
  // Members that do not vote may be serving the group, as in a deploy that changes `whenSplit`. A wait for silent seeds
  // would then protect nothing, and would leave those members without a successor.
  const runsWithoutList = (): boolean => {
    if (voters.sideOf(group).list !== undefined) return false;
    const shards = directory.groups.get(group)?.claims.keys();
    return shards?.some((shard) => directory.holderOf(group, shard) !== undefined) === true;
  };
  const resign = voters.apply(group, {
    ...application,
    ignoresSeeds: () => application?.ignoresSeeds?.() || runsWithoutList(),
  });
  const stopObserving = voters.observe(group, onSideChanged);
  onAbort(stopped, () => {
    stopObserving();
    resign();
  });
}

/** Without a logger, a group that cannot begin would wait without a word, and so would a program that awaits it. */
export function warnOfWaitingStart(
  { logger, voters }: { readonly logger: Logger; readonly voters: PeerVoters },
  group: string,
): void {
  if (logger !== SILENT_LOGGER || voters.sideOf(group).isAdmitted) return;
  const fault = voters.faultOf(group);
  if (fault !== undefined) warnOnce(logger, fault, `${group} cannot begin`);
}
