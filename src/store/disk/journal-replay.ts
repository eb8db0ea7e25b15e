// Rebuilds a member's copies from its journal, up to the first hole.

import { thrownText } from "../../base/core/thrown.js";
import type { CopyChange } from "../core/model/change-log.js";
import { clockAt, shift } from "../core/model/store-frames.js";
import type { JournalEntry, Roster } from "./journal-format.js";
import { entriesIn, SegmentReader } from "./journal-format.js";
import type { Segment } from "./journal-segments.js";
import type { LoadedCopies } from "./loaded-copies.js";
import type { StoreFolder } from "./store-folder.js";

/** One reading of a journal. */
export class JournalReplay {
  roster: Roster = { ids: [], missing: [] };
  /** The segments that were read, oldest first. */
  readonly segments: Segment[] = [];
  /** Whether they had all copies. If not, the journal was stale, and was being written anew. */
  isComplete = false;
  /** Why the journal was not read to its end. */
  fault: string | undefined;
  /** Another release has used the directory since, so nothing was read. */
  isOutdated = false;
  readonly #folder: StoreFolder;
  readonly #copies: LoadedCopies;
  /** From the clock of the present block to ours. */
  #shiftMs = 0;
  #blockAgeMs = 0;

  constructor(folder: StoreFolder, copies: LoadedCopies) {
    this.#folder = folder;
    this.#copies = copies;
  }

  /** `names` are the segments in their order. Never rejects. */
  async run(names: readonly string[], id: number): Promise<void> {
    for (const name of names) {
      try {
        await this.#read(name, id);
      } catch (error) {
        this.fault = `${this.#folder.disk.pathOf(name)} ${thrownText(error)}`;
        break;
      }
    }
    // What such a copy lacks proves nothing.
    if (!this.isComplete) for (const copy of this.#copies.all.values()) copy.resetVersions();
  }

  async #read(name: string, id: number): Promise<void> {
    const reader = new SegmentReader();
    let hasStarted = false;
    for await (const chunk of this.#folder.disk.read(name)) {
      const now = this.#folder.clock.now();
      for (const content of reader.add(chunk)) {
        const entries = entriesIn(content);
        if (!hasStarted) this.#checkStart(entries, id);
        hasStarted = true;
        for (const entry of entries) this.#apply(entry, now);
      }
    }
    if (hasStarted) this.segments.push({ name, bytes: reader.wholeBytes });
  }

  #checkStart(entries: readonly JournalEntry[], id: number): void {
    const start = entries.find((entry) => entry.type === "start");
    const previous = this.segments.at(-1);
    if (start === undefined) throw new Error("has no start");
    this.isOutdated = start.id !== id && previous === undefined;
    if (start.id !== id) throw new Error("is from before another release used the directory");
    if (previous !== undefined && start.previousBytes !== previous.bytes)
      throw new Error("follows a segment that has lost its end");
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
      this.roster = { ids: entry.ids, missing };
    } else if (entry.type === "complete") this.isComplete = true;
    else if (entry.type !== "start") this.#change(entry, now);
  }

  #change(change: CopyChange, now: number): void {
    const copies = this.#copies;
    if (change.type === "release") return copies.discard(change.shard);
    if (change.type === "summary") {
      const copy = copies.of(change.shard);
      for (const receipt of copy.receipts.all()) copy.receipts.delete(receipt);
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
