// A small file that names the newest segment of a journal, and says whether its member has stopped there. With it a start
// notices segments that were removed, and those that a restored backup has not overwritten.
//
// Invariant: the segment that it names has been written, and while it says "stopped", no later one has a block.

import { unlessMissing } from "../../base/core/thrown.js";
import type { Disk } from "../../base/disk.js";
import { readWhole } from "../../base/disk.js";
import { manifestName } from "./file-names.js";

/** The manifest of one journal. Methods fail with the system's error. */
export class Manifest {
  readonly name: string;
  /** 0 without a file. */
  newestNumber = 0;
  isStopped = false;
  readonly #disk: Disk;
  #writing: Promise<void> = Promise.resolve();

  constructor(disk: Disk, stem: string) {
    this.name = manifestName(stem);
    this.#disk = disk;
  }

  /** A file that makes no sense counts as none, because it has no keys. */
  async read(): Promise<void> {
    const file = await readWhole(this.#disk, this.name).catch(unlessMissing);
    const [, number = 0, state] = /^(\d+) (running|stopped)\n/.exec(String(file)) ?? [];
    this.newestNumber = Number(number);
    this.isStopped = state === "stopped";
  }

  /** Writes take effect in their order. */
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
