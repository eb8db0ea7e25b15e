// The data directory of a simulated machine. It survives process restarts, but a power cut can lose data that was not
// synced.

import type { Random } from "../../base/core/random.js";
import type { AppendOnlyFile, Disk } from "../../base/system/disk.js";

type After = (call: () => void, delayMs: number) => void;

/** A file, as a list of chunks. Chunks are immutable, so clones of a disk can share them. */
interface SimFile {
  readonly chunks: Uint8Array[];
  syncedChunks: number;
}

/** The disk state of the process that is attached to the disk: its view of the files, and its pending syncs. */
interface DiskUser {
  files: Map<string, SimFile>;
  /** Callbacks that each complete one pending sync. */
  readonly syncs: Set<() => void>;
  isStopping: boolean;
}

/** The files of one machine. */
export class SimDisk {
  /** If true, an append writes only half of its bytes and then fails with ENOSPC. */
  isFull = false;
  /** How long a sync takes. */
  syncMs = 2;
  files = new Map<string, SimFile>();
  /** The directory entries as of the last directory sync. */
  #syncedFiles = new Map<string, SimFile>();
  #process: DiskUser | undefined;

  get bytes(): number {
    return [...this.files.values()].reduce((sum, file) => sum + sizeOf(file), 0);
  }

  clone(): SimDisk {
    const disk = new SimDisk();
    for (const [name, { chunks }] of this.files)
      disk.files.set(name, { chunks: [...chunks], syncedChunks: chunks.length });
    disk.#syncedFiles = new Map(disk.files);
    return disk;
  }

  /**
   * Completes all pending and future syncs immediately. This is needed because a graceful stop waits for its syncs, but
   * virtual time does not advance during a stop.
   */
  onStop(): void {
    if (this.#process === undefined) return;
    this.#process.isStopping = true;
    for (const endSync of this.#process.syncs) endSync();
  }

  /** Detaches the current process. Any further writes by the dead process go to a throwaway copy of the disk. */
  detach(): void {
    if (this.#process !== undefined) this.#process.files = this.clone().files;
    this.#process = undefined;
  }

  /**
   * Simulates a power cut. Each file keeps a random prefix of its unsynced data, so it may end in the middle of a
   * write. In half of all cases, unsynced changes to the directory are lost too.
   */
  cutPower(random: Random): void {
    if (random() < 0.5) this.files = new Map(this.#syncedFiles);
    for (const file of this.files.values()) {
      const unsynced = Buffer.concat(file.chunks.splice(file.syncedChunks));
      file.chunks.push(unsynced.subarray(0, Math.floor(random() * random() * unsynced.length)));
      file.syncedChunks = file.chunks.length;
    }
    this.#syncedFiles = new Map(this.files);
  }

  /**
   * Attaches a new process, and returns its view of the disk. `after` is a timer that fires only while that process is
   * alive.
   */
  attach(after: After): Disk {
    this.detach();
    const process: DiskUser = { files: this.files, syncs: new Set(), isStopping: false };
    this.#process = process;
    const fileOf = (name: string): SimFile => process.files.get(name) ?? fail("ENOENT");
    const removeNow = (name: string): void => void (process.files.delete(name) || fail("ENOENT"));
    const renameNow = (from: string, to: string): void => {
      process.files.set(to, fileOf(from));
      removeNow(from);
    };
    const sync = async (name?: string): Promise<void> => {
      const file = name === undefined ? undefined : fileOf(name);
      const [listed, length] = [new Map(process.files), file?.chunks.length ?? 0];
      await this.#syncTime(process, after);
      if (file !== undefined) file.syncedChunks = length;
      else if (this.#process === process) this.#syncedFiles = listed;
    };
    return {
      pathOf: (name) => name,
      list: async () => [...process.files.keys()],
      sizeOf: async (name) => sizeOf(fileOf(name)),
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
      append: async (name, content) => {
        if (!process.files.has(name)) process.files.set(name, { chunks: [], syncedChunks: 0 });
        this.#growing(() => fileOf(name)).append(Buffer.concat([...content]));
        await sync(name);
      },
      sync,
      rename: async (from, to) => renameNow(from, to),
      renameNow,
      remove: async (name) => removeNow(name),
      removeNow,
    };
  }

  #syncTime({ syncs, isStopping }: DiskUser, after: After): Promise<void> {
    return new Promise((resolve) => {
      if (isStopping) return resolve();
      syncs.add(resolve);
      after(() => {
        syncs.delete(resolve);
        resolve();
      }, this.syncMs);
    });
  }

  /**
   * Returns an append-only handle for a file. As on a real disk, an append succeeds even if the file has been removed.
   */
  #growing(file: () => SimFile | undefined): AppendOnlyFile {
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

function sizeOf({ chunks }: SimFile): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}

function fail(code: string): never {
  throw Object.assign(new Error(`${code} on the simulated disk`), { code });
}
