// Rebuilds a member's copies from its journal, segment by segment.
//
// Invariant: a copy counts as up to date only if the journal contains a complete state of the copy and every later
// change. Data that precedes a missing part of the journal is loaded as an outdated copy.

import { thrownText } from "../../base/core/thrown.js";
import type { CopyChange } from "../core/model/change-log.js";
import { clockAt, shift } from "../core/model/store-frames.js";
import { isOldFile } from "./file-names.js";
import type { JournalEntry, Roster } from "./journal-format.js";
import { entriesIn, SegmentReader } from "./journal-format.js";
import type { Segment } from "./journal-segments.js";
import type { LoadedCopies } from "./loaded-copies.js";
import type { StoreFolder } from "./store-folder.js";

const CLOCK_SLACK_MS = 1_000;

/** One replay of a journal. */
export class JournalReplay {
  roster: Roster = { ownId: 0, ids: [], missing: [] };
  /** The segments that were read, oldest first. */
  readonly segments: Segment[] = [];
  /**
   * The journal segments that were skipped because their id shows that they were written in a different data directory.
   */
  readonly foreign: string[] = [];
  /** Whether the journal contains a complete snapshot of every shard copy after its last missing or damaged part. */
  isComplete = false;
  /**
   * Whether the loaded copies differ from the state that the journal's files describe, so that the journal must be
   * rewritten.
   */
  differs = false;
  /** A description of the first damage that was found in the journal's files. */
  fault: string | undefined;
  readonly #folder: StoreFolder;
  readonly #copies: LoadedCopies;
  /** The offset that converts the current block's times to this process's clock. */
  #shiftMs = 0;
  #blockAgeMs = 0;

  constructor(folder: StoreFolder, copies: LoadedCopies) {
    this.#folder = folder;
    this.#copies = copies;
  }

  /**
   * Replays the segments in `names`, which must be in order. Pass false for `hasEnd` if later segments are known to be
   * missing. Never rejects.
   */
  async run(names: readonly string[], id: number, hasEnd: boolean): Promise<void> {
    for (const name of names) {
      try {
        await this.#read(name, id);
      } catch (error) {
        this.#onDamage(name, thrownText(error));
      }
    }
    const isStale = isOldFile(this.segments.at(-1)?.name ?? "");
    if (isStale || !hasEnd || !this.isComplete) this.#onGap();
    this.differs = this.#copies.reviveOld(this.#folder.clock.now());
    // A negative age means that the clock was set back. In that case, treat the time offline as zero.
    if (this.#blockAgeMs >= -CLOCK_SLACK_MS) return;
    this.#copies.shiftExpiries(this.#blockAgeMs);
    // Parts of the journal may have been written while the clock was correct, so the adjustment above may be wrong for
    // them. Mark the expiry times as unreliable, so that a merge prefers any other copy's expiry times.
    for (const copy of this.#copies.all.values()) copy.onClockStepped();
    this.differs = true;
  }

  async #read(name: string, id: number): Promise<void> {
    const reader = new SegmentReader();
    let hasStarted = false;
    for await (const chunk of this.#folder.disk.read(name)) {
      const now = this.#folder.clock.now();
      for (const content of reader.add(chunk)) {
        const entries = entriesIn(content);
        hasStarted ||= this.#start(name, entries, id);
        if (!hasStarted) return void this.foreign.push(name);
        for (const entry of entries) this.#apply(entry, now);
      }
    }
    if (hasStarted) this.segments.push({ name, bytes: reader.wholeBytes });
  }

  /**
   * Checks the `start` entry of a journal segment. Returns false if the segment was written in a different data
   * directory.
   */
  #start(name: string, entries: readonly JournalEntry[], id: number): boolean {
    const start = entries.find((entry) => entry.type === "start");
    const previous = this.segments.at(-1);
    if (start === undefined) throw new Error("has no start");
    if (start.id !== id) return false;
    if (previous === undefined || start.previousBytes === previous.bytes) return true;
    if (isOldFile(previous.name)) this.#onGap();
    else this.#onDamage(name, "does not continue the segment before it");
    return true;
  }

  #onDamage(name: string, fault: string): void {
    this.fault ??= `${this.#folder.disk.pathOf(name)} ${fault}`;
    this.#onGap();
  }

  #onGap(): void {
    for (const [shard, copy] of this.#copies.all) {
      // If the journal's compaction had not finished, the shard's copy may lack records. Clear the copy's version
      // vector, so that a merge does not mistake a missing record for a deleted one.
      if (!this.isComplete) copy.resetVersions();
      this.#copies.setAsOld(shard, this.#folder.clock.now());
    }
    this.isComplete = false;
  }

  #apply(entry: JournalEntry, now: number): void {
    if (entry.type === "clock") {
      const { clock } = this.#folder;
      this.#blockAgeMs = Math.floor(clock.wallClockMs()) - entry.wallMs;
      this.#shiftMs = clockAt(clock.now()) - this.#blockAgeMs - entry.clockMs;
    } else if (entry.type === "roster") {
      const missing = entry.missing.map(({ address, missingForMs }) => ({
        address,
        missingForMs: missingForMs + Math.max(0, this.#blockAgeMs),
      }));
      this.roster = { ownId: entry.ownId, ids: entry.ids, missing };
    } else if (entry.type === "complete") {
      this.isComplete = true;
      this.#copies.dropOld();
    } else if (entry.type === "keep") {
      if (!this.isComplete) this.#copies.all.get(entry.shard)?.resetVersions();
      this.#copies.setAsOld(entry.shard, now);
    } else if (entry.type !== "start") this.#change(entry, now);
  }

  #change(change: CopyChange, now: number): void {
    const copies = this.#copies;
    if (change.type === "release") return copies.discard(change.shard);
    if (change.type === "summary") {
      const copy = copies.of(change.shard);
      for (const receipt of copy.receipts.all()) copy.receipts.delete(receipt);
      if (this.isComplete && change.summary.isComplete) copies.dropOld(change.shard);
      return copy.takeOver(change.summary);
    }
    if (change.type === "receipt") {
      shift(change.receipt.answer, this.#shiftMs);
      return copies.of(change.receipt.shard).receipts.add(change.receipt, now);
    }
    shift(change.record, this.#shiftMs);
    copies.of(change.record.shard)[change.type](change.record);
  }
}
