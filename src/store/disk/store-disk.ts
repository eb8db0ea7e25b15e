// One store in a data directory: loads its copies from the journal and from the file of the last stop, starts the
// journal, and saves the file at the next stop.

import { thrownText } from "../../base/core/thrown.js";
import { readWhole } from "../../base/disk.js";
import type { KindLogger } from "../../base/logger.js";
import { withTimeout } from "../../base/timeouts.js";
import type { Copy } from "../core/copy/copy.js";
import type { StoreCore } from "../core/store-core.js";
import { Journal } from "./journal.js";
import { JournalReplay } from "./journal-replay.js";
import { JournalSegments } from "./journal-segments.js";
import { LoadedCopies } from "./loaded-copies.js";
import { mergeStoreFile, writeStoreFile } from "./store-file.js";
import type { StoreFileNames, StoreFolder } from "./store-folder.js";

/** A save may take this long, and as long as a slow disk needs for its bytes. */
const LEAST_SAVE_MS = 2_000;
const SAVED_BYTES_PER_MS = 2_000;

/** A store, as its files see it. */
export interface SavedStore {
  readonly name: string;
  readonly subject: string;
  readonly logger: KindLogger;
  readonly core: StoreCore;
  readonly faults: {
    report(code: "STATE_LOST", message: string): void;
    onJournalFailed(fault: string): void;
  };
  readonly shardCount: number;
  /** Calls into the core. */
  run(call: (now: number) => void): void;
}

/** The files of one store. No method rejects. */
export class StoreDisk {
  journal: Journal | undefined;
  /** Only then does a stop save the copies. */
  isLoaded = false;
  readonly #folder: StoreFolder;
  readonly #store: SavedStore;
  readonly #loaded: LoadedCopies;
  #isClosed = false;

  constructor(folder: StoreFolder, store: SavedStore) {
    this.#folder = folder;
    this.#store = store;
    this.#loaded = new LoadedCopies(store.core.usage, store.shardCount);
  }

  /** Gives the core its copies of the last run. */
  async load(hasJournal: boolean): Promise<void> {
    const { name, core } = this.#store;
    let announcedId = 0;
    try {
      const files = await this.#folder.filesOf(name);
      if (hasJournal || files.segments.length > 0) {
        announcedId = await this.#folder.id();
        await this.#loadJournal(files, announcedId, hasJournal);
      }
      if (files.saved !== undefined) await this.#loadSaved(files.saved);
    } catch (error) {
      const message = `its files cannot be read (${thrownText(error)}), so it runs without them. Repair the data directory, and restart this member`;
      this.#store.faults.report("STATE_LOST", message);
      return this.#store.run((now) => core.gate.begin(0, now));
    }
    await this.#handToCore();
    this.isLoaded = !this.#isClosed;
    this.#store.run((now) => core.gate.begin(announcedId, now));
  }

  /** For a store that is opened without a journal after this member has loaded one for the others. */
  endJournal(): void {
    this.journal?.close();
    this.journal = undefined;
  }

  /** Removes the files that a working journal would have replaced. Until the copies are backed up, a crash needs them. */
  removeOutdated(): void {
    this.#folder.queue(async () => {
      const files = await this.#folder.filesOf(this.#store.name).catch(() => undefined);
      await this.#remove([files?.saved ?? [], (!this.journal && files?.segments) || []].flat());
    });
  }

  /** The store must have stopped. The journal stays beside the file, which is also for a rollback to release 0.3.0. */
  close(): void {
    this.#isClosed = true;
    this.journal?.close();
    if (this.isLoaded) this.#folder.queue(() => this.#save());
  }

  async #loadJournal(
    { segments: names }: StoreFileNames,
    id: number,
    goesOn: boolean,
  ): Promise<void> {
    const [folder, store] = [this.#folder, this.#store];
    const { gate, missing, usage } = store.core;
    const replay = new JournalReplay(folder, this.#loaded);
    if (names.length > 0) store.run((now) => gate.announceLoading(id, now));
    await replay.run(names, id);
    if (this.#isClosed) return;
    await this.#reportReplay(replay, names);
    gate.restore(replay.roster.ids);
    missing.onReported(replay.roster.missing, folder.clock.now());
    if (!goesOn || this.#isClosed) return;
    const isSound = replay.fault === undefined;
    const segments = isSound ? replay.segments : [];
    const parts = {
      folder,
      id,
      usage,
      segments: new JournalSegments(folder.disk, folder.stemOf(store.name), names, segments),
      copies: () => [...this.#loaded.all.values(), ...this.#localCopies()],
      roster: () => ({ ids: gate.roster, missing: missing.list(folder.clock.now()) }),
      run: (call: () => void) => store.run(call),
      onFailed: (fault: string) => store.faults.onJournalFailed(fault),
      onSlow: (fault: string) => store.logger.warn({}, `${store.subject}: its journal ${fault}`),
    };
    this.journal = new Journal(parts, isSound && replay.isComplete);
    this.#loaded.logTo(this.journal);
    await this.journal.open();
  }

  async #reportReplay(replay: JournalReplay, names: readonly string[]): Promise<void> {
    if (replay.fault !== undefined) {
      const places = await Promise.all(names.map((name) => this.#folder.keepAside(name)));
      const message = `its journal is not loaded whole (${replay.fault}), and is kept as ${places.join(", ")}. Other members may have its keys`;
      // The other release has loaded the file of the last stop, or has gone on without these keys.
      if (replay.isOutdated) this.#store.logger.warn({}, `${this.#store.subject}: ${message}`);
      else this.#store.faults.report("STATE_LOST", message);
    } else if (names.length > 0 && !replay.isComplete) {
      const message =
        "its journal was stale when this member last ran, because the disk had failed. Other members may have its keys";
      this.#store.faults.report("STATE_LOST", message);
    }
  }

  async #loadSaved(name: string): Promise<void> {
    const { disk, clock } = this.#folder;
    try {
      await mergeStoreFile(await readWhole(disk, name), this.#loaded, clock);
    } catch (error) {
      if (this.#isClosed) return;
      const place = await this.#folder.keepAside(name);
      const message = `its file is not loaded whole (${disk.pathOf(name)} ${thrownText(error)}), and is kept as ${place}. Other members may have its keys`;
      return this.#store.faults.report("STATE_LOST", message);
    }
    const { journal } = this;
    if (journal === undefined) return;
    // Before the next write, or release 0.3.0 would revive deleted keys from it after a crash.
    await new Promise<void>((resolve) => journal.whenSynced(resolve));
    if (journal.fault === undefined && !this.#isClosed) await this.#remove([name]);
  }

  /** Copies that this member has kept for a holder that left are merged in, so that the journal has them too. */
  async #handToCore(): Promise<void> {
    const { copies } = this.#store.core;
    const loaded = this.#loaded;
    loaded.onRead();
    for (const copy of loaded.all.values()) {
      copy.onLoaded();
      await this.#folder.clock.nextTurn?.();
    }
    if (this.#isClosed) return;
    this.#store.run((now) => {
      copies.logTo(this.journal);
      this.journal?.onRosterChanged();
      for (const shard of new Set([...loaded.all.keys(), ...copies.all.keys()])) {
        copies.restore(loaded.of(shard), now);
        loaded.all.delete(shard);
        this.journal?.flush();
      }
    });
  }

  #localCopies(): Copy[] {
    return Array.from(this.#store.core.copies.all.values(), ({ copy }) => copy);
  }

  async #save(): Promise<void> {
    const { disk, clock } = this.#folder;
    const { name, core } = this.#store;
    const file = `${this.#folder.stemOf(name)}.bin`;
    const copies = this.#localCopies();
    if (copies.length === 0) return await this.#remove([file]);
    const timeoutMs = Math.ceil(LEAST_SAVE_MS + core.usage.recordBytes / SAVED_BYTES_PER_MS);
    const write = (signal: AbortSignal): Promise<void> =>
      disk.replace(file, writeStoreFile(name, copies, clock), () => signal.throwIfAborted());
    try {
      await withTimeout(clock, timeoutMs, undefined, write);
    } catch (error) {
      const hasJournal = this.journal !== undefined && this.journal.fault === undefined;
      const loser = hasJournal ? "a rollback to release 0.3.0" : "a stop of all members";
      const message = `${disk.pathOf(file)} cannot be written (${thrownText(error)}), so ${loser} loses keys`;
      this.#store.faults.report("STATE_LOST", message);
    }
  }

  /** A file that stays is merged again at the next start. */
  async #remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#folder.disk.remove(name).catch(() => {});
  }
}
