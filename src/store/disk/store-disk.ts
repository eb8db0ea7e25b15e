// Persists one store in a data directory. It loads the copies from the journal and from the snapshot file saved at the
// last stop, starts the journal, and saves the snapshot again at the next stop.

import { thrownText } from "../../base/core/thrown.js";
import { readWhole, saveTimeoutMs } from "../../base/system/disk.js";
import { withTimeout } from "../../base/time/timeouts.js";
import { Copy } from "../core/copy/copy.js";
import { lacksSpace } from "./disk-faults.js";
import { isOldFile } from "./file-names.js";
import type { Journal } from "./journal.js";
import { JournalKeeper } from "./journal-keeper.js";
import { LoadedCopies } from "./loaded-copies.js";
import type { SavedStore } from "./saved-store.js";
import { localCopiesOf } from "./saved-store.js";
import { mergeStoreFile, writeStoreFile } from "./store-file.js";
import type { StoreFolder } from "./store-folder.js";
import { StrandedJournals } from "./stranded-journals.js";

/** Manages the files of one store. Its async methods never reject. */
export class StoreDisk {
  /** True after the files have been loaded. A stop saves the copies only if this is set. */
  isLoaded = false;
  readonly #folder: StoreFolder;
  readonly #store: SavedStore;
  readonly #loaded: LoadedCopies;
  readonly #keeper: JournalKeeper;
  readonly #stranded: StrandedJournals;
  /** The sizes of the loaded snapshot files, which were saved at earlier stops, by name. */
  readonly #savedBytes = new Map<string, number>();
  #isJournalTemporary = false;

  constructor(folder: StoreFolder, store: SavedStore) {
    this.#folder = folder;
    this.#store = store;
    this.#loaded = new LoadedCopies(store.core.usage, store.shardCount);
    this.#keeper = new JournalKeeper(folder, store, this.#loaded);
    this.#stranded = new StrandedJournals(folder, store);
  }

  get journal(): Journal | undefined {
    return this.#keeper.journal;
  }

  get wasLastHolder(): boolean {
    return this.#keeper.wasLastHolder;
  }

  /** Loads the copies of the previous run, and passes them to the core. */
  async load(hasJournal: boolean): Promise<void> {
    const { core } = this.#store;
    let announcedId = 0;
    core.copies.onLoading(this.#folder.clock.now());
    try {
      const files = await this.#keeper.findFiles();
      if (hasJournal || files.segments.length > 0)
        announcedId = await this.#keeper.load(files, hasJournal);
      for (const name of files.saved) await this.#loadSaved(name);
    } catch (error) {
      const message = `its files cannot be read (${thrownText(error)}), so it runs without them. Repair the data directory, and restart this member`;
      this.#store.faults.report("STATE_LOST", message);
      return this.#store.run((now) => core.gate.begin(0, now));
    }
    this.#handToCore();
    this.isLoaded = this.#store.stage !== "stopped";
    this.#store.run((now) => core.gate.begin(announcedId, now));
    if (announcedId !== 0) this.#stranded.watch();
  }

  /**
   * Stops writing the journal. This is needed if this member first loaded the journal because other members needed its
   * data, and the application later opens the store with journaling turned off.
   */
  endJournal(): void {
    this.#keeper.end();
  }

  /**
   * Keeps a journal until the stop, although the store has none. The snapshot comes only at the end of a shutdown, and
   * the platform may kill the process before that.
   */
  journalUntilStop(): void {
    if (!this.isLoaded || this.journal !== undefined || this.#isJournalTemporary) return;
    this.#isJournalTemporary = true;
    this.#folder.queue(() => this.#keeper.begin().catch(() => {}));
  }

  /**
   * Cleans up the files of earlier runs when the journal is turned off or has failed at the start. If it is turned off,
   * all those files are removed. Otherwise the snapshot files are removed if the journal has recovered, and only marked
   * as outdated if it has not. Call this only after the shard copies have backups, because until then the files are
   * needed to recover from a crash.
   */
  removeOutdated(): void {
    this.#folder.queue(async () => {
      const files = await this.#folder.filesOf(this.#store.name).catch(() => undefined);
      const { saved = [], segments = [] } = files ?? {};
      if (this.#isJournalTemporary) return;
      if (this.journal === undefined)
        return await this.#remove([...saved, this.#keeper.manifest.name, ...segments]);
      if (this.journal.isWhole) return await this.#remove(saved);
      for (const name of saved)
        await this.#keeper.keepSaved(name, this.#savedBytes.get(name) ?? 0).catch(() => {});
    });
  }

  /**
   * Closes the journal, and saves this member's shard copies to a snapshot file. Call it only after the store has
   * stopped. The journal files are kept too.
   */
  close(): void {
    this.#stranded.close();
    this.#keeper.close();
    if (!this.isLoaded) return;
    const { clock } = this.#folder;
    const markStopped = (): Promise<void> => this.#keeper.markStopped();
    this.#folder.queue(() => this.#save());
    if (this.#isJournalTemporary) return;
    // Ignore a failure to write the clean-shutdown marker. The next start then simply assumes that the process crashed.
    this.#folder.queue(() =>
      withTimeout(clock, saveTimeoutMs(0), undefined, markStopped).catch(() => {}),
    );
  }

  async #loadSaved(name: string): Promise<void> {
    const { disk, clock } = this.#folder;
    try {
      const file = await readWhole(disk, name);
      this.#savedBytes.set(name, file.length);
      await mergeStoreFile(file, this.#loaded, clock, isOldFile(name));
    } catch (error) {
      if (this.#store.stage === "stopped") return;
      const place = await this.#folder.keepAside(name);
      const message = `its file is not loaded whole (${disk.pathOf(name)} ${thrownText(error)}), and is kept as ${place}. Other members may have its keys`;
      return this.#store.faults.report("STATE_LOST", message);
    }
    const { journal } = this;
    if (journal === undefined) return;
    // Remove the snapshot file before the store's next write. After a crash, the next start would otherwise report
    // the snapshot as older than the journal.
    await new Promise<void>((resolve) => journal.whenSynced(resolve));
    if (journal.fault !== undefined || this.#store.stage === "stopped") return;
    await this.#remove([name]);
    void disk.sync();
  }

  /**
   * Passes the shard copies loaded from disk to the store's core. A leaving holder may already have sent shard data to
   * this member. That data is merged into the loaded copies, so that it is written to the journal too.
   */
  #handToCore(): void {
    const { copies, usage } = this.#store.core;
    const loaded = this.#loaded;
    for (const copy of loaded.all.values()) copy.onLoaded();
    if (this.#store.stage === "stopped") return;
    this.#store.run((now) => {
      copies.logTo(this.journal);
      this.journal?.onRosterChanged();
      for (const shard of new Set([...loaded.all.keys(), ...copies.all.keys()])) {
        copies.restore(loaded.all.get(shard) ?? new Copy(shard, usage, this.journal), now);
        loaded.all.delete(shard);
        this.journal?.flush();
      }
    });
  }

  async #save(): Promise<void> {
    const { disk, clock } = this.#folder;
    const { name, core } = this.#store;
    const file = `${this.#folder.stemOf(name)}.bin`;
    const copies = localCopiesOf(this.#store).filter(({ versions }) => !versions.isOld);
    if (copies.length === 0) return await this.#remove([file]);
    const timeoutMs = saveTimeoutMs(core.usage.recordBytes);
    const write = (signal: AbortSignal): Promise<void> =>
      disk.replace(file, writeStoreFile(name, copies, clock), () => signal.throwIfAborted());
    try {
      await withTimeout(clock, timeoutMs, undefined, write);
      if (!this.#isJournalTemporary) return;
      const { segments } = await this.#folder.filesOf(name);
      await this.#remove([this.#keeper.manifest.name, ...segments]);
    } catch (error) {
      if (lacksSpace(error) && this.journal?.makeRoom()) return await this.#save();
      if (this.journal !== undefined && this.journal.fault === undefined) return;
      const message = `${disk.pathOf(file)} cannot be written (${thrownText(error)}), so a stop of all members loses keys`;
      this.#store.faults.report("STATE_LOST", message);
    }
  }

  /** Removes files, and ignores errors. A file that remains is merged again at the next start. */
  async #remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#folder.disk.remove(name).catch(() => {});
  }
}
