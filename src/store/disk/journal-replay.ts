// Rebuilds a member's copies from its journal, segment by segment.
//
// Invariant: a copy counts as current only if no change is missing between a whole state of it and the journal's end.
// Whatever precedes a gap is an old copy.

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

/** One reading of a journal. */
export class JournalReplay {
  roster: Roster = { ownId: 0, ids: [], missing: [] };
  /** The segments that were read, oldest first. */
  readonly segments: Segment[] = [];
  /** The segments that have another id than the directory, and were not read. */
  readonly foreign: string[] = [];
  /** Whether the segments since the last gap had all copies. */
  isComplete = false;
  /** Whether the copies differ from those that the journal would go on with. */
  differs = false;
  /** The first damage. */
  fault: string | undefined;
  readonly #folder: StoreFolder;
  readonly #copies: LoadedCopies;
  /** From the clock of the present block to ours. */
  #shiftMs = 0;
  #blockAgeMs = 0;

  constructor(folder: StoreFolder, copies: LoadedCopies) {
    this.#folder = folder;
    this.#copies = copies;
  }

  /** `names` are the segments in their order. `hasEnd` is false if later ones are missing. Never rejects. */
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
    // The clock has been set back, but the time offline was not negative.
    if (this.#blockAgeMs >= -CLOCK_SLACK_MS) return;
    this.#copies.shiftExpiries(this.#blockAgeMs);
    // Some blocks may have had the right time, so any other copy knows the lifetimes better.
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

  /** Returns false if the segment is of another directory. */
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
      // What such a copy lacks proves nothing.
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
