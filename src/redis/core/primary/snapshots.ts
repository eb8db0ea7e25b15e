// Reads all keys as they were at one moment, in many batches, while other batches go on changing them.
//
// A scan passes over the heads. Each record has the stamp of its last write, which tells whether it is still that of
// the moment. A batch that replaces a head before the scan has reached it hands the old head over, and the pages of
// such a head are kept too, until they have been read. So the memory grows only with what has changed and is unread.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { StoreRecord } from "../../../store/core/model/store-record.js";
import { HEAP_BYTES } from "../data/memory-meter.js";
import { idIn, type Records } from "../data/page-chain.js";
import {
  DATABASE_COUNT,
  databaseIn,
  expiryIn,
  fieldsIn,
  idInKey,
  typeIn,
} from "../data/stored-format.js";
import { mebibytesOf } from "../limits.js";
import { detached } from "../packing.js";
import { fail } from "../replies.js";
import { isCarried, type KeyPart, packPart, partsOf } from "./key-parts.js";
import type { PrimaryHost } from "./primary-host.js";

/** One batch reads about this much. */
const PIECE = { bytes: 512 * 1_024, records: 4_096 };
const SCANNED_RECORDS = 256;
/** A snapshot that is not read for this long is dropped. */
const IDLE_MS = 600_000;
const MAX_SNAPSHOTS = 8;

/** A head of the moment, whose key has yet to be read. */
interface Unread {
  readonly headKey: string;
  readonly head: string;
  /** The ids of the sequences that will be read. */
  readonly ids: readonly string[];
}

class Snapshot implements Records {
  /** The heap that the old records take. */
  keptBytes = 0;
  readAtMs: number;
  readonly #view: AtomicView;
  readonly #stamp: number;
  readonly #atMs: number;
  readonly #prefix: string;
  readonly #unread = new LinkedQueue<Unread>();
  /** For each sequence of an unread key, the records that have been replaced. */
  readonly #oldPages = new Map<string, Map<string, string>>();
  /** Undefined once the scan has ended. */
  #cursor: number | undefined = 0;
  #reading: { readonly unread: Unread; readonly parts: Generator<KeyPart> } | undefined;
  /** The last piece, because the reader repeats a request whose answer was lost. */
  #piece: { readonly number: number; readonly parts: string[] } | undefined;

  /** With a prefix, it has only the keys of database 0 that begin with it. */
  constructor(view: AtomicView, atMs: number, prefix: string) {
    this.#view = view;
    this.#stamp = view.newStamp();
    this.#atMs = atMs;
    this.readAtMs = atMs;
    this.#prefix = prefix;
  }

  read(key: string): string | undefined {
    return this.#oldPages.get(idInKey(key))?.get(key) ?? this.#view.read(key);
  }

  write(): never {
    throw new Error("a snapshot is only read");
  }

  /** A page changes only in a batch that also replaces its head, so the heads come first. */
  onReplaced(records: readonly StoreRecord[]): void {
    const cursor = this.#cursor;
    for (const record of cursor === undefined ? [] : records)
      this.#keepHead(record, cursor as number);
    for (const { key, value, stamp } of records) {
      const pages = databaseIn(key) === undefined ? this.#oldPages.get(idInKey(key)) : undefined;
      if (pages === undefined || value === undefined || stamp > this.#stamp) continue;
      pages.set(key, value);
      this.keptBytes += HEAP_BYTES.record + value.length;
    }
  }

  /** Returns the packed parts of the piece with this number. */
  piece(number: number): string[] {
    if (this.#piece?.number === number) return this.#piece.parts;
    const parts: string[] = [];
    for (let bytes = 0, work = 0; bytes < PIECE.bytes && work < PIECE.records;) {
      const part = this.#nextPart();
      if (part === undefined && this.#cursor === undefined) break;
      if (part === undefined) this.#scan();
      else {
        parts.push(packPart(part));
        bytes += (parts.at(-1) as string).length;
      }
      work += part === undefined ? SCANNED_RECORDS : 0;
    }
    this.#piece = { number, parts };
    return parts;
  }

  get isRead(): boolean {
    return this.#cursor === undefined && this.#reading === undefined && this.#unread.size === 0;
  }

  #scan(): void {
    const view = this.#view;
    const cursor = this.#cursor as number;
    const next = view.scan(cursor, SCANNED_RECORDS, 0, (key) => {
      if (databaseIn(key) !== undefined) this.#keepHead(view.recordOf(key) as StoreRecord, cursor);
    });
    this.#cursor = next === 0 ? undefined : next;
  }

  /** A scan comes back to some keys after the table has shrunk. */
  #keepHead({ key: headKey, value: head, stamp }: StoreRecord, cursor: number): void {
    const database = databaseIn(headKey) ?? Infinity;
    if (head === undefined || stamp > this.#stamp || database >= DATABASE_COUNT) return;
    if (this.#view.hasPassed(cursor, headKey) || (expiryIn(head) ?? Infinity) < this.#atMs) return;
    const [key, , ...references] = fieldsIn(headKey, head);
    if (this.#prefix !== "" && (database > 0 || !key.startsWith(this.#prefix))) return;
    const ids = references
      .filter((_, sequence) => isCarried(typeIn(head), sequence))
      .map(idIn)
      .filter(Boolean);
    for (const id of ids) this.#oldPages.set(id, new Map());
    this.#unread.push({ headKey, head, ids });
    this.keptBytes += HEAP_BYTES.record + head.length;
  }

  #nextPart(): KeyPart | undefined {
    if (this.#reading === undefined) {
      const unread = this.#unread.shift();
      if (unread === undefined) return undefined;
      this.#reading = { unread, parts: partsOf(this, unread.headKey, unread.head) };
    }
    const part: KeyPart = this.#reading.parts.next().value;
    if (part.isLast) this.#release(this.#reading.unread);
    return part;
  }

  #release({ head, ids }: Unread): void {
    this.#reading = undefined;
    this.keptBytes -= HEAP_BYTES.record + head.length;
    for (const id of ids) {
      for (const page of this.#oldPages.get(id)?.values() ?? [])
        this.keptBytes -= HEAP_BYTES.record + page.length;
      this.#oldPages.delete(id);
    }
  }
}

/** The snapshots of one primary. A successor knows none of them, so their readers fail. */
export class Snapshots {
  readonly #primaryId: string;
  readonly #view: AtomicView;
  readonly #host: PrimaryHost;
  /** A snapshot that was dropped leaves the reason. */
  readonly #byId = new Map<string, Snapshot | string>();
  #count = 0;

  constructor(primaryId: string, view: AtomicView, host: PrimaryHost) {
    this.#primaryId = primaryId;
    this.#view = view;
    this.#host = host;
  }

  /** Returns the new snapshot's id. The running batch must not have written. */
  begin(nowMs: number, prefix: string): string {
    const id = `${this.#primaryId} ${++this.#count}`;
    if (this.#byId.size >= MAX_SNAPSHOTS) this.end(this.#idlest());
    this.#byId.set(id, new Snapshot(this.#view, nowMs, detached(prefix)));
    this.#view.onReplaced = (records) => this.#onReplaced(records);
    return id;
  }

  /** Returns whether more follows, and a piece's packed parts. */
  piece(id: string, number: number, nowMs: number): string[] {
    const snapshot = this.#byId.get(id) ?? "the primary has changed";
    if (typeof snapshot === "string")
      fail(`the export is incomplete, because ${snapshot}: export again`);
    snapshot.readAtMs = nowMs;
    const parts = snapshot.piece(number);
    return [snapshot.isRead ? "" : "1", ...parts];
  }

  end(id: string): void {
    this.#byId.delete(id);
    if (this.#byId.size === 0) this.#view.onReplaced = undefined;
  }

  #idlest(): string {
    const timeOf = (each: Snapshot | string): number =>
      typeof each === "string" ? 0 : each.readAtMs;
    return [...this.#byId].reduce((a, b) => (timeOf(b[1]) < timeOf(a[1]) ? b : a))[0];
  }

  #onReplaced(records: readonly StoreRecord[]): void {
    const maxBytes = this.#host.limits.unitBytes / 2;
    const nowMs = this.#host.nowMicros() / 1_000;
    let bytes = 0;
    for (const [id, snapshot] of this.#byId) {
      if (typeof snapshot === "string") continue;
      snapshot.onReplaced(records);
      bytes += snapshot.keptBytes;
      if (nowMs - snapshot.readAtMs > IDLE_MS)
        this.#byId.set(id, "it was not read for ten minutes");
      else if (bytes > maxBytes)
        this.#byId.set(id, `over ${mebibytesOf(maxBytes)} of keys changed before they were read`);
    }
    if (this.#byId.values().every((each) => typeof each === "string"))
      this.#view.onReplaced = undefined;
  }
}
