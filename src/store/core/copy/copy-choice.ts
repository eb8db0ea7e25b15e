// Decides whether a shard's holder may serve from the copy that it has, once it has merged the copies that it reaches.
//
// Invariant: a copy that may lack acknowledged writes never serves by itself, and time alone gives up no copy.

/** All that the choice depends on. "The copy" is the holder's, with the other copies that it has merged so far. */
export interface CopyFacts {
  /** `partial`: it never had all records. `old`: it had, but is known to have missed changes. */
  readonly extent: "partial" | "whole" | "old";
  /** Whether this holder has served from it. */
  readonly hasServed: boolean;
  /** Whether it includes a copy that a running member had kept in sync. */
  readonly wasCurrent: boolean;
  /** Whether all of it was read from disks. */
  readonly isFromDisk: boolean;
  /** Whether it opened as a new shard a moment ago. Its member may only have lost its disk, and started first. */
  readonly isNew: boolean;
  /** Whether it is the copy of an atomic store, and includes a transfer that has not finished. */
  readonly isTorn: boolean;
  /** Whether this holder has seen a complete copy of the shard, and whether a running member has one now. */
  readonly hasExisted: boolean;
  readonly isListed: boolean;
  /** Where the copies are that may have later writes, and are not merged yet. */
  readonly unmerged: "nowhere" | "running-members" | "journals";
  /** What has become of the members that had the latest writes. */
  readonly latest: "present" | "silent" | "ended";
  /** Whether any voter or former voter is silent. */
  readonly hasSilentMember: boolean;
  readonly journals: JournalFacts;
  /** Whether this holder has stalled, so that its view of the copies may be stale. */
  readonly isStalled: boolean;
  /** Whether the application can reload lost keys. */
  readonly isCache: boolean;
  /** Whether the user prefers a loss to a wait: for a cache, in development, or with `whenSplit: "continue"`. */
  readonly mayGiveUp: boolean;
  /** Whether an operator accepts old copies and empty shards now. */
  readonly isAccepted: boolean;
}

/** What is known of the journals of absent members. */
export interface JournalFacts {
  /** `overdue`: `recoveryMs` has passed. `forgotten`: the members are gone for good. */
  readonly absent: "none" | "awaited" | "overdue" | "forgotten";
  /** Whether two members with journals have failed. They may have been the holder and the backup. */
  readonly hasLostTwo: boolean;
  /** Whether only one journal is absent, and a running holder saw its member fail. */
  readonly lacksOnlySpare: boolean;
  /** Whether a member that has restarted still waits for journals. */
  readonly isSomeoneStarting: boolean;
}

export type CopyChoice =
  /** Merge the other copies first. A journal's copy is fetched only if `withJournals`. */
  | { readonly type: "fetch"; readonly withJournals: boolean }
  /** Members that may return have later copies, in memory or in their journals. */
  | { readonly type: "wait"; readonly reason: "transfer" | "journals" }
  /** Only old copies are left, so the shard stays closed until an operator accepts them. */
  | { readonly type: "closed" }
  | { readonly type: "serve"; readonly from: "copy" | "old-copy" }
  /** `isUnsure` means that an absent journal may have had the shard. */
  | { readonly type: "serve-empty"; readonly isUnsure: boolean };

export function chooseCopy(facts: CopyFacts): CopyChoice {
  const { extent, hasServed, unmerged, latest, journals, isAccepted } = facts;
  if (unmerged === "running-members") return { type: "fetch", withJournals: false };

  // Fetching from journals could be wasted before all are back, because shards move each time a member returns.
  const needsJournal = journals.absent !== "none" && !hasAllWrites(facts);
  if (needsJournal && journals.absent === "awaited") return { type: "wait", reason: "journals" };
  if (unmerged === "journals") return { type: "fetch", withJournals: true };
  if (latest === "silent" && mustWait(facts)) return { type: "wait", reason: "transfer" };

  const mayLackWrites = latest !== "present" || (needsJournal && !hasServed);
  if (extent === "whole" && !mayLackWrites) return { type: "serve", from: "copy" };
  const isTorn = facts.isTorn && latest !== "present";
  if (extent === "partial" || isTorn || facts.isCache) return withoutCopy(facts, needsJournal);
  return isAccepted ? { type: "serve", from: "old-copy" } : { type: "closed" };
}

/** A shard opens empty only when each copy that it may have had is known to be gone. */
function withoutCopy(facts: CopyFacts, needsJournal: boolean): CopyChoice {
  // The copies may only have moved while this holder was stalled.
  if (facts.hasExisted && facts.isStalled) return { type: "wait", reason: "transfer" };
  if (facts.hasSilentMember && mustWait(facts)) return { type: "wait", reason: "transfer" };
  if (needsJournal && facts.journals.absent === "overdue" && mustWait(facts))
    return { type: "wait", reason: "journals" };
  return { type: "serve-empty", isUnsure: needsJournal };
}

function mustWait({ mayGiveUp, isAccepted }: CopyFacts): boolean {
  return !mayGiveUp && !isAccepted;
}

/** Whether the running members have every acknowledged write, so that no absent journal is needed. */
function hasAllWrites(facts: CopyFacts): boolean {
  const { extent, wasCurrent, isFromDisk, isNew, isListed, latest, journals } = facts;
  if ((isNew && journals.isSomeoneStarting) || latest !== "present") return false;
  const isRunningCopy = extent !== "partial" && !isFromDisk && !journals.hasLostTwo;
  return wasCurrent || isRunningCopy || (journals.lacksOnlySpare && isListed);
}
