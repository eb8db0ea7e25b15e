// A small file that records the newest segment of a journal, and whether the member stopped cleanly after writing that
// segment. At the next start, it reveals segments that were removed, and newer segments that remain after a backup was
// restored over the directory.
//
// Invariant: the recorded segment has been written, and while the state is "stopped", no later segment contains a
// block.

import { rethrowUnlessMissing } from "../../base/core/thrown.js";
import type { Disk } from "../../base/system/disk.js";
import { readWhole } from "../../base/system/disk.js";
import { manifestName } from "./file-names.js";

/** The manifest of one journal. Methods reject with the operating system's errors. */
export class Manifest {
  readonly name: string;
  /** The number of the newest segment, or 0 if there is no manifest file. */
  newestNumber = 0;
  isStopped = false;
  readonly #disk: Disk;
  #writing: Promise<void> = Promise.resolve();

  constructor(disk: Disk, stem: string) {
    this.name = manifestName(stem);
    this.#disk = disk;
  }

  /**
   * Reads the manifest. A malformed file is treated as missing. That is safe, because the manifest contains none of the
   * store's data.
   */
  async read(): Promise<void> {
    const file = await readWhole(this.#disk, this.name).catch(rethrowUnlessMissing);
    const [, number = 0, state] = /^(\d+) (running|stopped)\n/.exec(String(file)) ?? [];
    this.newestNumber = Number(number);
    this.isStopped = state === "stopped";
  }

  /** Replaces the manifest. Concurrent writes take effect in the order of their calls. */
  write(newestNumber: number, state: "running" | "stopped"): Promise<void> {
    const replace = async (): Promise<void> => {
      await this.#disk.replace(this.name, [Buffer.from(`${newestNumber} ${state}\n`)]);
      this.newestNumber = newestNumber;
      this.isStopped = state === "stopped";
    };
    this.#writing = this.#writing.then(replace, replace);
    return this.#writing;
  }
}
