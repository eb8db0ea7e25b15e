// Reads the maps that an earlier boot left. A file that cannot be used is reported and kept aside, never deleted.

import { thrownCode, thrownText, unlessMissing } from "../base/core/thrown.js";
import { type Disk, readWhole } from "../base/disk.js";
import type { KindLogger } from "../base/logger.js";
import type { Environment } from "../transport/host/environment.js";
import type { MapDelta } from "./core/map-frames.js";
import { adoptedChanges } from "./core/stray-changes.js";
import { type MapReading, readJournal, readMaps } from "./map-format.js";

export const FILE_NAME = "maps.bin";
export const JOURNAL_NAME = "maps.journal";
const ASIDE_NAME = /^maps\.(?:bin|journal)\.aside-(\d{1,15})$/;
/** The most that Node reads into one buffer. */
const MAX_FILE_BYTES = 2 ** 31 - 1;

/** What the map files need from their peer. */
export interface MapFileContext {
  readonly disk: Disk;
  readonly cluster: string;
  readonly logger: KindLogger;
  readonly environment: Pick<Environment, "now" | "wallClockMs" | "setTimer" | "uniqueId">;
}

/** A map file that a journal may continue. */
export interface JournalBase {
  readonly checksum: Uint8Array;
  readonly byteLength: number;
}

/** What a directory holds. */
export interface SavedMaps {
  maps: readonly MapDelta[];
  /** Undefined beside a journal, because nothing may follow a torn record. */
  base?: JournalBase;
  hasJournal?: boolean;
  /** The name under which a damaged journal must still be kept. */
  journalAside?: string;
  /** Why the files could neither be read to their end nor set aside. */
  failure?: string;
}

/** One reading of a directory. */
export class MapLoader {
  readonly #context: MapFileContext;
  readonly #report: (fault: string) => void;
  readonly #saved: SavedMaps = { maps: [] };
  /** The numbers of the files that are kept aside, the latest first. */
  #asides: number[] = [];

  constructor(context: MapFileContext, report: (fault: string) => void) {
    this.#context = context;
    this.#report = report;
  }

  /** Never rejects. */
  async load(): Promise<SavedMaps> {
    try {
      const names = await this.#context.disk.list();
      const numbers = names.flatMap((name) => ASIDE_NAME.exec(name)?.[1] ?? []);
      this.#asides = [...new Set(numbers)].map(Number).sort((a, b) => b - a);
      await this.#loadJournal(await this.#loadFile());
    } catch (error) {
      // A missing directory is reported where it is made.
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
    if (reading?.type !== "maps") reading = await this.#takeBack();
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

  /** Makes a copy, because the intact records are needed until the next fold. */
  async #keepJournal(bytes: Uint8Array, fault: string): Promise<void> {
    const { disk } = this.#context;
    const aside = JOURNAL_NAME + this.#newSuffix();
    await disk.replace(aside, [bytes]).catch(() => {
      this.#saved.journalAside = aside;
    });
    this.#report(`${fault}, and kept as ${disk.pathOf(aside)}`);
  }

  /** Takes back the latest file of this cluster that a start under another name has set aside. */
  async #takeBack(): Promise<MapReading | undefined> {
    const { disk, logger } = this.#context;
    for (const suffix of this.#asides.map((number) => `.aside-${number}`)) {
      const reading = await this.#readFile(FILE_NAME + suffix).catch(() => undefined);
      if (reading?.type !== "maps") continue;
      // Its journal must not overwrite one that has lost its map file.
      if ((await disk.list()).includes(JOURNAL_NAME + suffix))
        await disk.rename(JOURNAL_NAME, JOURNAL_NAME + this.#newSuffix()).catch(unlessMissing);
      await this.#move(suffix, "");
      const file = disk.pathOf(FILE_NAME);
      logger.info({ file }, `${file} is restored from ${FILE_NAME}${suffix}`);
      return reading;
    }
    return undefined;
  }

  /** Its number is above all earlier ones, whatever the clock says. */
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
    await disk.rename(JOURNAL_NAME + from, JOURNAL_NAME + to).catch(unlessMissing);
  }

  async #readFile(name: string): Promise<MapReading | undefined> {
    const found = await this.#read(name);
    if (typeof found === "string") return { type: "unfit", fault: found };
    return found && readMaps(found, this.#context.cluster);
  }

  /** The content of a file if it is there, or why it is unfit. */
  async #read(name: string): Promise<Buffer | string | undefined> {
    const { disk } = this.#context;
    try {
      if ((await disk.sizeOf(name)) > MAX_FILE_BYTES) return "is larger than 2 GiB";
      return await readWhole(disk, name);
    } catch (error) {
      return thrownCode(error) === undefined ? thrownText(error) : unlessMissing(error);
    }
  }
}
