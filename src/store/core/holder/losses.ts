// Counts and reports the data that a holder could not recover.
//
// Invariant: a shard is reported if it opens empty although this member has seen a complete copy of it, or if it opens
// from a copy that may have missed changes.

import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { MergeLosses } from "../copy/merge.js";

type Context = Pick<StoreContext, "directory" | "shardCount" | "report" | "missing" | "stamps">;

/** The messages that report lost shards. Each message is printed after the number of affected shards. */
const SHARD_LOSSES = {
  empty:
    "opened empty at this member, because all members with a copy have failed or cannot be reached. Their keys are lost, unless one of those members returns with them",
  unsure:
    "opened at this member although members with a journal have not returned or are still reading it, so keys may be missing or old. Start those members with their data directories, and raise recoveryMs if they need longer",
  old: "opened at this member from old copies, so keys may be missing or old. Unless you have restored a backup, start the members whose data directories have later copies",
};
/** The messages that report lost keys. Each message is printed after the number of affected keys. */
const KEY_LOSSES: Record<keyof MergeLosses, string> = {
  doubted:
    "were dropped after a long split, because the other side may have deleted them and had no room or time left to remember. Heal splits within a day, and keep the store from filling up",
  tooOld:
    "of a returning data directory were dropped, because it is too old to tell whether they have been deleted since. Empty such a directory before you use it again",
  undone:
    "lost their latest writes, which were made without a copy that has now returned with other changes to them. Start all members together, and empty the data directories that are no longer wanted",
  revived:
    "were added from an old copy after the store had opened empty, so deleted or outdated keys may be back. Start the members whose data directories have later copies, or else clear the store",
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
    if (this.#existing.has(shard)) return;
    const copies = [...this.#context.directory.copiesOf(shard).values()];
    if (copies.some(({ state }) => state !== "partial")) this.#existing.add(shard);
  }

  /** Whether the shard would open empty from this copy, although a complete copy had existed. */
  wouldLose({ shard, versions }: Copy): boolean {
    return !versions.isComplete && this.#existing.has(shard);
  }

  /**
   * Called when the holder has merged all available copies of a shard and starts to serve it. Records a data loss if
   * the shard opens from an outdated copy, or opens empty although a complete copy had existed. `isUnsure` is true if
   * some members that have the shard's data on disk are still absent.
   */
  onServing(copy: Copy, isUnsure: boolean, now: number): void {
    const { isComplete, isOld } = copy.versions;
    this.#context.stamps.see(copy.highestStamp, now);
    if (!isComplete) return this.#beginEmpty(copy, now);
    // Mark the copy as a fork only if it is known to be outdated. Writes to a fork are provisional: a later merge may
    // undo them. A copy that is not known to be outdated probably has all acknowledged writes. Its new writes must
    // therefore win against any unacknowledged write that another copy brings back.
    if (!isOld) return;
    if (!isUnsure) this.#onCopyMissing("old", now);
    copy.raiseStamp(copy.highestStamp + 1);
    copy.versions.beginFork(copy.highestStamp, this.#context.stamps.at(now));
    copy.logSummary();
  }

  /**
   * Records a possible data loss: the shard starts to serve while some members that have its data on disk are still
   * absent.
   */
  onUnsure(shard: number, now: number): void {
    this.#existing.add(shard);
    this.#onCopyMissing("unsure", now);
  }

  onMerged({ doubted, tooOld, undone, revived, disputed }: MergeLosses): void {
    this.#count("doubted", doubted);
    this.#count("tooOld", tooOld);
    this.#count("undone", undone);
    this.#count("revived", revived);
    if (this.#context.directory.journals.size < 3) this.#count("disputed", disputed);
  }

  /** Reports the losses since the previous report, with one message for each kind. */
  report(): void {
    if (this.#unreported.size === 0) return;
    this.#reportEach(SHARD_LOSSES, `of its ${this.#context.shardCount} shards`);
    this.#reportEach(KEY_LOSSES, "keys");
    this.#unreported.clear();
  }

  #beginEmpty(copy: Copy, now: number): void {
    const wasLost = this.wouldLose(copy);
    copy.raiseStamp(this.#context.stamps.at(now));
    copy.versions.beginEmpty(copy.highestStamp, wasLost);
    copy.logSummary();
    if (!wasLost) return;
    this.shards += 1;
    this.#count("empty", 1);
  }

  #onCopyMissing(loss: Loss, now: number): void {
    this.#count(loss, 1);
    this.#context.missing.onJournalAbsent(now);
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
