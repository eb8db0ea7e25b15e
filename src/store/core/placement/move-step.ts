// Decides what a holder should do next to move one shard towards its planned placement: first copy, then hand over.
//
// Invariant: a backup that is in sync and responsive is kept until the members that replace it are in sync.

import type { Site } from "../model/site.js";
import type { ShardPlan, ShardState } from "./plan.js";

/** The current state of a shard, as its holder sees it. */
export interface Progress {
  readonly own: Site;
  readonly copies: ShardState["copies"];
  /** The members to which the shard's writes are replicated. */
  readonly backups: readonly Site[];
  /** Whether a transfer is running, and the shard is so large that a member with an earlier copy would need all of it. */
  readonly isInFullTransfer: boolean;
  isInSync(site: Site): boolean;
  /**
   * Whether the limit on concurrent shard transfers allows another transfer now. A shard without a backup is not
   * subject to this limit.
   */
  mayCopy(): boolean;
}

/** What the holder should do now for one shard: which backups to replicate to, and whether to hand the shard over. */
export interface Step {
  readonly backups: readonly Site[];
  /** The member to which the holder may now hand the shard over, if any. */
  readonly successor?: Site | undefined;
}

export function nextStep(plan: ShardPlan, progress: Progress): Step {
  const { own, copies, isInSync, mayCopy } = progress;
  const planned = plan.sites.filter((site) => site !== own);
  if (planned.length === 0) return { backups: [] };
  // Let a running transfer finish even if the plan has changed. Otherwise no transfer would ever finish in a constantly
  // changing cluster.
  const kept = progress.backups.filter(
    (site) => !site.isSilent && (isInSync(site) || planned.includes(site) || canFinish(site)),
  );
  if (!kept.some(isInSync)) return { backups: firstBackup(plan, progress, kept) };

  // A leaving holder sends a full copy only to the shard's next holder. That member then creates the new backup itself.
  const isGoing = !own.mayHold && plan.holder !== own;
  const needed = planned.filter((site) => !isGoing || site === plan.holder || copies.has(site));
  if ([...kept, ...needed].every(isInSync))
    return { backups: needed, successor: plan.holder === own ? undefined : plan.holder };
  const added = needed.filter(
    (site) =>
      !site.isSilent && (copies.get(site) === "whole" || (!site.refusesCopies && mayCopy())),
  );
  return { backups: [...new Set([...kept, ...added])] };
}

/**
 * Chooses a backup for a shard that has no backup in sync. It picks the member that will be in sync soonest, even if
 * that member is leaving.
 */
function firstBackup(
  plan: ShardPlan,
  { own, copies, backups, isInFullTransfer }: Progress,
  kept: readonly Site[],
): Site[] {
  const planned = [...plan.sites.filter((site) => site === plan.holder), ...plan.sites];
  const whole = [...backups, ...planned, ...copies.keys()].filter(
    (site) => copies.get(site) === "whole",
  );
  const receiving = isInFullTransfer ? kept.filter(canFinish) : [];
  const answering = [...receiving, ...whole, ...kept, ...planned].filter((site) => !site.isSilent);
  return [...answering, ...planned].filter((site) => site !== own).slice(0, 1);
}

function canFinish({ status, refusesCopies }: Site): boolean {
  return status === "working" && !refusesCopies;
}
