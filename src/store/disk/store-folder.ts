// The part of a data directory that belongs to stores: their files, and the id of the directory.

import { rethrowUnlessMissing } from "../../base/core/thrown.js";
import type { Disk } from "../../base/system/disk.js";
import { readWhole } from "../../base/system/disk.js";
import type { Clock } from "../../base/time/clock.js";
import { DIRECTORY_ID_NAME, isSegment, oldSavedName, stemOf } from "./file-names.js";

/** The files of one store. */
export interface StoreFileNames {
  /**
   * The snapshot files that were saved when the store stopped. An outdated snapshot, if one was kept, comes first,
   * followed by the snapshot of the last stop.
   */
  readonly saved: readonly string[];
  /** The segments of the store's journal, oldest first. */
  readonly segments: readonly string[];
}

/** The folder of another worker process that uses the same `dataDir`. */
export interface SiblingFolder {
  readonly folder: StoreFolder;
  readonly isInUse: boolean;
}

/** The stores' files in one data directory. */
export class StoreFolder {
  readonly disk: Disk;
  readonly clock: Clock;
  /**
   * Lists the folders of the other worker processes that use the same `dataDir`. Undefined unless this process is such
   * a worker.
   */
  readonly siblings: (() => Promise<SiblingFolder[]>) | undefined;
  readonly #cluster: string;
  readonly #newId: () => number;
  #id: Promise<number> | undefined;
  #idSaved: Promise<void> | undefined;
  /** The tail of the queue of removals and saves, which run one after another. */
  #work: Promise<unknown> = Promise.resolve();

  constructor(
    disk: Disk,
    cluster: string,
    environment: Clock & { uniqueId(): number },
    siblings?: () => Promise<SiblingFolder[]>,
  ) {
    this.siblings = siblings;
    this.disk = disk;
    this.clock = environment;
    this.#cluster = cluster;
    this.#newId = () => environment.uniqueId();
  }

  stemOf(store: string): string {
    return stemOf(this.#cluster, store);
  }

  /** Lists a store's files. Rejects if the directory exists but cannot be read. */
  async filesOf(store: string): Promise<StoreFileNames> {
    const stem = this.stemOf(store);
    const names = (await this.disk.list().catch(rethrowUnlessMissing)) ?? [];
    return {
      saved: [oldSavedName(stem), `${stem}.bin`].filter((name) => names.includes(name)),
      segments: names.filter((name) => name.startsWith(stem) && isSegment(name)).sort(),
    };
  }

  /** Removes all files of a store that is not open, and ignores errors. */
  async removeAllOf(store: string): Promise<void> {
    const names = (await this.disk.list().catch(() => undefined)) ?? [];
    for (const name of names.filter((each) => each.includes(this.stemOf(store))))
      await this.disk.remove(name).catch(() => {});
  }

  /** Returns the directory's id, or a new id if it has none. Rejects if the id file exists but cannot be read. */
  id(): Promise<number> {
    this.#id ??= this.#readId();
    return this.#id;
  }

  /** Writes the id file if necessary. A journal may be written only after this has resolved. */
  saveId(id: number): Promise<void> {
    this.#idSaved ??= this.disk
      .replace(DIRECTORY_ID_NAME, [Buffer.from(`${id}\n`)])
      .catch((error) => {
        this.#idSaved = undefined;
        throw error;
      });
    return this.#idSaved;
  }

  /** Makes the next {@link saveId} write the id file again. */
  onIdRemoved(): void {
    this.#idSaved = undefined;
  }

  /** Renames a file so that it is not loaded again. Returns its new path, or its old path if the rename failed. */
  async keepAside(name: string): Promise<string> {
    const aside = `${name}.aside-${Math.floor(this.clock.wallClockMs())}`;
    const place = await this.disk.rename(name, aside).then(
      () => aside,
      () => name,
    );
    return this.disk.pathOf(place);
  }

  /** Runs a task after all earlier tasks have completed. The task must not reject. */
  queue(task: () => Promise<unknown>): void {
    this.#work = this.#work.then(task);
  }

  /** Resolves when all queued tasks have completed. */
  settled(): Promise<unknown> {
    return this.#work;
  }

  async #readId(): Promise<number> {
    const found = await readWhole(this.disk, DIRECTORY_ID_NAME).catch(rethrowUnlessMissing);
    const id = Number(found?.toString());
    if (!Number.isSafeInteger(id) || id <= 0) return this.#newId();
    this.#idSaved = Promise.resolve();
    return id;
  }
}
