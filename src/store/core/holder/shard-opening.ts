// Collects the facts from which `chooseCopy` decides whether a shard may serve, and carries that choice out.

import type { LocalCopy } from "../backup/local-copies.js";
import type { StoreContext } from "../context/store-context.js";
import { type CopyChoice, type CopyFacts, chooseCopy } from "../copy/copy-choice.js";
import { haveDiverged } from "../copy/winning-copy.js";
import { isServed, type Listing } from "../directory/store-directory.js";
import type { Summary } from "../model/store-frames.js";
import type { LatestCopies } from "../recovery/latest-copies.js";
import type { OldCopies } from "../recovery/old-copies.js";
import { recoveryMsOf } from "../recovery/recovery-gate.js";
import type { Losses } from "./losses.js";
import type { MergedCopies } from "./merged-copies.js";

/** A copy that was created this recently may be that of a member that has lost its disk, and has started first. */
export const EARLY_START_MS = 10_000;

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
  /** Why the shard stays closed although all reachable copies are merged. */
  waitReason: "journals" | "transfer" | "old-copy" | undefined;
  readonly #parts: OpeningParts;
  readonly #merged: MergedCopies;
  /** Whether the shard has opened without its latest copies, and other members have yet to see that. */
  #hasGivenUpLatest = false;

  constructor(parts: OpeningParts, merged: MergedCopies) {
    this.#parts = parts;
    this.#merged = merged;
  }

  /** If the choice is to serve, prepares the copy for that. */
  choose(unmerged: CopyFacts["unmerged"], now: number): CopyChoice {
    const { local, oldCopies, losses } = this.#parts;
    const { copy } = local;
    const facts = this.#facts(unmerged, now);
    const choice = chooseCopy(facts);
    if (facts.latest !== "present" && (choice.type === "serve" || choice.type === "serve-empty")) {
      this.#hasGivenUpLatest = true;
      if (facts.hasServed) this.#merged.onReplaced();
    }
    this.waitReason = choice.type === "wait" ? choice.reason : undefined;
    if (this.waitReason === "journals") this.#parts.context.gate.onNeeded(now);
    if (choice.type === "closed") this.waitReason = "old-copy";
    oldCopies.setClosed(copy.shard, choice.type === "closed", now);
    if (choice.type === "serve" && choice.from === "old-copy") losses.onOldAccepted(copy, now);
    if (choice.type !== "serve-empty") return choice;
    // The records of an unfinished transfer are current, but an atomic store's records depend on each other.
    if (copy.versions.isComplete || copy.usage.isAtomic) copy.empty();
    losses.onOpenedEmpty(copy, choice.isUnsure, now);
    return choice;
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

  /** A holder's own copy has only acknowledged writes. So if two such copies have diverged, the losing one's are lost. */
  reportIfDiverged(listing: Listing | undefined, summary: Summary): void {
    const { local, losses } = this.#parts;
    const haveBothServed = isServed(listing) && (local.isCurrent || this.#merged.hasServedCopy);
    if (local.copy.usage.isAtomic && haveBothServed && haveDiverged(local.copy.summary, summary))
      losses.onDiverged();
  }

  end(now: number): void {
    this.#parts.oldCopies.setClosed(this.#parts.local.copy.shard, false, now);
  }

  #facts(unmerged: CopyFacts["unmerged"], now: number): CopyFacts {
    const { context, local, losses } = this.#parts;
    const { directory, side, stamps, gate, isDev } = context;
    const { shard, versions, isRecovered, usage } = local.copy;
    const isCache = context.isCache();
    const extent = versions.isOld ? "old" : "whole";
    return {
      extent: versions.isComplete ? extent : "partial",
      hasServed: local.isCurrent,
      wasCurrent: local.isCurrent || this.#merged.hasCurrent,
      isFromDisk: isRecovered,
      isNew: !versions.wasLost && versions.since > stamps.at(now) - 1_000 * EARLY_START_MS,
      isTorn: usage.isAtomic === true && this.#merged.hasUnfinished,
      hasExisted: losses.hasExisted(shard),
      isListed: directory.hasCompleteCopy(shard),
      unmerged,
      latest: isCache || side.ignoresSplits ? "present" : this.#latest(),
      hasSilentMember: side.silent.length > 0,
      journals: gate.facts,
      isStalled: context.isStalled(now),
      isCache,
      mayGiveUp: isCache || isDev || side.ignoresSplits,
      isAccepted: directory.acceptsOldCopies || isDev,
    };
  }

  /** Members that have ended may have returned with their journals, at any address. */
  #latest(): CopyFacts["latest"] {
    const { context, local, latestCopies } = this.#parts;
    const latest = latestCopies.fateOf(local.copy.shard);
    this.#hasGivenUpLatest &&= latest !== "present";
    if (this.#hasGivenUpLatest) return "present";
    const hasReturned = this.#merged.hasJournalCopy && context.gate.facts.absent === "none";
    return latest === "ended" && (hasReturned || this.#merged.hasServedCopy) ? "present" : latest;
  }
}
