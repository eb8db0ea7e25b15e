// A file that reserves disk space, and is removed when its journal fails. It is used to distinguish two kinds of full
// disk.
//
// If the freed space can be written again, then removing the journal's outdated files would help too. If it cannot,
// another program is taking all freed space, or has filled the blocks reserved for root. Removing the outdated files
// would then gain nothing, and would lose their keys.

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

  /** Tests whether the freed space can be written. Call it after {@link release}. */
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
