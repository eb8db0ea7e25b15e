// Keeps the maps in the data directory: reads them at the start, and replaces the file soon after a change and at
// the stop. Errors are logged and counted, and do not stop the peer.

import { readdir, rename, unlink } from "node:fs/promises";
import { join } from "node:path";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import { readRegularFile, replaceRegularFile } from "../base/regular-file.js";
import type { Environment } from "../transport/host/environment.js";
import type { MapDelta } from "./core/map-frames.js";
import type { MapStore } from "./core/map-store.js";
import { type MapReading, readMaps, writeMaps } from "./map-format.js";

const NAME = "maps.bin";
const TEMPORARY_NAME = /^maps\.bin\.[0-9a-f]{12}$/;
const FILE_MODE = 0o600;
/** The most that Node reads into one buffer. */
const MAX_FILE_BYTES = 2 ** 31 - 1;
/** One write covers all changes of this time. */
const SAVE_DELAY_MS = 1_000;

type Clock = Pick<Environment, "now" | "setTimer">;

/** The map file in one data directory, which has to be this peer's. */
export class MapFile {
  faults = 0;
  readonly #dataDir: string;
  readonly #file: string;
  readonly #cluster: string;
  readonly #logger: KindLogger;
  #loaded: readonly MapDelta[] = [];
  #kept: { readonly store: MapStore; readonly clock: Clock } | undefined;
  /** False if the file holds something that this peer could neither load nor set aside. */
  #mayReplace = true;
  #isChanged = false;
  #isClosed = false;
  #cancelTimer: (() => void) | undefined;
  #writing: Promise<void> | undefined;

  constructor(dataDir: string, options: { cluster: string; logger: KindLogger }) {
    this.#dataDir = dataDir;
    this.#file = join(dataDir, NAME);
    this.#cluster = options.cluster;
    this.#logger = options.logger;
  }

  /** Whether {@link read} has found maps that are not loaded yet. */
  get hasMaps(): boolean {
    return this.#loaded.length > 0;
  }

  /** Reads what an earlier boot left. Never rejects. */
  async read(): Promise<void> {
    try {
      for (const name of await readdir(this.#dataDir)) {
        if (TEMPORARY_NAME.test(name)) await unlink(join(this.#dataDir, name)).catch(() => {});
      }
      const rule = { maxBytes: MAX_FILE_BYTES, followsLinks: false };
      const found = await readRegularFile(this.#file, rule);
      const reading: MapReading =
        found.type === "read" ? readMaps(found.bytes, this.#cluster) : found;
      if (reading.type === "maps") this.#loaded = reading.maps;
      else {
        const aside = `${this.#file}.aside-${Date.now()}`;
        await rename(this.#file, aside);
        this.#report(`${reading.fault}. It is kept as ${aside}; the maps come from other members`);
      }
    } catch (error) {
      // A missing directory is reported where it is made.
      if (["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "")) return;
      this.#leaveAlone(`cannot be read (${thrownText(error)})`);
    }
  }

  /** Loads the maps into the store, and saves the store from now on. */
  keep(store: MapStore, clock: Clock): void {
    const refused = this.#loaded.filter((map) => store.apply(map, clock.now()) === undefined);
    if (refused.length > 0) this.#leaveAlone("holds more than limits.maxMapBytes allows");
    // The time of day has decided what is left of them.
    for (const table of store.expiring()) table.unsureBeforeMs = clock.now();
    this.#loaded = [];
    this.#kept = { store, clock };
  }

  onChange(): void {
    if (this.#kept === undefined || this.#isClosed) return;
    this.#isChanged = true;
    if (this.#writing !== undefined) return;
    this.#cancelTimer ??= this.#kept.clock.setTimer(() => {
      this.#cancelTimer = undefined;
      this.#writing = this.#write().then(() => {
        this.#writing = undefined;
        if (this.#isChanged) this.onChange();
      });
    }, SAVE_DELAY_MS);
  }

  /** Writes a last time. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimer?.();
    await this.#writing;
    await this.#write();
  }

  /** A write that is still under way replaces nothing: another peer may use the directory by then. */
  giveUp(): void {
    this.#mayReplace = false;
  }

  async #write(): Promise<void> {
    if (this.#kept === undefined || !this.#isChanged || !this.#mayReplace) return;
    const { store, clock } = this.#kept;
    this.#isChanged = false;
    const maps = Array.from(store.tables.values(), (table) => {
      const { id, heads, entries } = table.since([], clock.now());
      return { id, heads: heads.map((head) => ({ ...head, keptMs: 0 })), entries };
    });
    try {
      await replaceRegularFile(this.#file, writeMaps(maps, this.#cluster), FILE_MODE, () => {
        if (!this.#mayReplace) throw new Error("it took too long, and the peer has stopped");
      });
    } catch (error) {
      this.#isChanged = true;
      this.#report(`cannot be written (${thrownText(error)}): a full stop would lose changes`);
    }
  }

  #leaveAlone(fault: string): void {
    this.#mayReplace = false;
    this.#report(`${fault}. It is left as it is, and maps are not saved until a restart`);
  }

  #report(fault: string): void {
    this.faults += 1;
    this.#logger.warn({ file: this.#file }, `${this.#file} ${fault}`, "the map file");
  }
}
