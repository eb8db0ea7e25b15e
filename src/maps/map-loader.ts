// Loads the maps that were saved before a restart. An unusable file is reported and preserved, normally under another
// name (set aside).

import { rethrowUnlessMissing, thrownCode, thrownText } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import { type Disk, readWhole } from "../base/system/disk.js";
import type { Environment } from "../transport/host/environment.js";
import type { MapDelta } from "./core/map-frames.js";
import { adoptedChanges } from "./core/stray-changes.js";
import { type MapReading, readJournal, readMaps } from "./map-format.js";

export const FILE_NAME = "maps.bin";
export const JOURNAL_NAME = "maps.journal";
const ASIDE_NAME = /^maps\.(?:bin|journal)\.aside-(\d{1,15})$/;
/** The size limit for a map file or journal. It is the most that Node reads into one buffer. */
const MAX_FILE_BYTES = 2 ** 31 - 1;

/** The parts of a peer that are needed to read and write the files of the replicated maps. */
export interface MapFileContext {
  readonly disk: Disk;
  readonly cluster: string;
  readonly logger: KindLogger;
  readonly environment: Pick<Environment, "now" | "wallClockMs" | "setTimer" | "uniqueId">;
}

/** Identifies the map file that a journal extends. */
export interface JournalBase {
  readonly checksum: Uint8Array;
  readonly byteLength: number;
}

/** The result of loading the maps from a data directory. */
export interface SavedMaps {
  maps: readonly MapDelta[];
  /**
   * The map file that a new journal may extend. Undefined if a journal already exists, because its last record may be
   * truncated, so nothing may be appended to it.
   */
  base?: JournalBase;
  hasJournal?: boolean;
  /**
   * The name under which a damaged journal must be preserved. It is set only if copying the journal to that name
   * failed, in which case the next compaction renames the journal instead of deleting it.
   */
  journalAside?: string;
  /** The error message, if the map files could neither be read completely nor be renamed for safekeeping. */
  failure?: string;
}

/** Loads the maps from a data directory. An instance is used for one load. */
export class MapLoader {
  readonly #context: MapFileContext;
  readonly #report: (fault: string) => void;
  readonly #saved: SavedMaps = { maps: [] };
  /** The numbers in the names of the unusable files that were renamed to `*.aside-<number>`, newest first. */
  #asides: number[] = [];

  constructor(context: MapFileContext, report: (fault: string) => void) {
    this.#context = context;
    this.#report = report;
  }

  /** Loads the map file and its journal. Never rejects: an error is returned in `failure`. */
  async load(): Promise<SavedMaps> {
    try {
      const names = await this.#context.disk.list();
      const numbers = names.flatMap((name) => ASIDE_NAME.exec(name)?.[1] ?? []);
      this.#asides = [...new Set(numbers)].map(Number).sort((a, b) => b - a);
      await this.#loadJournal(await this.#loadFile());
    } catch (error) {
      // A missing directory is not reported here, because the code that creates the directory reports it.
      const isMissing = ["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "");
      if (!isMissing) this.#saved.failure = thrownText(error);
    }
    return this.#saved;
  }

  async #loadFile(): Promise<JournalBase | undefined> {
    let reading = await this.#readFile(FILE_NAME);
    if (reading?.type === "unfit") {
      const suffix = this.#newSuffix();
      await this.#move("", suffix);
      const path = this.#context.disk.pathOf(FILE_NAME + suffix);
      this.#report(`${reading.fault}. It is kept as ${path}; the maps come from other members`);
      if (!reading.isForeign) return undefined;
    }
    if (reading?.type !== "maps") reading = await this.#restoreAsideFile();
    if (reading?.type !== "maps") return undefined;
    this.#saved.maps = reading.maps;
    return { checksum: reading.checksum, byteLength: reading.byteLength };
  }

  async #loadJournal(base: JournalBase | undefined): Promise<void> {
    const { cluster, environment } = this.#context;
    const saved = this.#saved;
    const bytes = await this.#read(JOURNAL_NAME);
    if (typeof bytes === "string") throw new Error(`its journal ${bytes}`);
    if (bytes === undefined) {
      if (base !== undefined) saved.base = base;
      return;
    }
    const { maps, follows, fault } = readJournal(bytes, cluster);
    const isStray = base === undefined || follows?.equals(base.checksum) === false;
    const changes = isStray ? adoptedChanges(maps, saved.maps, environment.uniqueId()) : maps;
    saved.maps = [...saved.maps, ...changes];
    saved.hasJournal = true;
    if (fault !== undefined) {
      await this.#keepJournal(bytes, `has a journal that ${fault}. It is read up to there`);
    } else if (isStray && changes.length > 0) {
      const state = base === undefined ? "is missing beside" : "does not belong to";
      await this.#keepJournal(
        bytes,
        `${state} its journal, so keys may be old or absent. The journal is read`,
      );
    }
  }

  /**
   * Keeps a copy of a journal that is damaged or lacks its map file, for inspection. It is copied and not renamed,
   * because its intact records are needed until the next compaction into the map file.
   */
  async #keepJournal(bytes: Uint8Array, fault: string): Promise<void> {
    const { disk } = this.#context;
    const aside = JOURNAL_NAME + this.#newSuffix();
    await disk.replace(aside, [bytes]).catch(() => {
      this.#saved.journalAside = aside;
    });
    this.#report(`${fault}, and kept as ${disk.pathOf(aside)}`);
  }

  /**
   * Restores this cluster's newest map file among those named `*.aside-<number>`. A valid map file gets such a name
   * when a peer with a different cluster name starts in this directory.
   */
  async #restoreAsideFile(): Promise<MapReading | undefined> {
    const { disk, logger } = this.#context;
    for (const suffix of this.#asides.map((number) => `.aside-${number}`)) {
      const reading = await this.#readFile(FILE_NAME + suffix).catch(() => undefined);
      if (reading?.type !== "maps") continue;
      // If the map file being restored has a journal of its own, restoring it would overwrite the current journal. So
      // first rename the current journal, whose map file is missing.
      if ((await disk.list()).includes(JOURNAL_NAME + suffix))
        await disk
          .rename(JOURNAL_NAME, JOURNAL_NAME + this.#newSuffix())
          .catch(rethrowUnlessMissing);
      await this.#move(suffix, "");
      const file = disk.pathOf(FILE_NAME);
      logger.info({ file }, `${file} is restored from ${FILE_NAME}${suffix}`);
      return reading;
    }
    return undefined;
  }

  /**
   * Returns a new suffix, `.aside-<number>`, for renaming an unusable file. The number is higher than all earlier ones,
   * even if the clock was set back.
   */
  #newSuffix(): string {
    const [latest = 0] = this.#asides;
    const number = Math.max(latest + 1, Math.floor(this.#context.environment.wallClockMs()));
    this.#asides.unshift(number);
    return `.aside-${number}`;
  }

  /** Changes the suffix of the map file and of its journal. */
  async #move(from: string, to: string): Promise<void> {
    const { disk } = this.#context;
    await disk.rename(FILE_NAME + from, FILE_NAME + to);
    await disk.rename(JOURNAL_NAME + from, JOURNAL_NAME + to).catch(rethrowUnlessMissing);
  }

  async #readFile(name: string): Promise<MapReading | undefined> {
    const found = await this.#read(name);
    if (typeof found === "string") return { type: "unfit", fault: found };
    return found && readMaps(found, this.#context.cluster);
  }

  /** Returns a file's content, undefined if the file is missing, or a string that says why it is unusable. */
  async #read(name: string): Promise<Buffer | string | undefined> {
    const { disk } = this.#context;
    try {
      if ((await disk.sizeOf(name)) > MAX_FILE_BYTES) return "is larger than 2 GiB";
      return await readWhole(disk, name);
    } catch (error) {
      return thrownCode(error) === undefined ? thrownText(error) : rethrowUnlessMissing(error);
    }
  }
}
