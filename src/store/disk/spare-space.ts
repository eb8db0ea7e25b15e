// Diagnoses a full disk. A spare file reserves some disk space, and is deleted when a write to the store's journal
// fails. The freed space is then tested with a write.
//
// If that write succeeds, deleting the journal's outdated files would help too. If it fails, another program is taking
// all freed space, or has filled the blocks reserved for root. Deleting the outdated files would then gain nothing, and
// would lose their keys.

import { createHash } from "node:crypto";
import type { AppendOnlyFile, Disk } from "../../base/system/disk.js";
import { succeeds } from "./disk-faults.js";
import { spareName } from "./file-names.js";

const CHUNK_BYTES = 64 * 1_024;
const SIZE = { shareOfJournal: 0.25, mostBytes: 2 * 1_024 * 1_024 };

/** The file that reserves disk space for one journal, in order to diagnose a full disk. No method throws. */
export class SpareSpace {
  readonly #disk: Disk;
  readonly #name: string;
  #file: AppendOnlyFile | undefined;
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

  /** Tests whether the disk space that {@link release} has just freed can be used, by writing a temporary file. */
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
      // Write incompressible bytes, because zeros would take no space on a compressing file system.
      this.#file.append(createHash("shake128", { outputLength: bytes }).digest());
    });
  }
}
