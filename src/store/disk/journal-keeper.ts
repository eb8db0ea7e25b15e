// Manages the journal of one store in a data directory that the user may copy, restore or clean up. It loads the
// journal, detects files that do not belong together, and rewrites missing files.

import { DIRECTORY_ID_NAME, isOldFile, numberOf, oldSavedName } from "./file-names.js";
import { Journal } from "./journal.js";
import { JournalReplay } from "./journal-replay.js";
import { JournalSegments } from "./journal-segments.js";
import type { LoadedCopies } from "./loaded-copies.js";
import { Manifest } from "./manifest.js";
import type { SavedStore } from "./saved-store.js";
import { localCopiesOf } from "./saved-store.js";
import { SpareSpace } from "./spare-space.js";
import type { StoreFileNames, StoreFolder } from "./store-folder.js";

const CHECK_PERIOD_MS = 5_000;

/** Manages the files of one journal from a member's start until its stop. */
export class JournalKeeper {
  journal: Journal | undefined;
  readonly manifest: Manifest;
  /**
   * Whether this member was the store's last holder, according to its journal: the journal has an up-to-date copy of
   * every shard, and names no other member's journal to wait for.
   */
  wasLastHolder = false;
  readonly #folder: StoreFolder;
  readonly #store: SavedStore;
  readonly #loaded: LoadedCopies;
  #segments: JournalSegments | undefined;
  #cancelCheck: (() => void) | undefined;
  #isClosed = false;

  constructor(folder: StoreFolder, store: SavedStore, loaded: LoadedCopies) {
    this.#folder = folder;
    this.#store = store;
    this.#loaded = loaded;
    this.manifest = new Manifest(folder.disk, folder.stemOf(store.name));
  }

  /**
   * Returns the files to load. If a backup of the data directory has been copied over the directory, files that are
   * newer than that backup are renamed and not loaded.
   */
  async findFiles(): Promise<StoreFileNames> {
    await this.manifest.read();
    const files = await this.#folder.filesOf(this.#store.name);
    const { isStopped, newestNumber } = this.manifest;
    const hasBackup = files.segments.some((name) => isCurrentSegment(name, newestNumber));
    if (!isStopped || !hasBackup) return files;
    const later = files.segments.filter((name) => numberOf(name) > newestNumber || isOldFile(name));
    if (later.length === 0) return files;
    // Set aside the snapshot files too. A snapshot may be newer than the restored backup, and the backup does not need
    // it, because the backup's journal has all keys.
    const places = await this.#keepAside([...files.saved, ...later]);
    this.#report(
      `a backup has been copied over later files, which are kept as ${places}. It opens the backup, but other members may have the later changes`,
    );
    return { saved: [], segments: files.segments.filter((name) => !later.includes(name)) };
  }

  /**
   * Replays the journal, and reopens it for writing if `keepsWriting` is true. Returns the id by which other members know the
   * journal.
   */
  async load(files: StoreFileNames, keepsWriting: boolean): Promise<number> {
    const [folder, store] = [this.#folder, this.#store];
    const { gate, missing } = store.core;
    const names = files.segments;
    const id = await folder.id();
    const replay = new JournalReplay(folder, this.#loaded);
    const hasEnd = numberOf(names.at(-1)) >= this.manifest.newestNumber;
    if (names.length > 0) store.run((now) => gate.announceLoading(id, now));
    await replay.run(names, id, hasEnd);
    if (this.#isClosed) return id;
    await this.#reportForeign(replay, files);
    await this.#reportGaps(replay, names, hasEnd);
    const current = [...this.#loaded.all.values()].filter(
      ({ versions }) => versions.isComplete && !versions.isOld,
    );
    this.wasLastHolder = replay.roster.ids.length === 0 && current.length === store.shardCount;
    gate.restore(replay.roster.ids);
    missing.onReported(replay.roster.missing, folder.clock.now());
    if (keepsWriting && !this.#isClosed) await this.#continue(replay, names, id);
    return replay.roster.ownId || id;
  }

  /** Starts a journal for a store that has run without one. It begins with the copies that are in memory. */
  async begin(): Promise<void> {
    const id = await this.#folder.id();
    const { segments } = await this.#folder.filesOf(this.#store.name);
    // An earlier run's journal has not been removed yet, or the store has stopped meanwhile.
    if (segments.length > 0 || this.#store.stage === "stopped") return;
    this.#isClosed = false;
    const opened = this.#continue(new JournalReplay(this.#folder, this.#loaded), [], id);
    const { journal } = this;
    this.#store.core.copies.logTo(journal);
    for (const copy of localCopiesOf(this.#store)) if (journal) copy.logTo(journal);
    await opened;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelCheck?.();
    this.journal?.close();
  }

  /**
   * Renames a snapshot file that an earlier shutdown saved, to mark the file as outdated. The file is kept until the
   * journal works again.
   */
  async keepSaved(name: string, bytes: number): Promise<void> {
    const oldName = oldSavedName(this.#folder.stemOf(this.#store.name));
    this.#segments?.addOld(oldName, bytes);
    if (name !== oldName) await this.#folder.disk.rename(name, oldName);
  }

  /** Closes the journal. The store continues without one. */
  end(): void {
    this.close();
    this.journal = undefined;
    this.#store.run(() => this.#store.core.gate.setQuick(false));
  }

  /**
   * Records a clean stop in the manifest if the journal has every change. The data directory can then be backed up by
   * copying it. Call this after {@link close}.
   */
  async markStopped(): Promise<void> {
    const segments = this.#segments;
    if (segments === undefined || this.journal?.isWhole !== true || segments.hasOld) return;
    const present = await this.#checkId();
    if (segments.names.every((name) => present.includes(name)))
      await this.manifest.write(numberOf(segments.names.at(-1)), "stopped");
  }

  async #continue(replay: JournalReplay, names: readonly string[], id: number): Promise<void> {
    const [folder, store, manifest] = [this.#folder, this.#store, this.manifest];
    const { gate, missing, usage } = store.core;
    const isSound = replay.fault === undefined;
    const stem = folder.stemOf(store.name);
    const segments = new JournalSegments(folder.disk, stem, names, isSound ? replay.segments : []);
    if (!replay.isComplete) segments.markAsOld();
    const parts = {
      clock: folder.clock,
      id,
      usage,
      segments,
      spare: new SpareSpace(folder.disk, stem),
      prepare: async () => {
        await folder.saveId(id);
        if (manifest.isStopped) await manifest.write(manifest.newestNumber, "running");
      },
      isRetiring: () => store.core.holder !== undefined && !store.core.copies.takesWork,
      areOthersQuick: () => gate.areOthersQuick,
      announce: (isQuick: boolean) => {
        if (isQuick !== gate.isQuick) store.run(() => gate.setQuick(isQuick));
      },
      copies: () => [...this.#loaded.all.values(), ...localCopiesOf(store)],
      roster: () => ({
        ownId: gate.drawnId ?? replay.roster.ownId,
        ids: gate.roster,
        missing: missing.list(folder.clock.now()),
      }),
      run: (call: () => void) => store.run(call),
      onFailed: (fault: string) => store.faults.onJournalFailed(fault),
      warn: (fault: string) => store.logger.warn({}, `${store.subject}: its journal ${fault}`),
    };
    this.#segments = segments;
    this.journal = new Journal(parts, isSound && replay.isComplete);
    this.#loaded.logTo(this.journal);
    await this.journal.open(replay.differs);
    void this.#keepChecking(this.journal, segments);
  }

  async #keepChecking(journal: Journal, segments: JournalSegments): Promise<void> {
    // Ignore errors, because the journal itself reports a failing disk.
    await this.#check(journal, segments).catch(() => {});
    if (this.#isClosed) return;
    const again = (): void => void this.#keepChecking(journal, segments);
    this.#cancelCheck = this.#folder.clock.setTimer(again, CHECK_PERIOD_MS);
  }

  async #check(journal: Journal, segments: JournalSegments): Promise<void> {
    const { manifest } = this;
    const { names } = segments;
    const present = await this.#checkId();
    if (this.#isClosed || names.length === 0) return;
    if (segments.names.some((name) => names.includes(name) && !present.includes(name)))
      return journal.onFileRemoved();
    const number = numberOf(names.at(-1));
    if (number !== manifest.newestNumber || !present.includes(manifest.name))
      await manifest.write(number, "running");
  }

  /** Rewrites the directory's id file if it is missing. Returns the names of the files in the directory. */
  async #checkId(): Promise<string[]> {
    const folder = this.#folder;
    const present = await folder.disk.list();
    if (!present.includes(DIRECTORY_ID_NAME)) folder.onIdRemoved();
    await folder.saveId(await folder.id());
    return present;
  }

  async #reportForeign({ foreign }: JournalReplay, { saved }: StoreFileNames): Promise<void> {
    if (foreign.length === 0) return;
    const { logger, subject } = this.#store;
    const message = `its journal does not have the id in ${DIRECTORY_ID_NAME}: that file was removed or replaced, or release 0.3.0 has used the directory. The journal is not loaded, and is kept as ${await this.#keepAside(foreign)}`;
    const isAfterRollback = saved.length > 0 && this.manifest.newestNumber === 0;
    if (isAfterRollback) logger.warn({}, `${subject}: ${message}`);
    else this.#report(`${message}. Other members may have its keys`);
  }

  async #reportGaps(replay: JournalReplay, all: readonly string[], hasEnd: boolean): Promise<void> {
    const names = all.filter((name) => !replay.foreign.includes(name));
    const report = (fault: string): void =>
      this.#report(
        `its journal ${fault}. Keys may be missing or old, unless other members have them`,
      );
    if (replay.fault !== undefined)
      report(
        `is not loaded whole (${replay.fault}), and is kept as ${await this.#keepAside(names)}`,
      );
    else if (!hasEnd) report("lacks its newest file, which has been removed");
    else if (names.length > 0 && !replay.isComplete)
      report(
        "was stale when this member last ran, because the disk had failed, or has lost a file",
      );
  }

  /** Renames the files so that they are not loaded again, and returns their new paths. */
  async #keepAside(names: readonly string[]): Promise<string> {
    const places = await Promise.all(names.map((name) => this.#folder.keepAside(name)));
    return places.join(", ");
  }

  #report(message: string): void {
    this.#store.faults.report("STATE_LOST", message);
  }
}

function isCurrentSegment(name: string, number: number): boolean {
  return numberOf(name) === number && !isOldFile(name);
}
