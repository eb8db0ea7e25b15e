// Counts and reports the data that a holder could not recover.
//
// Invariant: a shard is reported if it opens empty although this member has seen a complete copy of it, or if it opens
// from a copy that may have missed changes, which an operator has accepted.

import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { MergeLosses } from "../copy/merge.js";

type Context = Pick<StoreContext, "directory" | "shardCount" | "report" | "missing" | "stamps">;

/** The messages that report lost shards. Each message is printed after the number of affected shards. */
const SHARD_LOSSES = {
  empty:
    "opened empty at this member, because all members with a copy have failed or cannot be reached. Their keys are lost, unless one of those members returns with them",
  old: "opened at this member from old copies, as requested, so keys may be missing or old",
  diverged:
    "have served on both sides of a split, and the writes of the side that wrote earlier are lost. Forget only members that no longer run",
};
/** The messages that report lost keys. Each message is printed after the number of affected keys. */
const KEY_LOSSES: Record<keyof MergeLosses, string> = {
  doubted:
    "were dropped after a long split, because the other side may have deleted them and had no room or time left to remember. Heal splits within a day, and keep the store from filling up",
  tooOld:
    "of a returning data directory were dropped, because it is too old to tell whether they have been deleted since. Empty such a directory before you use it again",
  undone:
    "lost their latest writes, which took them for absent in a shard that had opened empty, and whose copy has now returned. Start all members together, and empty the data directories that are no longer wanted",
  outdated:
    "of a returning old copy were dropped, because the store has opened empty since, and they may have been deleted before that. To restore a backup, stop all members and empty their data directories first",
  disputed:
    "may expire too early or too late, because two members have started with different clocks, and no third decides. Set the clocks before the members start",
};

type Loss = keyof typeof SHARD_LOSSES | keyof MergeLosses;

export class Losses {
  /** The number of shards that opened empty here although a complete copy had existed. */
  shards = 0;
  readonly #context: Context;
  /** The shards of which this member has seen a complete copy. */
  readonly #existing = new Set<number>();
  readonly #unreported = new Map<string, number>();

  constructor(context: Context) {
    this.#context = context;
    for (let shard = 0; shard < context.shardCount; shard += 1) this.onCopiesChanged(shard);
  }

  onCopiesChanged(shard: number): void {
    if (!this.#existing.has(shard) && this.#context.directory.hasCompleteCopy(shard))
      this.#existing.add(shard);
  }

  hasExisted(shard: number): boolean {
    return this.#existing.has(shard);
  }

  /** Opens a shard that has no copy. `isUnsure` is true if members with a journal are still absent. */
  onOpenedEmpty(copy: Copy, isUnsure: boolean, now: number): void {
    const { missing, stamps } = this.#context;
    const wasLost = isUnsure || this.hasExisted(copy.shard);
    if (isUnsure) missing.onJournalAbsent(now);
    stamps.see(copy.highestStamp, now);
    copy.raiseStamp(stamps.at(now));
    copy.versions.beginEmpty(copy.highestStamp, wasLost);
    copy.logSummary();
    if (!wasLost) return;
    this.shards += 1;
    this.#count("empty", 1);
  }

  /** Lets a copy serve although it may have missed changes. */
  onOldAccepted(copy: Copy, now: number): void {
    copy.versions.acceptOld();
    copy.logSummary();
    this.#count("old", 1);
    this.#context.missing.onJournalAbsent(now);
  }

  onDiverged(): void {
    this.#count("diverged", 1);
  }

  onMerged({ doubted, tooOld, undone, outdated, disputed }: MergeLosses): void {
    this.#count("doubted", doubted);
    this.#count("tooOld", tooOld);
    this.#count("undone", undone);
    this.#count("outdated", outdated);
    if (this.#context.directory.journals.size < 3) this.#count("disputed", disputed);
  }

  /** Reports the losses since the previous report, with one message for each kind. */
  report(): void {
    if (this.#unreported.size === 0) return;
    this.#reportEach(SHARD_LOSSES, `of its ${this.#context.shardCount} shards`);
    this.#reportEach(KEY_LOSSES, "keys");
    this.#unreported.clear();
  }

  #count(loss: Loss, count: number): void {
    if (count > 0) this.#unreported.set(loss, count + (this.#unreported.get(loss) ?? 0));
  }

  #reportEach(texts: Record<string, string>, unit: string): void {
    for (const [loss, text] of Object.entries(texts)) {
      const count = this.#unreported.get(loss);
      if (count !== undefined) this.#context.report("STATE_LOST", `${count} ${unit} ${text}`);
    }
  }
}
