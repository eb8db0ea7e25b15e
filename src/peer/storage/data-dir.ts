// Manages the files of a peer's data directory: the membership snapshot, which is replaced atomically, and unusable
// snapshot files, which are renamed and kept for inspection.

import { lstat, mkdir, readdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { GossipError } from "../../base/core/errors.js";
import { thrownCode } from "../../base/core/thrown.js";
import { readRegularFile, renameFile, replaceRegularFile } from "../../base/system/regular-file.js";
import { isKeptByStores } from "../../store/disk/file-names.js";
import { lockDataDir } from "./data-dir-lock.js";
import type { HeldSocket } from "./local-socket.js";

export const SNAPSHOT_NAME = "snapshot.json";
const ASIDE_PREFIX = `${SNAPSHOT_NAME}.aside-`;
const TEMPORARY_NAME = /^(maps|store-[0-9a-f]{16})\.bin\.[0-9a-f]{12}$/;
const DATA_NAME = /^(maps|store-[0-9a-f]{16}(\.\d+)?)\.(bin|journal|old)$/;
/** Maximum number of unusable snapshot files kept for inspection. Beyond that, the oldest is overwritten. */
export const MAX_KEPT_ASIDE = 5;
/** The file and directory modes, which allow only the user that runs the peer to read the saved member list. */
const [FILE_MODE, DIR_MODE] = [0o600, 0o700];

/** The result of reading the snapshot file. */
export type SnapshotFile =
  | { readonly type: "none" }
  | { readonly type: "text"; readonly text: string }
  /**
   * The file exists but is unusable. `fault` gives the reason as a phrase that follows the file name in a message, such
   * as "is larger than 1000 bytes".
   */
  | { readonly type: "unfit"; readonly fault: string };

/** The data directory of one peer. Symbolic links in it are not followed. */
export class DataDir {
  /** The snapshot's path. */
  readonly file: string;
  readonly #dir: string;
  readonly #maxBytes: number;
  #lock: HeldSocket | undefined;
  #isGivenUp = false;

  /** `maxBytes` is the size limit for reading the snapshot. */
  constructor(dir: string, maxBytes: number) {
    this.#dir = dir;
    this.#maxBytes = maxBytes;
    this.file = join(dir, SNAPSHOT_NAME);
  }

  /**
   * Locks the directory, and removes temporary files that a crash left. Rejects with DATA_DIR_IN_USE if another peer
   * uses it, or with the system's error.
   */
  async open(): Promise<void> {
    if (this.#lock !== undefined) return;
    await mkdir(this.#dir, { recursive: true, mode: DIR_MODE });
    this.#checkWanted();
    this.#lock = await lockDataDir(this.#dir);
    if (this.#lock === undefined) {
      const message = `${this.#dir} is the data directory of another running peer: give each peer one of its own, or stop the other`;
      throw new GossipError("DATA_DIR_IN_USE", message);
    }
    for (const name of await readdir(this.#dir)) {
      const isSnapshot = name.startsWith(`${SNAPSHOT_NAME}.`) && !name.startsWith(ASIDE_PREFIX);
      const isTemporary = (isSnapshot && !isKeptByStores(name)) || TEMPORARY_NAME.test(name);
      // Ignore errors, because a leftover temporary file does no harm.
      if (isTemporary) await unlink(join(this.#dir, name)).catch(() => {});
    }
  }

  /** Whether the directory has files of stores or maps. */
  async hasData(): Promise<boolean> {
    return (await readdir(this.#dir)).some((name) => DATA_NAME.test(name));
  }

  async read(): Promise<SnapshotFile> {
    try {
      const rule = { maxBytes: this.#maxBytes, followsLinks: false };
      const reading = await readRegularFile(this.file, rule);
      if (reading.type === "unfit") return reading;
      return { type: "text", text: reading.bytes.toString("utf8") };
    } catch (error) {
      if (thrownCode(error) === "ENOENT") return { type: "none" };
      throw error;
    }
  }

  /**
   * Replaces the snapshot atomically. Returns false if the system does not allow flushing it to disk, in which case a
   * power failure may corrupt the file.
   */
  async write(text: string): Promise<boolean> {
    await this.open();
    return await replaceRegularFile(this.file, text, FILE_MODE, () => this.#checkWanted());
  }

  /**
   * Abandons any snapshot write in progress, and makes later writes fail, because another peer may own the directory by
   * the time a write finishes.
   */
  giveUp(): void {
    this.#isGivenUp = true;
  }

  #checkWanted(): void {
    if (this.#isGivenUp) throw new Error("it took too long, and was abandoned");
  }

  /** Renames an unusable snapshot file to keep it for inspection, and returns its new path. */
  async keepAside(): Promise<string> {
    const numbers = Array.from({ length: MAX_KEPT_ASIDE }, (_, index) => index + 1);
    const paths = numbers.map((number) => join(this.#dir, `${ASIDE_PREFIX}${number}`));
    const ages = await Promise.all(paths.map(modifiedAtMs));
    const oldest = ages.indexOf(Math.min(...ages));
    const path = paths[oldest] ?? join(this.#dir, `${ASIDE_PREFIX}1`);
    await renameFile(this.file, path);
    return path;
  }

  /** Releases the lock, so that another peer can use the directory. */
  async close(): Promise<void> {
    await this.#lock?.release();
    this.#lock = undefined;
  }
}

/** Returns the file's modification time, or -Infinity if the file is missing. */
async function modifiedAtMs(path: string): Promise<number> {
  try {
    return (await lstat(path)).mtimeMs;
  } catch {
    return Number.NEGATIVE_INFINITY;
  }
}
