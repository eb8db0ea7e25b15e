// Manages the segment files of one journal. Blocks are appended to the newest segment, and each segment records the
// length of the previous segment.

import { rethrowUnlessMissing } from "../../base/core/thrown.js";
import type { AppendOnlyFile, Disk } from "../../base/system/disk.js";
import { succeeds } from "./disk-faults.js";
import { isOldFile, numberOf, oldNameOf, segmentName } from "./file-names.js";
import { SEGMENT_HEADER } from "./journal-format.js";

export interface Segment {
  readonly name: string;
  /** The segment's length up to the end of its last complete block. */
  bytes: number;
}

/** The segments of one journal. Methods throw the operating system's errors unless noted otherwise. */
export class JournalSegments {
  readonly #disk: Disk;
  readonly #stem: string;
  /** The journal's current segments, oldest first. */
  #segments: Segment[];
  /** Obsolete files, which are removed before the next segment is created. */
  #obsoleteNames: string[];
  /**
   * The sizes of the journal files that are outdated because they have missed changes, by name. These files are kept
   * until the journal has all copies again.
   */
  readonly #old = new Map<string, number>();
  readonly #unsynced: Set<Segment>;
  #isListSynced = false;
  #lastNumber: number;
  #file: AppendOnlyFile | undefined;

  /** `names` are all files of the journal, and `segments` are the files that contain blocks. */
  constructor(disk: Disk, stem: string, names: readonly string[], segments: Segment[]) {
    this.#disk = disk;
    this.#stem = stem;
    this.#segments = segments.filter(({ name }) => !isOldFile(name));
    for (const name of names.filter(isOldFile))
      this.addOld(name, segments.find((each) => each.name === name)?.bytes ?? 0);
    this.#obsoleteNames = names.filter(
      (name) => !isOldFile(name) && !segments.some((each) => each.name === name),
    );
    // The previous process may have crashed before it synced these segments.
    this.#unsynced = new Set(this.#segments);
    this.#lastNumber = numberOf(names.at(-1));
  }

  get count(): number {
    return this.#segments.length;
  }

  get names(): string[] {
    return this.#segments.map(({ name }) => name);
  }

  get hasOld(): boolean {
    return this.#old.size > 0;
  }

  get oldBytes(): number {
    return [...this.#old.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get newestBytes(): number {
    return this.#segments.at(-1)?.bytes ?? 0;
  }

  get isOpen(): boolean {
    return this.#file !== undefined;
  }

  /** Starts a new segment, with `block` as its first block. */
  begin(block: Uint8Array): void {
    const { name, file } = this.#create();
    const bytes = Buffer.concat([SEGMENT_HEADER, block]);
    file.append(bytes);
    const segment = { name, bytes: bytes.length };
    this.#obsoleteNames = [];
    this.#segments.push(segment);
    this.#unsynced.add(segment);
  }

  append(block: Uint8Array): void {
    const newest = this.#segments.at(-1) as Segment;
    this.#file?.append(block);
    newest.bytes += block.length;
    this.#unsynced.add(newest);
  }

  async sync(): Promise<void> {
    const [segments, isListSynced] = [[...this.#unsynced], this.#isListSynced];
    this.#unsynced.clear();
    this.#isListSynced = true;
    try {
      for (const segment of segments)
        if (this.#segments.includes(segment)) await this.#disk.sync(segment.name);
    } catch (error) {
      for (const segment of segments) this.#unsynced.add(segment);
      this.#isListSynced = false;
      throw error;
    }
    if (!isListSynced) await this.#disk.sync();
  }

  /**
   * Removes all files but the newest segment, which must be complete and synced. The oldest are removed first, so that
   * a crash leaves no hole in the sequence.
   */
  async removeOlder(): Promise<void> {
    for (const name of [...this.#old.keys(), ...this.names.slice(0, -1)]) {
      if (!this.isOpen) return;
      // Stop counting the file as a segment before removing it, because it is obsolete even if the removal fails.
      this.#segments = this.#segments.filter((segment) => segment.name !== name);
      this.addOld(name, 0);
      await this.#disk.remove(name).catch(rethrowUnlessMissing);
      this.#old.delete(name);
    }
  }

  addOld(name: string, bytes: number): void {
    this.#old.set(name, bytes);
  }

  /** Removes the outdated journal files, which lack some of the store's changes. Never throws. */
  removeOld(): void {
    this.#obsoleteNames.push(...this.#old.keys());
    this.#old.clear();
    this.#removeUseless();
  }

  /**
   * Renames all segments to mark them as outdated. Renaming works even on a full disk. The oldest segment is renamed
   * first, so that a crash in between cannot make an earlier state look like the latest. Never throws.
   */
  markAsOld(): void {
    for (const { name, bytes } of this.#segments.splice(0)) {
      const isRenamed = succeeds(() => this.#disk.renameNow(name, oldNameOf(name)));
      this.addOld(isRenamed ? oldNameOf(name) : name, bytes);
    }
  }

  /**
   * Stops using the current journal segments. If they contain all of this member's shard copies, they are kept but
   * marked as outdated, and any earlier outdated files are removed. Otherwise the segments are removed. Never throws.
   */
  abandon(hasAllCopies: boolean): void {
    this.close();
    if (hasAllCopies) {
      this.removeOld();
      this.markAsOld();
    } else this.#obsoleteNames.push(...this.#segments.splice(0).map(({ name }) => name));
    this.#removeUseless();
    void this.#disk.sync();
  }

  /** Closes the open segment file. Never throws. */
  close(): void {
    succeeds(() => this.#file?.close());
    this.#file = undefined;
  }

  #removeUseless(): void {
    this.#obsoleteNames = this.#obsoleteNames.filter(
      (name) => !succeeds(() => this.#disk.removeNow(name)),
    );
  }

  #create(): { name: string; file: AppendOnlyFile } {
    this.#removeUseless();
    this.#lastNumber += 1;
    const name = segmentName(this.#stem, this.#lastNumber);
    const file = this.#disk.create(name);
    this.close();
    this.#file = file;
    this.#obsoleteNames.push(name);
    this.#isListSynced = false;
    return { name, file };
  }
}
