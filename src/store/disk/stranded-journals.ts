// Recovers the journals of worker processes that have not restarted. Workers that share a `dataDir` each use their own
// folder in it. When fewer workers start than were running before, some folders stay unused, but the store still waits
// for the journals in them. So one running worker reads those journals. It neither locks nor changes them, so a worker
// that is merely late can still start with its folder.

import { thrownText } from "../../base/core/thrown.js";
import { numberOf } from "./file-names.js";
import { JournalReplay } from "./journal-replay.js";
import { LoadedCopies } from "./loaded-copies.js";
import { Manifest } from "./manifest.js";
import type { SavedStore } from "./saved-store.js";
import type { StoreFolder } from "./store-folder.js";

/**
 * The interval between checks for journals in other workers' unused folders. It is long enough for workers that start
 * together to have taken their folders.
 */
const CHECK_PERIOD_MS = 2_000;

/**
 * Reads the journals that a store is waiting for, if they are in the folders of worker processes that have not
 * restarted.
 */
export class StrandedJournals {
  readonly #folder: StoreFolder;
  readonly #store: SavedStore;
  /**
   * The ids of the other workers' journals that this worker has already read. The set is cleared when the store is
   * waiting for no more journals.
   */
  readonly #read = new Set<number>();
  #cancel: (() => void) | undefined;

  constructor(folder: StoreFolder, store: SavedStore) {
    this.#folder = folder;
    this.#store = store;
  }

  watch(): void {
    if (this.#store.stage === "stopped" || this.#folder.siblings === undefined) return;
    const { logger, subject } = this.#store;
    const look = async (): Promise<void> => {
      await this.#checkFolders().catch((error) =>
        logger.warn({}, `${subject}: another worker's folder cannot be read: ${thrownText(error)}`),
      );
      this.watch();
    };
    this.#cancel = this.#folder.clock.setTimer(() => void look(), CHECK_PERIOD_MS);
  }

  close(): void {
    this.#cancel?.();
  }

  async #checkFolders(): Promise<void> {
    const { gate } = this.#store.core;
    if (this.#store.awaitedJournals === 0) return this.#read.clear();
    const ownId = await this.#folder.id();
    const found = (await this.#folder.siblings?.()) ?? [];
    const siblings = await Promise.all(
      found.map(async (each) => ({ ...each, id: await each.folder.id() })),
    );
    // Among the workers that run this store, only the worker with the lowest id reads the journals.
    if (siblings.some(({ id }) => id < ownId && gate.isAnnounced(id))) return;
    for (const { folder, id, isInUse } of siblings) {
      if (!isInUse && gate.isAwaited(id) && !this.#read.has(id))
        await this.#loadJournal(folder, id);
    }
  }

  async #loadJournal(folder: StoreFolder, id: number): Promise<void> {
    const store = this.#store;
    const loaded = new LoadedCopies(store.core.usage, store.shardCount);
    const replay = new JournalReplay(folder, loaded);
    const manifest = new Manifest(folder.disk, folder.stemOf(store.name));
    this.#read.add(id);
    await manifest.read();
    const { segments } = await folder.filesOf(store.name);
    await replay.run(segments, id, numberOf(segments.at(-1)) >= manifest.newestNumber);
    for (const copy of loaded.all.values()) {
      if (this.#store.stage === "stopped") return;
      copy.onLoaded();
      store.run((now) => store.core.copies.takeIn(copy, now));
      await folder.clock.nextTurn?.();
    }
    // If the journal was incomplete, do not mark it as recovered. The store then keeps waiting for the journal, times
    // out, and reports a possible loss of data.
    if (!replay.isComplete || this.#store.stage === "stopped") return;
    store.run(() => store.core.gate.standIn(id, replay.roster.ids));
    store.logger.info({}, `${store.subject}: has read the journal in ${folder.disk.pathOf("")}`);
  }
}
