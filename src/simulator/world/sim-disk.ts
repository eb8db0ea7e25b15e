// The data directory of a simulated machine. It outlives processes, and loses what was not synced in a power cut.

import type { Random } from "../../base/core/random.js";
import type { Disk, GrowingFile } from "../../base/disk.js";

/** Its chunks never change, so copies of a disk share them. */
interface SimFile {
  readonly chunks: Uint8Array[];
  syncedChunks: number;
}

/** The files of one machine. */
export class SimDisk {
  /** A full disk takes half of a write, and then fails it. */
  isFull = false;
  /** How long a sync takes. */
  syncMs = 2;
  files = new Map<string, SimFile>();
  /** The directory as it was last synced. */
  #syncedFiles = new Map<string, SimFile>();
  #process: { files: Map<string, SimFile> } | undefined;

  get bytes(): number {
    const chunks = [...this.files.values()].flatMap((file) => file.chunks);
    return chunks.reduce((sum, { length }) => sum + length, 0);
  }

  clone(): SimDisk {
    const disk = new SimDisk();
    for (const [name, { chunks }] of this.files)
      disk.files.set(name, { chunks: [...chunks], syncedChunks: chunks.length });
    disk.#syncedFiles = new Map(disk.files);
    return disk;
  }

  /** What a dead process still does goes to a copy. */
  detach(): void {
    if (this.#process !== undefined) this.#process.files = this.clone().files;
    this.#process = undefined;
  }

  /** Each file keeps a random part of what was not synced, and may end in the middle of a write. */
  cutPower(random: Random): void {
    if (random() < 0.5) this.files = new Map(this.#syncedFiles);
    for (const file of this.files.values()) {
      const unsynced = Buffer.concat(file.chunks.splice(file.syncedChunks));
      file.chunks.push(unsynced.subarray(0, Math.floor(random() * random() * unsynced.length)));
      file.syncedChunks = file.chunks.length;
    }
    this.#syncedFiles = new Map(this.files);
  }

  /** The disk as a new process sees it. `after` calls back only while that process lives. */
  attach(after: (call: () => void, delayMs: number) => void): Disk {
    this.detach();
    const process = { files: this.files };
    this.#process = process;
    const fileOf = (name: string): SimFile => process.files.get(name) ?? fail("ENOENT");
    const removeNow = (name: string): void => void (process.files.delete(name) || fail("ENOENT"));
    const renameNow = (from: string, to: string): void => {
      process.files.set(to, fileOf(from));
      removeNow(from);
    };
    return {
      pathOf: (name) => name,
      list: async () => [...process.files.keys()],
      async *read(name) {
        yield Buffer.concat(fileOf(name).chunks);
      },
      replace: async (name, content) => {
        if (this.#process !== process) return;
        const chunks = this.isFull ? fail("ENOSPC") : [...content];
        process.files.set(name, { chunks, syncedChunks: chunks.length });
      },
      create: (name) => {
        if (process.files.has(name)) fail("EEXIST");
        process.files.set(name, { chunks: [], syncedChunks: 0 });
        return this.#growing(() => process.files.get(name));
      },
      sync: async (name) => {
        const file = name === undefined ? undefined : fileOf(name);
        const [listed, length] = [new Map(process.files), file?.chunks.length ?? 0];
        await new Promise<void>((resolve) => after(resolve, this.syncMs));
        if (file === undefined) this.#syncedFiles = listed;
        else file.syncedChunks = length;
      },
      rename: async (from, to) => renameNow(from, to),
      renameNow,
      remove: async (name) => removeNow(name),
      removeNow,
    };
  }

  /** As on a real disk, a write to a file that has been removed succeeds. */
  #growing(file: () => SimFile | undefined): GrowingFile {
    return {
      append: (bytes) => {
        const written = this.isFull ? bytes.subarray(0, bytes.length >> 1) : bytes;
        file()?.chunks.push(Buffer.from(written));
        if (this.isFull) fail("ENOSPC");
      },
      close: () => {},
    };
  }
}

function fail(code: string): never {
  throw Object.assign(new Error(`${code} on the simulated disk`), { code });
}
