// The file that keeps a peer cordoned across restarts. Its content is the reason for the cordon.

import { unlink } from "node:fs/promises";
import { join } from "node:path";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import type { Logger } from "../../base/logger.js";
import { readRegularFile, replaceRegularFile } from "../../base/system/regular-file.js";

const FILE_MODE = 0o600;
const MAX_BYTES = 4_096;

/** Reads and writes the cordon file. This peer must have locked the data directory. */
export class CordonFile {
  readonly #file: string;
  readonly #logger: Logger;
  /** The cordon reason that {@link read} found; undefined if the peer is not cordoned. */
  reason: string | undefined;
  #writing = Promise.resolve();

  constructor(dataDir: string, logger: Logger) {
    this.#file = join(dataDir, "cordoned");
    this.#logger = logger;
  }

  /** Reads the file that an earlier run left, if any. Never rejects. */
  async read(): Promise<void> {
    try {
      const found = await readRegularFile(this.#file, { maxBytes: MAX_BYTES, followsLinks: false });
      if (found.type === "read") this.reason = found.bytes.toString("utf8").trimEnd();
      else this.#warn(found.fault);
    } catch (error) {
      // ENOENT and ENOTDIR mean that there is no cordon file, which is normal. If the data directory itself is missing
      // or unusable, the code that creates it reports that.
      const isMissing = ["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "");
      if (!isMissing) this.#warn(`cannot be read: ${thrownText(error)}`);
    }
  }

  /**
   * Saves the reason for which this peer is cordoned, or removes the file if `reason` is undefined. Writes run in the
   * order of the calls.
   */
  write(reason: string | undefined): void {
    const act = async (): Promise<void> => {
      if (reason === undefined) await unlink(this.#file);
      else await replaceRegularFile(this.#file, `${reason}\n`, FILE_MODE);
    };
    this.#writing = this.#writing.then(act).catch((error: unknown) => {
      const isGone = reason === undefined && thrownCode(error) === "ENOENT";
      if (!isGone) this.#warn(`cannot be written: ${thrownText(error)}`);
    });
  }

  /** Resolves once all writes have finished. Never rejects. */
  async settled(): Promise<void> {
    await this.#writing;
  }

  #warn(fault: string): void {
    const file = this.#file;
    this.#logger.warn(
      { file },
      `${file} ${fault}: after a restart this peer's cordon may be wrong`,
    );
  }
}
