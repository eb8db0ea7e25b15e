// Decides whether a shard may serve from the data that its holder has found.
//
// Invariant: a copy that may lack acknowledged writes serves only after an operator has accepted it. A shard without
// any copy opens empty only when the wait for absent members has ended.

import type { LocalCopy } from "../backup/local-copies.js";
import type { StoreContext, Verdict } from "../context/store-context.js";
import type { Summary } from "../model/store-frames.js";
import type { LatestCopies } from "../recovery/latest-copies.js";
import type { OldCopies } from "../recovery/old-copies.js";
import { recoveryMsOf } from "../recovery/recovery-gate.js";
import type { Losses } from "./losses.js";

export interface OpeningParts {
  readonly context: Pick<
    StoreContext,
    "directory" | "rules" | "gate" | "side" | "stamps" | "isCache" | "isStalled" | "isDev"
  >;
  readonly local: LocalCopy;
  readonly losses: Losses;
  readonly oldCopies: OldCopies;
  readonly latestCopies: LatestCopies;
}

/** The conditions for serving one shard that concern the age of its data. */
export class ShardOpening {
  /**
   * Why the shard stays closed although all reachable copies are merged:
   * - `journals`: absent members may return with later copies on their disks;
   * - `transfer`: the latest copies may be beyond a split, or may have moved while this holder was stalled;
   * - `old-copy`: the copies may lack acknowledged writes.
   */
  waitReason: "journals" | "transfer" | "old-copy" | undefined;
  readonly #parts: OpeningParts;
  #verdict: Verdict = "open";
  /** The silent members whose later copies the shard waits for. */
  #awaited: readonly string[] = [];
  #hasGivenUp = false;

  constructor(parts: OpeningParts) {
    this.#parts = parts;
  }

  /** Whether the wait for absent journals is over. `wasCurrent` is true if a running member had a current copy. */
  passesGate(wasCurrent: boolean, now: number): boolean {
    const { context, local } = this.#parts;
    this.#verdict = context.gate.verdictOn(local.copy, wasCurrent, now);
    return this.#verdict !== "wait";
  }

  /** Returns whether the shard may serve. Only if `isMerged` is true has its copy received all reachable copies. */
  review(isMerged: boolean, now: number): boolean {
    const { local, oldCopies } = this.#parts;
    if (this.#verdict === "wait") this.waitReason = "journals";
    else this.waitReason = isMerged ? this.#obstacle(now) : undefined;
    oldCopies.setClosed(local.copy.shard, this.waitReason === "old-copy", now);
    return isMerged && this.waitReason === undefined;
  }

  /**
   * Called with the description of another member's copy before it is merged, and returns the description to use. A
   * merge drops an old copy's keys if the shard has opened empty since. But if that has only just happened, a member
   * without data has merely started first. Both copies then count as old, so that the operator can accept their keys.
   */
  beforeMerge(summary: Summary, now: number): Summary {
    const { context, local } = this.#parts;
    const { versions } = local.copy;
    if (!summary.isComplete || !versions.isComplete || summary.isOld === versions.isOld)
      return summary;
    const [old, other] = summary.isOld ? [summary, versions] : [versions, summary];
    const recentSince = context.stamps.at(now) - 1_000 * recoveryMsOf(context);
    if (other.since <= Math.max(old.since, recentSince) || context.isCache()) return summary;
    versions.markOld();
    return { ...summary, isOld: true };
  }

  end(now: number): void {
    this.#parts.oldCopies.setClosed(this.#parts.local.copy.shard, false, now);
  }

  #obstacle(now: number): "transfer" | "old-copy" | undefined {
    const { context, local, losses } = this.#parts;
    const { copy } = local;
    if (copy.versions.isComplete && this.#awaitsLaterCopy(now)) return "transfer";
    const isUnsure = this.#verdict === "unsure" && !local.isCurrent;
    if (copy.versions.isOld || (isUnsure && copy.versions.isComplete)) {
      if (context.isCache()) copy.empty();
      else if (context.directory.acceptsOldCopies || context.isDev) losses.onOldAccepted(copy, now);
      else return "old-copy";
    }
    if (losses.wouldLose(copy) && context.isStalled(now)) return "transfer";
    // Two silent holders may have created the shard on the other side of a split.
    const mayExist = !copy.versions.isComplete && context.side.silent.length > 1;
    if ((losses.wouldLose(copy) || mayExist) && this.#awaitsSilent(now)) return "transfer";
    if (!copy.versions.isComplete) losses.onOpenedEmpty(copy, isUnsure, now);
    return undefined;
  }

  /** Whether silent members have later writes than this copy. If they do not return, the copy counts as old. */
  #awaitsLaterCopy(now: number): boolean {
    const { context, local, latestCopies } = this.#parts;
    const isSilent = (address: string): boolean => latestCopies.isSilent(address);
    const keepers = latestCopies.silentKeepersOf(local.copy.shard);
    this.#hasGivenUp &&= keepers !== undefined;
    if (keepers !== undefined && !this.#hasGivenUp && this.#awaitsSilent(now)) {
      this.#awaited = keepers;
      return true;
    }
    const hasReturned = this.#awaited.some(
      (at) => context.directory.candidates.has(at) && !isSilent(at),
    );
    // A holder that has just returned may name members that the others have replaced meanwhile.
    const wasMistaken = !keepers && this.#awaited.every(isSilent);
    if (this.#awaited.length > 0 && !hasReturned && !wasMistaken) {
      local.copy.versions.markOld();
      this.#hasGivenUp = true;
    }
    this.#awaited = [];
    return false;
  }

  /** Whether to wait for silent holders, which may return with the shard's data. */
  #awaitsSilent(now: number): boolean {
    const { context } = this.#parts;
    const { side, directory, isCache } = context;
    if (side.ignoresSplits || isCache() || directory.acceptsOldCopies) return false;
    return now < side.silentSinceMs + recoveryMsOf(context);
  }
}
