// Keeps the maps in the data directory. Changes go to a journal, which is folded into the map file when it has
// outgrown that, and at the stop. Errors are logged and counted, and do not stop the peer.

import { copyFile, readdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { thrownCode, thrownText, unlessMissing } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import {
  appendRegularFile,
  type FileReading,
  readRegularFile,
  renameFile,
  replaceRegularFile,
} from "../base/regular-file.js";
import type { Environment } from "../transport/host/environment.js";
import type { MapDelta, MapHead } from "./core/map-frames.js";
import type { MapStore } from "./core/map-store.js";
import type { MapTable } from "./core/map-table.js";
import { type MapReading, readJournal, readMaps, writeMaps, writeRecord } from "./map-format.js";

const NAME = "maps.bin";
const JOURNAL_NAME = "maps.journal";
const ASIDE_NAME = /^maps\.bin\.aside-\d+$/;
const FILE_MODE = 0o600;
/** The most that Node reads into one buffer. */
const MAX_FILE_BYTES = 2 ** 31 - 1;
/** One write covers all changes of this time. */
const SAVE_DELAY_MS = 1_000;
/** A smaller journal is never folded before the stop. */
const MIN_FOLDED_BYTES = 1_024 * 1_024;
/** The last save may stall for this long, and for as long as a slow disk takes to flush what was written. */
const STALL_MS = 2_000;
const FLUSHED_BYTES_PER_MS = 2_000;
const LOOK_MS = 250;

type Clock = Pick<Environment, "now" | "setTimer">;

/** The map file in one data directory, which has to be this peer's. */
export class MapFile {
  faults = 0;
  /** The latest fault, until a save succeeds. */
  fault: string | undefined;
  readonly #dataDir: string;
  readonly #file: string;
  readonly #journal: string;
  readonly #cluster: string;
  readonly #logger: KindLogger;
  #loaded: readonly MapDelta[] = [];
  #kept: { readonly store: MapStore; readonly clock: Clock } | undefined;
  /** False if the file holds something that this peer could neither load nor set aside. */
  #mayReplace = true;
  /** Whether the journal was written beside another map file, so that both together may have holes. */
  #isMismatched = false;
  /** The map file that the journal may continue; undefined if the next save must fold. */
  #base: { readonly checksum: Uint8Array; readonly bytes: number } | undefined;
  #journalBytes = 0;
  /** All that was handed to the disk. */
  #writtenBytes = 0;
  readonly #changed = new Set<MapTable>();
  readonly #savedHeads = new WeakMap<MapTable, readonly MapHead[]>();
  #isClosed = false;
  #cancelTimer: (() => void) | undefined;
  #writing: Promise<void> | undefined;

  constructor(dataDir: string, options: { cluster: string; logger: KindLogger }) {
    this.#dataDir = dataDir;
    this.#file = join(dataDir, NAME);
    this.#journal = join(dataDir, JOURNAL_NAME);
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
      const names = await readdir(this.#dataDir);
      let reading = await this.#readMaps(this.#file);
      if (reading?.type === "unfit") {
        const suffix = `.aside-${Date.now()}`;
        await this.#move("", suffix);
        this.#report(
          `${reading.fault}. It is kept as ${this.#file}${suffix}; the maps come from other members`,
        );
      }
      if (reading === undefined || (reading.type === "unfit" && reading.isForeign)) {
        reading = await this.#takeBack(names);
      }
      if (reading?.type === "maps") await this.#load(reading);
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
    const tables = [...store.tables.values()];
    // The time of day has decided what is left of a map with a lifetime.
    for (const table of this.#isMismatched ? tables : store.expiring())
      table.unsureBeforeMs = clock.now();
    for (const table of tables) this.#savedHeads.set(table, table.heads(clock.now()));
    this.#loaded = [];
    this.#kept = { store, clock };
  }

  onChange(table: MapTable): void {
    if (this.#kept === undefined || this.#isClosed) return;
    this.#changed.add(table);
    this.#saveSoon();
  }

  /** Saves a last time, for as long as that makes progress. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimer?.();
    const clock = this.#kept?.clock;
    if (clock === undefined) return;
    const firstBytes = this.#writtenBytes;
    const stalled = new Promise<void>((resolve) => {
      const look = (bytes: number, stalledMs: number): void => {
        const allowedMs = STALL_MS + (bytes - firstBytes) / FLUSHED_BYTES_PER_MS;
        if (bytes !== this.#writtenBytes) look(this.#writtenBytes, 0);
        else if (stalledMs < allowedMs)
          this.#cancelTimer = clock.setTimer(() => look(bytes, stalledMs + LOOK_MS), LOOK_MS);
        else resolve(this.#report("may lack the latest changes: the last save made no progress"));
      };
      look(firstBytes, 0);
    });
    await Promise.race([this.#saveLast(), stalled]);
    this.#cancelTimer?.();
    // Another peer may use the directory by the time that a stalled write goes on.
    this.#mayReplace = false;
  }

  async #readMaps(path: string): Promise<MapReading | undefined> {
    const found = await readIfThere(path);
    return found?.type === "read" ? readMaps(found.bytes, this.#cluster) : found;
  }

  /** Takes back the latest file of this cluster that a start under another name has set aside. */
  async #takeBack(names: readonly string[]): Promise<MapReading | undefined> {
    for (const name of names
      .filter((each) => ASIDE_NAME.test(each))
      .sort()
      .reverse()) {
      const reading = await this.#readMaps(join(this.#dataDir, name)).catch(() => undefined);
      if (reading?.type !== "maps") continue;
      await this.#move(name.slice(NAME.length), "");
      this.#logger.info({ file: this.#file }, `${this.#file} is restored from ${name}`);
      return reading;
    }
    return undefined;
  }

  /** Changes the suffix of the map file and of its journal. */
  async #move(from: string, to: string): Promise<void> {
    await renameFile(this.#file + from, this.#file + to);
    await renameFile(this.#journal + from, this.#journal + to).catch(unlessMissing);
  }

  async #load({ maps, checksum, byteLength }: MapReading & { type: "maps" }): Promise<void> {
    this.#loaded = maps;
    const found = await readIfThere(this.#journal);
    // Nothing may follow a torn record, so the first save after a crash folds.
    this.#base = found === undefined ? { checksum, bytes: byteLength } : undefined;
    if (found === undefined) return;
    if (found.type === "unfit") throw new Error(`its journal ${found.fault}`);
    const journal = readJournal(found.bytes, this.#cluster);
    this.#loaded = [...maps, ...journal.maps];
    this.#journalBytes = Math.max(1, found.bytes.length);
    this.#isMismatched = journal.follows?.equals(checksum) === false;
    if (journal.fault === undefined) return;
    const aside = `${this.#journal}.aside-${Date.now()}`;
    await copyFile(this.#journal, aside);
    this.#report(
      `has a journal that ${journal.fault}. It is read up to there, and kept as ${aside}`,
    );
  }

  #saveSoon(): void {
    if (this.#writing !== undefined || this.#isClosed || this.#changed.size === 0) return;
    this.#cancelTimer ??= this.#kept?.clock.setTimer(() => {
      this.#cancelTimer = undefined;
      const maxBytes = Math.max(MIN_FOLDED_BYTES, this.#base?.bytes ?? 0);
      this.#writing = this.#save(this.#journalBytes > maxBytes).then(() => {
        this.#writing = undefined;
        this.#saveSoon();
      });
    }, SAVE_DELAY_MS);
  }

  /** The journal comes first, because the process may be killed before a long fold ends. */
  async #saveLast(): Promise<void> {
    await this.#writing;
    if (this.#changed.size + this.#journalBytes === 0) return;
    if (this.#base !== undefined) await this.#save(false);
    await this.#save(true);
  }

  async #save(mustFold: boolean): Promise<void> {
    if (this.#kept === undefined || !this.#mayReplace) return;
    const { store, clock } = this.#kept;
    const base = mustFold ? undefined : this.#base;
    const changed = [...this.#changed];
    this.#changed.clear();
    const maps = (base === undefined ? [...store.tables.values()] : changed).flatMap((table) => {
      const { id, heads, entries } = table.since(
        (base && this.#savedHeads.get(table)) ?? [],
        clock.now(),
      );
      this.#savedHeads.set(table, table.heads(clock.now()));
      return heads.length === 0
        ? []
        : { id, heads: heads.map((head) => ({ ...head, keptMs: 0 })), entries };
    });
    try {
      if (base === undefined) await this.#fold(maps);
      else if (maps.length > 0) await this.#append(maps, base.checksum);
      this.fault = undefined;
    } catch (error) {
      this.#base = undefined;
      for (const table of changed) this.#changed.add(table);
      this.#report(`cannot be written (${thrownText(error)}): a full stop would lose changes`);
    }
  }

  async #append(maps: readonly MapDelta[], checksum: Uint8Array): Promise<void> {
    const record = writeRecord(
      maps,
      this.#cluster,
      this.#journalBytes === 0 ? checksum : undefined,
    );
    const chunks = this.#counted(record, ({ length }) => {
      this.#journalBytes += length;
    });
    await appendRegularFile(this.#journal, chunks, FILE_MODE);
  }

  async #fold(maps: readonly MapDelta[]): Promise<void> {
    const base = { checksum: new Uint8Array(0) as Uint8Array, bytes: 0 };
    const chunks = this.#counted(writeMaps(maps, this.#cluster), (chunk) => {
      base.checksum = chunk;
      base.bytes += chunk.length;
    });
    await replaceRegularFile(this.#file, chunks, FILE_MODE, () => this.#checkWanted());
    this.#checkWanted();
    await unlink(this.#journal).catch(unlessMissing);
    this.#base = base;
    this.#journalBytes = 0;
  }

  *#counted(
    chunks: Iterable<Uint8Array>,
    onChunk: (chunk: Uint8Array) => void,
  ): Generator<Uint8Array> {
    for (const chunk of chunks) {
      this.#checkWanted();
      this.#writtenBytes += chunk.length;
      onChunk(chunk);
      yield chunk;
    }
  }

  #checkWanted(): void {
    if (!this.#mayReplace) throw new Error("it took too long, and the peer has stopped");
  }

  #leaveAlone(fault: string): void {
    this.#mayReplace = false;
    this.#report(`${fault}. It is left as it is, and maps are not saved until a restart`);
  }

  #report(fault: string): void {
    this.faults += 1;
    this.fault = `${this.#file} ${fault}`;
    this.#logger.warn({ file: this.#file }, `${this.#file} ${fault}`, "the map file");
  }
}

function readIfThere(path: string): Promise<FileReading | undefined> {
  return readRegularFile(path, { maxBytes: MAX_FILE_BYTES, followsLinks: false }).catch(
    unlessMissing,
  );
}
