// The files of one journal. Blocks are appended to the newest segment, and each names the length of the one before.

import type { Disk, GrowingFile } from "../../base/disk.js";
import { SEGMENT_HEADER } from "./journal-format.js";

const NUMBER_DIGITS = 10;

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
  /** Files without a block. One is left when all segments are discarded, so that the next start reports the loss. */
  #emptyNames: string[];
  readonly #unsynced: Set<Segment>;
  #isListSynced = false;
  #lastNumber: number;
  #file: GrowingFile | undefined;

  /** `names` are all files of the journal, and `segments` those that it continues. */
  constructor(disk: Disk, stem: string, names: readonly string[], segments: Segment[]) {
    this.#disk = disk;
    this.#stem = stem;
    this.#segments = segments;
    this.#emptyNames = names.filter((name) => !segments.some((each) => each.name === name));
    // The last process may have crashed before it synced them.
    this.#unsynced = new Set(segments);
    this.#lastNumber = Number(names.at(-1)?.split(".")[1] ?? 0);
  }

  get count(): number {
    return this.#segments.length;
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
    this.#emptyNames = [];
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
    for (const older of this.#segments.slice(0, -1)) {
      if (!this.isOpen) return;
      await this.#disk.remove(older.name);
      this.#segments = this.#segments.filter((segment) => segment !== older);
    }
  }

  /** Removes all segments at once, as far as the disk allows. Never throws. */
  discard(): void {
    this.close();
    const names = this.#segments.splice(0).map(({ name }) => name);
    this.#emptyNames.push(...names.reverse());
    ignoreFailure(() => this.#create());
    this.close();
    void this.#disk.sync();
  }

  /** Never throws. */
  close(): void {
    ignoreFailure(() => this.#file?.close());
    this.#file = undefined;
  }

  #create(): { name: string; file: GrowingFile } {
    this.#emptyNames = this.#emptyNames.filter(
      (name) => !ignoreFailure(() => this.#disk.removeNow(name)),
    );
    this.#lastNumber += 1;
    const name = `${this.#stem}.${String(this.#lastNumber).padStart(NUMBER_DIGITS, "0")}.journal`;
    const file = this.#disk.create(name);
    this.close();
    this.#file = file;
    this.#emptyNames.push(name);
    this.#isListSynced = false;
    return { name, file };
  }
}

/** Returns true if it has worked. The fault that led here has been reported. */
function ignoreFailure(act: () => void): boolean {
  try {
    act();
    return true;
  } catch {
    return false;
  }
}
