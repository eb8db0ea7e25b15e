// Takes one shard from where it is towards its plan: copy first, then hand over.
//
// Invariant: a backup that is in sync and answers stays until the members that replace it are in sync.

import type { Site } from "../model/site.js";
import type { ShardPlan, ShardState } from "./plan.js";

/** A shard at its holder. */
export interface Progress {
  readonly own: Site;
  readonly copies: ShardState["copies"];
  /** The members that get its writes. */
  readonly backups: readonly Site[];
  isInSync(site: Site): boolean;
  /** Whether a further copy may begin now. A missing backup does not wait for that. */
  mayCopy(): boolean;
}

/** What the holder should do now. */
export interface Step {
  readonly backups: readonly Site[];
  /** The member that may take the shard over. */
  readonly successor?: Site | undefined;
}

export function nextStep(plan: ShardPlan, progress: Progress): Step {
  const { own, copies, isInSync, mayCopy } = progress;
  const planned = plan.sites.filter((site) => site !== own);
  if (planned.length === 0) return { backups: [] };
  // A copy that has begun is finished even if the plan changes, or a restless cluster would finish none.
  const kept = progress.backups.filter(
    (site) => !site.isSilent && (isInSync(site) || planned.includes(site) || canFinish(site)),
  );
  if (!kept.some(isInSync)) return { backups: firstBackup(plan, progress, kept) };

  // A holder that has to go leaves the second new copy to its successor.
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

/** The member that will be in sync soonest, even if it is leaving. */
function firstBackup(
  plan: ShardPlan,
  { own, copies, backups }: Progress,
  kept: readonly Site[],
): Site[] {
  const planned = [...plan.sites.filter((site) => site === plan.holder), ...plan.sites];
  const whole = [...backups, ...planned, ...copies.keys()].filter(
    (site) => copies.get(site) === "whole",
  );
  const answering = [...whole, ...kept, ...planned].filter(({ isSilent }) => !isSilent);
  return [...answering, ...planned].filter((site) => site !== own).slice(0, 1);
}

function canFinish({ status, refusesCopies }: Site): boolean {
  return status === "working" && !refusesCopies;
}
