// A file that only takes up space, until its journal fails. It tells two kinds of full disk apart. If its space can be
// written again, then so can that of the journal's old files. If not, another program takes whatever is freed, or has
// filled the blocks that are reserved for root, and removing the old files would only lose their keys.

import { createHash } from "node:crypto";
import type { Disk, GrowingFile } from "../../base/disk.js";
import { succeeds } from "./disk-faults.js";
import { spareName } from "./file-names.js";

const CHUNK_BYTES = 64 * 1_024;
const SIZE = { shareOfJournal: 0.25, mostBytes: 2 * 1_024 * 1_024 };

/** The spare file of one journal. No method throws. */
export class SpareSpace {
  readonly #disk: Disk;
  readonly #name: string;
  #file: GrowingFile | undefined;
  #bytes = 0;

  constructor(disk: Disk, stem: string) {
    this.#disk = disk;
    this.#name = spareName(stem);
  }

  growWith(journalBytes: number): void {
    const wantedBytes = Math.min(SIZE.mostBytes, SIZE.shareOfJournal * journalBytes);
    const lackingBytes = Math.floor(wantedBytes - this.#bytes);
    if (lackingBytes >= CHUNK_BYTES) this.#add(lackingBytes);
  }

  release(): void {
    succeeds(() => this.#file?.close());
    succeeds(() => this.#disk.removeNow(this.#name));
    this.#file = undefined;
    this.#bytes = 0;
  }

  /** To be called after {@link release}. */
  canBeWritten(): boolean {
    const isWritten = this.#add(CHUNK_BYTES / 2);
    this.release();
    return isWritten;
  }

  #add(bytes: number): boolean {
    if (this.#bytes === 0) this.release();
    this.#bytes += bytes;
    return succeeds(() => {
      this.#file ??= this.#disk.create(this.#name);
      // A file system that compresses would store zeros in no space.
      this.#file.append(createHash("shake128", { outputLength: bytes }).digest());
    });
  }
}
