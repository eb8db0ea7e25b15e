// Persists the maps in the data directory. Changes are appended to a journal. The journal is folded (compacted) into
// the map file when it has outgrown both that file and `MIN_FOLDED_BYTES`, when it cannot be appended to, and when the
// peer stops. Errors are logged and counted, and do not stop the peer.

import { rethrowUnlessMissing, thrownText } from "../base/core/thrown.js";
import { saveTimeoutMs } from "../base/system/disk.js";
import { waitInSteps } from "../base/time/timeouts.js";
import type { MapDelta, MapHead } from "./core/map-frames.js";
import type { MapStore } from "./core/map-store.js";
import type { MapTable } from "./core/map-table.js";
import { writeMaps, writeRecord } from "./map-format.js";
import type { JournalBase, MapFileContext } from "./map-loader.js";
import { FILE_NAME, JOURNAL_NAME, MapLoader } from "./map-loader.js";

/**
 * While no map changes, the map file and its journal are checked at this interval to detect whether another program has
 * removed or replaced them.
 */
const CHECK_PERIOD_MS = 5_000;
/** Changes are batched for this long before they are saved. */
const SAVE_DELAY_MS = 1_000;
/** A journal must exceed this size before its size triggers a compaction into the map file. */
const MIN_FOLDED_BYTES = 1_024 * 1_024;
const PROGRESS_CHECK_MS = 250;

/** The map file and its journal in one data directory. This peer must have exclusive use of the directory. */
export class MapFile {
  faults = 0;
  /** The latest error message. It is cleared when a save succeeds. */
  fault: string | undefined;
  readonly #context: MapFileContext;
  #reading: Promise<void> | undefined;
  #loaded: readonly MapDelta[] = [];
  #store: MapStore | undefined;
  /**
   * Whether this peer may write the map files. False after the peer has stopped, or if the map file has content that
   * this peer has neither loaded nor renamed for safekeeping.
   */
  #mayReplace = true;
  /**
   * The map file that the journal extends. If undefined, nothing can be appended, and the next save must rewrite the
   * map file.
   */
  #base: JournalBase | undefined;
  /**
   * Whether the map file is out of date, so that it must be rewritten (compacted) from the maps in memory. Changes that
   * are still waiting in `#changed` are not counted.
   */
  #isBehind = false;
  #journalBytes = 0;
  #journalAside: string | undefined;
  /** The total number of bytes passed to the disk, which `close` uses to detect progress. */
  #writtenBytes = 0;
  readonly #changed = new Set<MapTable>();
  readonly #savedHeads = new WeakMap<MapTable, readonly MapHead[]>();
  #isClosed = false;
  #cancelTimer: (() => void) | undefined;
  #cancelCheck: (() => void) | undefined;
  #writing: Promise<void> | undefined;

  constructor(context: MapFileContext) {
    this.#context = context;
  }

  /** Whether {@link read} has found saved maps that `keep` has not yet loaded into memory. */
  get hasMaps(): boolean {
    return this.#loaded.length > 0;
  }

  /** Reads the maps that were saved before the restart. Never rejects. */
  read(): Promise<void> {
    const loader = new MapLoader(this.#context, (fault) => this.#report(fault));
    this.#reading = loader.load().then((saved) => {
      this.#reading = undefined;
      this.#loaded = saved.maps;
      this.#base = saved.base;
      this.#isBehind = saved.hasJournal === true;
      this.#journalAside = saved.journalAside;
      if (saved.failure !== undefined) this.#disableSaving(`cannot be read (${saved.failure})`);
    });
    return this.#reading;
  }

  /**
   * Passes the saved maps to `load`, which returns whether they all fit within the size limit for maps. From then on,
   * the changes of `store` are saved to disk.
   */
  keep(store: MapStore, load: (maps: readonly MapDelta[]) => boolean): void {
    if (this.#isClosed) return;
    // Defer until the read has finished. This happens in simulations, where a peer's start cannot await the read.
    if (this.#reading !== undefined) return void this.#reading.then(() => this.keep(store, load));
    for (const table of store.tables.values()) this.#changed.add(table);
    if (this.hasMaps && !load(this.#loaded))
      this.#disableSaving("holds more than limits.maxMapBytes allows");
    for (const table of store.tables.values()) {
      if (!this.#changed.has(table)) this.#markSaved(table);
    }
    this.#loaded = [];
    this.#store = store;
    this.#planSave();
  }

  onChange(table: MapTable, key: string): void {
    if (this.#store === undefined || this.#isClosed || !this.#mayReplace) return;
    // An incremental save writes only the entries that are newer than the table's last saved version vector. If the
    // changed entry is not newer, forget that vector, which forces a save of the whole table. This can happen when the
    // table regains a dropped entry while it is being fetched again in full (`unsureBeforeMs` is set).
    const entry = table.unsureBeforeMs === undefined ? undefined : table.entries.get(key);
    const covers = ({ writer, seq }: MapHead): boolean =>
      writer === entry?.writer && seq >= entry.seq;
    if (entry && this.#savedHeads.get(table)?.some(covers)) this.#savedHeads.delete(table);
    this.#changed.add(table);
    this.#planSave();
  }

  /** Saves the changes so far without the usual delay. Never rejects. */
  async save(): Promise<void> {
    await this.#writing;
    if (this.#writing === undefined && this.#changed.size > 0 && !this.#isClosed) this.#beginSave();
    await this.#writing;
  }

  /** Runs a final save, and waits for it as long as it makes progress. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#cancelCheck?.();
    const clock = this.#context.environment;
    if (this.#store === undefined) return;
    const firstBytes = this.#writtenBytes;
    const stalled = new Promise<void>((resolve) => {
      let bytes = firstBytes;
      let idleMs = 0;
      this.#cancelTimer = waitInSteps(clock, PROGRESS_CHECK_MS, () => {
        idleMs = bytes === this.#writtenBytes ? idleMs + PROGRESS_CHECK_MS : 0;
        bytes = this.#writtenBytes;
        if (idleMs < saveTimeoutMs(bytes - firstBytes)) return true;
        resolve(this.#report("may lack the latest changes: the last save made no progress"));
        return false;
      });
    });
    await Promise.race([this.#saveLast(), stalled]);
    this.#cancelTimer?.();
    // Forbid further writes. By the time that a stalled write resumes, another peer may be using the directory.
    this.#mayReplace = false;
  }

  #planSave(): void {
    if (this.#writing !== undefined || this.#isClosed || !this.#mayReplace) return;
    const { environment } = this.#context;
    const isFoldDue = this.#isBehind && this.#base === undefined && this.fault !== undefined;
    if (this.#changed.size > 0 || isFoldDue)
      this.#cancelTimer ??= environment.setTimer(() => this.#beginSave(), SAVE_DELAY_MS);
    else if (this.#base !== undefined || this.#isBehind)
      this.#cancelCheck = environment.setTimer(() => this.#beginSave(), CHECK_PERIOD_MS);
  }

  #beginSave(): void {
    this.#cancelCheck?.();
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const maxJournalBytes = Math.max(MIN_FOLDED_BYTES, this.#base?.byteLength ?? 0);
    this.#writing = this.#save(maxJournalBytes).then(() => {
      this.#writing = undefined;
      this.#planSave();
    });
  }

  async #saveLast(): Promise<void> {
    await this.#writing;
    await this.#save(Number.NEGATIVE_INFINITY);
  }

  /**
   * Appends the changes to the journal, and then compacts the journal into the map file if needed. The journal is
   * written first, because the compaction may run out of disk space, or the process may be killed before it completes.
   */
  async #save(maxJournalBytes: number): Promise<void> {
    await this.#attempt(() => this.#saveChanges());
    const mustFold = this.#base === undefined || this.#journalBytes > maxJournalBytes;
    if (this.#isBehind && mustFold) await this.#attempt(() => this.#fold());
  }

  async #attempt(write: () => Promise<void>): Promise<void> {
    try {
      if (this.#mayReplace) await write();
    } catch (error) {
      this.#isBehind = true;
      this.#report(`cannot be written (${thrownText(error)}): a full stop may lose changes`);
    }
  }

  /**
   * Appends the pending changes to the journal. If that fails or is impossible, `#base` is left undefined, which forces
   * a rewrite of the whole map file.
   */
  async #saveChanges(): Promise<void> {
    const base = this.#base;
    this.#base = undefined;
    this.#isBehind ||= this.#changed.size > 0;
    if (base === undefined) return;
    const isFileIntact = await this.#checkFile(FILE_NAME, base.byteLength);
    const isJournalIntact = await this.#checkFile(JOURNAL_NAME, this.#journalBytes);
    if (!isFileIntact || !isJournalIntact) return;
    const maps = [...this.#changed].flatMap((table) =>
      this.#since(table, this.#savedHeads.get(table) ?? []),
    );
    for (const table of this.#changed) this.#markSaved(table);
    if (maps.length > 0) await this.#append(maps, base);
    this.#base = base;
  }

  /**
   * Checks that a file still has the size `byteLength`. Returns false if another program has removed or changed the
   * file. A changed file is renamed and kept.
   */
  async #checkFile(name: string, byteLength: number): Promise<boolean> {
    const { disk, environment } = this.#context;
    const found = await disk.sizeOf(name).catch(rethrowUnlessMissing);
    if ((found ?? 0) === byteLength) return true;
    this.#isBehind = true;
    this.#throwIfWritesForbidden();
    // Rename the changed file to a name that ends in `-changed`. The loader ignores such names, so it never restores
    // the file at a later start.
    const aside = `${name}.aside-${Math.floor(environment.wallClockMs())}-changed`;
    if (found !== undefined) await disk.rename(name, aside);
    const fate = found === undefined ? "removed" : `changed, and is kept as ${aside}`;
    this.#report(`is written anew: while this peer ran, ${name} was ${fate}`);
    return false;
  }

  async #append(maps: readonly MapDelta[], { checksum }: JournalBase): Promise<void> {
    const { disk, cluster } = this.#context;
    const isFirst = this.#journalBytes === 0;
    const record = writeRecord(maps, cluster, isFirst ? checksum : undefined);
    const chunks = this.#counted(record, ({ length }) => {
      this.#journalBytes += length;
    });
    this.#isBehind = true;
    this.#throwIfWritesForbidden();
    await disk.append(JOURNAL_NAME, chunks);
    if (isFirst) await disk.sync();
    this.fault = undefined;
  }

  async #fold(): Promise<void> {
    const { disk, cluster } = this.#context;
    const tables = [...(this.#store?.tables.values() ?? [])];
    const maps = tables.flatMap((table) => this.#since(table, []));
    // Mark the tables as saved only if there is no usable journal. Otherwise keep the version vectors that were last
    // written to the journal, so that appending can continue from them if this compaction fails.
    if (this.#base === undefined) for (const table of this.#changed) this.#markSaved(table);
    const base = { checksum: new Uint8Array(0) as Uint8Array, byteLength: 0 };
    const chunks = this.#counted(writeMaps(maps, cluster), (chunk) => {
      base.checksum = chunk;
      base.byteLength += chunk.length;
    });
    await disk.replace(FILE_NAME, chunks, () => this.#throwIfWritesForbidden());
    this.#base = undefined;
    // Flush the directory before removing the journal. Otherwise a power failure could restore the old map file without
    // its journal.
    await disk.sync();
    this.#throwIfWritesForbidden();
    await this.#dropJournal();
    this.#base = base;
    this.#isBehind = false;
    this.fault = undefined;
  }

  async #dropJournal(): Promise<void> {
    const { disk } = this.#context;
    if (this.#journalAside === undefined)
      await disk.remove(JOURNAL_NAME).catch(rethrowUnlessMissing);
    else await disk.rename(JOURNAL_NAME, this.#journalAside).catch(rethrowUnlessMissing);
    this.#journalAside = undefined;
    this.#journalBytes = 0;
  }

  #since(table: MapTable, saved: readonly MapHead[]): MapDelta[] {
    const { id, heads, entries } = table.since(saved, this.#context.environment.now());
    if (heads.length === 0) return [];
    return [{ id, heads: heads.map((head) => ({ ...head, keptMs: 0 })), entries }];
  }

  #markSaved(table: MapTable): void {
    this.#savedHeads.set(table, table.heads(this.#context.environment.now()));
    this.#changed.delete(table);
  }

  *#counted(
    chunks: Iterable<Uint8Array>,
    onChunk: (chunk: Uint8Array) => void,
  ): Generator<Uint8Array> {
    for (const chunk of chunks) {
      this.#throwIfWritesForbidden();
      this.#writtenBytes += chunk.length;
      onChunk(chunk);
      yield chunk;
    }
  }

  #throwIfWritesForbidden(): void {
    if (!this.#mayReplace) throw new Error("it took too long, and the peer has stopped");
  }

  #disableSaving(fault: string): void {
    this.#mayReplace = false;
    this.#report(`${fault}. It is left as it is, and maps are not saved until a restart`);
  }

  #report(fault: string): void {
    const file = this.#context.disk.pathOf(FILE_NAME);
    this.faults += 1;
    this.fault = `${file} ${fault}`;
    this.#context.logger.warn({ file }, this.fault, "the map file");
  }
}
