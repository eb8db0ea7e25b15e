// The files of one journal. Blocks are appended to the newest segment, and each names the length of the one before.

import { unlessMissing } from "../../base/core/thrown.js";
import type { Disk, GrowingFile } from "../../base/disk.js";
import { succeeds } from "./disk-faults.js";
import { isOldFile, numberOf, oldNameOf, segmentName } from "./file-names.js";
import { SEGMENT_HEADER } from "./journal-format.js";

export interface Segment {
  readonly name: string;
  /** Up to the end of its last whole block. */
  bytes: number;
}

/** The segments of one journal. Methods fail with the system's error, unless they say otherwise. */
export class JournalSegments {
  readonly #disk: Disk;
  readonly #stem: string;
  /** Oldest first. */
  #segments: Segment[];
  /** Files that are removed before the next is made. */
  #uselessNames: string[];
  /** The sizes of the files that have missed changes, by name. They stay until a journal has all copies. */
  readonly #old = new Map<string, number>();
  readonly #unsynced: Set<Segment>;
  #isListSynced = false;
  #lastNumber: number;
  #file: GrowingFile | undefined;

  /** `names` are all files of the journal, and `segments` those that have blocks. */
  constructor(disk: Disk, stem: string, names: readonly string[], segments: Segment[]) {
    this.#disk = disk;
    this.#stem = stem;
    this.#segments = segments.filter(({ name }) => !isOldFile(name));
    for (const name of names.filter(isOldFile))
      this.addOld(name, segments.find((each) => each.name === name)?.bytes ?? 0);
    this.#uselessNames = names.filter(
      (name) => !isOldFile(name) && !segments.some((each) => each.name === name),
    );
    // The last process may have crashed before it synced them.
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

  /** Starts a segment with that block. */
  begin(block: Uint8Array): void {
    const { name, file } = this.#create();
    const bytes = Buffer.concat([SEGMENT_HEADER, block]);
    file.append(bytes);
    const segment = { name, bytes: bytes.length };
    this.#uselessNames = [];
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

  /** The newest segment must be complete and synced. Oldest first, so that what a crash leaves has no hole. */
  async removeOlder(): Promise<void> {
    for (const name of [...this.#old.keys(), ...this.names.slice(0, -1)]) {
      if (!this.isOpen) return;
      // The file is no longer needed, even if it cannot be removed.
      this.#segments = this.#segments.filter((segment) => segment.name !== name);
      this.addOld(name, 0);
      await this.#disk.remove(name).catch(unlessMissing);
      this.#old.delete(name);
    }
  }

  addOld(name: string, bytes: number): void {
    this.#old.set(name, bytes);
  }

  /** Never throws. */
  removeOld(): void {
    this.#uselessNames.push(...this.#old.keys());
    this.#old.clear();
    this.#removeUseless();
  }

  /** Needs no free space. Oldest first, so that no earlier state can pass for the latest. Never throws. */
  markAsOld(): void {
    for (const { name, bytes } of this.#segments.splice(0)) {
      const isRenamed = succeeds(() => this.#disk.renameNow(name, oldNameOf(name)));
      this.addOld(isRenamed ? oldNameOf(name) : name, bytes);
    }
  }

  /** Ends all segments at once. They replace the old ones if they have all copies, and are removed otherwise. Never throws. */
  abandon(hasAllCopies: boolean): void {
    this.close();
    if (hasAllCopies) {
      this.removeOld();
      this.markAsOld();
    } else this.#uselessNames.push(...this.#segments.splice(0).map(({ name }) => name));
    // Release 0.4.0 sees only this empty segment, and reports the loss.
    succeeds(() => this.#create());
    this.close();
    void this.#disk.sync();
  }

  /** Never throws. */
  close(): void {
    succeeds(() => this.#file?.close());
    this.#file = undefined;
  }

  #removeUseless(): void {
    this.#uselessNames = this.#uselessNames.filter(
      (name) => !succeeds(() => this.#disk.removeNow(name)),
    );
  }

  #create(): { name: string; file: GrowingFile } {
    this.#removeUseless();
    this.#lastNumber += 1;
    const name = segmentName(this.#stem, this.#lastNumber);
    const file = this.#disk.create(name);
    this.close();
    this.#file = file;
    this.#uselessNames.push(name);
    this.#isListSynced = false;
    return { name, file };
  }
}
