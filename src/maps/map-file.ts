// Keeps the maps in the data directory. Changes go to a journal, which is folded into the map file when it has
// outgrown that, and at the stop. Errors are logged and counted, and do not stop the peer.

import { thrownText, unlessMissing } from "../base/core/thrown.js";
import { saveTimeoutMs } from "../base/disk.js";
import { waitInSteps } from "../base/stepped-wait.js";
import type { MapDelta, MapHead } from "./core/map-frames.js";
import type { MapStore } from "./core/map-store.js";
import type { MapTable } from "./core/map-table.js";
import { writeMaps, writeRecord } from "./map-format.js";
import type { JournalBase, MapFileContext } from "./map-loader.js";
import { FILE_NAME, JOURNAL_NAME, MapLoader } from "./map-loader.js";

/** Without changes, the files are checked this often. */
const CHECK_PERIOD_MS = 5_000;
/** One write covers all changes of this time. */
const SAVE_DELAY_MS = 1_000;
/** A smaller journal is never folded before the stop. */
const MIN_FOLDED_BYTES = 1_024 * 1_024;
const LOOK_MS = 250;

/** The map file in one data directory, which has to be this peer's. */
export class MapFile {
  faults = 0;
  /** The latest fault, until a save succeeds. */
  fault: string | undefined;
  readonly #context: MapFileContext;
  #reading: Promise<void> | undefined;
  #loaded: readonly MapDelta[] = [];
  #store: MapStore | undefined;
  /** False if the file holds something that this peer could neither load nor set aside. */
  #mayReplace = true;
  /** Undefined if the next save must fold. */
  #base: JournalBase | undefined;
  /** Whether the map file alone lacks something, apart from the changes that wait for a save. */
  #isBehind = false;
  #journalBytes = 0;
  #journalAside: string | undefined;
  /** All that was handed to the disk. */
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

  /** Whether {@link read} has found maps that are not loaded yet. */
  get hasMaps(): boolean {
    return this.#loaded.length > 0;
  }

  /** Reads what an earlier boot left. Never rejects. */
  read(): Promise<void> {
    const loader = new MapLoader(this.#context, (fault) => this.#report(fault));
    this.#reading = loader.load().then((saved) => {
      this.#reading = undefined;
      this.#loaded = saved.maps;
      this.#base = saved.base;
      this.#isBehind = saved.hasJournal === true;
      this.#journalAside = saved.journalAside;
      if (saved.failure !== undefined) this.#leaveAlone(`cannot be read (${saved.failure})`);
    });
    return this.#reading;
  }

  /** Hands the maps to `load`, which says whether all fit, and saves the store from then on. */
  keep(store: MapStore, load: (maps: readonly MapDelta[]) => boolean): void {
    if (this.#isClosed) return;
    // A simulated start cannot wait for the reading.
    if (this.#reading !== undefined) return void this.#reading.then(() => this.keep(store, load));
    for (const table of store.tables.values()) this.#changed.add(table);
    if (this.hasMaps && !load(this.#loaded))
      this.#leaveAlone("holds more than limits.maxMapBytes allows");
    for (const table of store.tables.values()) {
      if (!this.#changed.has(table)) this.#markSaved(table);
    }
    this.#loaded = [];
    this.#store = store;
    this.#planSave();
  }

  onChange(table: MapTable, key: string): void {
    if (this.#store === undefined || this.#isClosed || !this.#mayReplace) return;
    // An unsure table may get an entry back that its saved heads cover already.
    const entry = table.unsureBeforeMs === undefined ? undefined : table.entries.get(key);
    const covers = ({ writer, seq }: MapHead): boolean =>
      writer === entry?.writer && seq >= entry.seq;
    if (entry && this.#savedHeads.get(table)?.some(covers)) this.#savedHeads.delete(table);
    this.#changed.add(table);
    this.#planSave();
  }

  /** Saves a last time, for as long as that makes progress. Never rejects. */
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
      this.#cancelTimer = waitInSteps(clock, LOOK_MS, () => {
        idleMs = bytes === this.#writtenBytes ? idleMs + LOOK_MS : 0;
        bytes = this.#writtenBytes;
        if (idleMs < saveTimeoutMs(bytes - firstBytes)) return true;
        resolve(this.#report("may lack the latest changes: the last save made no progress"));
        return false;
      });
    });
    await Promise.race([this.#saveLast(), stalled]);
    this.#cancelTimer?.();
    // Another peer may use the directory by the time that a stalled write goes on.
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

  /** The journal comes first, because a fold may find no room, or the process may be killed before it ends. */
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

  /** Leaves no base unless the files have all changes. */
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

  /** Returns false if somebody has removed or replaced the file. */
  async #checkFile(name: string, byteLength: number): Promise<boolean> {
    const { disk, environment } = this.#context;
    const found = await disk.sizeOf(name).catch(unlessMissing);
    if ((found ?? 0) === byteLength) return true;
    this.#isBehind = true;
    this.#checkWanted();
    // No start takes a file of this name back.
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
    this.#checkWanted();
    await disk.append(JOURNAL_NAME, chunks);
    if (isFirst) await disk.sync();
    this.fault = undefined;
  }

  async #fold(): Promise<void> {
    const { disk, cluster } = this.#context;
    const tables = [...(this.#store?.tables.values() ?? [])];
    const maps = tables.flatMap((table) => this.#since(table, []));
    // With a base, the journal goes on from its own heads if this fails.
    if (this.#base === undefined) for (const table of this.#changed) this.#markSaved(table);
    const base = { checksum: new Uint8Array(0) as Uint8Array, byteLength: 0 };
    const chunks = this.#counted(writeMaps(maps, cluster), (chunk) => {
      base.checksum = chunk;
      base.byteLength += chunk.length;
    });
    await disk.replace(FILE_NAME, chunks, () => this.#checkWanted());
    this.#base = undefined;
    // Otherwise a power cut could bring the old map file back, without its journal.
    await disk.sync();
    this.#checkWanted();
    await this.#dropJournal();
    this.#base = base;
    this.#isBehind = false;
    this.fault = undefined;
  }

  async #dropJournal(): Promise<void> {
    const { disk } = this.#context;
    if (this.#journalAside === undefined) await disk.remove(JOURNAL_NAME).catch(unlessMissing);
    else await disk.rename(JOURNAL_NAME, this.#journalAside).catch(unlessMissing);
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
    const file = this.#context.disk.pathOf(FILE_NAME);
    this.faults += 1;
    this.fault = `${file} ${fault}`;
    this.#context.logger.warn({ file }, this.fault, "the map file");
  }
}
