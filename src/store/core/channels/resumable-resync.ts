// What a backup of an atomic store still lacks. A backup that stalls is dropped within a second, and sending a large copy
// takes minutes. So when that backup is used again, its resync goes on, with the keys that have changed meanwhile.
//
// Invariant: if the backup's copy differs from the holder's in a key, then that key is in `keys`, or the scan has yet
// to reach it, or a page or write with it is unacknowledged. So the copy must begin empty, or in sync.

import type { Copy } from "../copy/copy.js";
import type { RecordSnapshot } from "../memory/record-snapshot.js";
import { FRAME_BYTES, type Summary } from "../model/store-frames.js";
import { type StoreRecord, sizeOf, TOMBSTONE_MS } from "../model/store-record.js";
import type { Clock, Content } from "./transfer.js";

/** Beyond this many keys, which are on the heap, the resync starts again instead. */
const MAX_KEYS = 250_000;

/** The writes at the holder that await a backup. */
export interface PendingWrites {
  readonly term: number;
  pendingKeys(): Iterable<string>;
  isPending(key: string): boolean;
}

/** What it takes to send a page again. */
type Sent = { readonly cursor: number } | { readonly keys: readonly string[] };

export class ResumableResync {
  readonly #copy: Copy;
  readonly #writes: PendingWrites;
  readonly #revision: number;
  readonly #snapshot: RecordSnapshot | undefined;
  readonly #keys: Set<string>;
  readonly #unacknowledged: Sent[] = [];
  /** The backup's adoption and the holder's highest stamp, when the backup was last dropped. */
  #dropped = { round: 0, highestStamp: 0 };

  constructor(copy: Copy, writes: PendingWrites, backupCopy: "empty" | "in-sync") {
    this.#copy = copy;
    this.#writes = writes;
    this.#revision = copy.revision;
    this.#snapshot = backupCopy === "empty" ? copy.records.snapshot(undefined, 0) : undefined;
    this.#keys = this.#snapshot?.keys ?? new Set();
  }

  /** False once the holder's copy has changed other than by commits, or by too many. */
  get isUsable(): boolean {
    return this.#copy.revision === this.#revision && this.#keys.size <= MAX_KEYS;
  }

  get isScanned(): boolean {
    return this.#snapshot?.isPacked !== false;
  }

  /**
   * Whether the backup still has the copy that it had when it was dropped. It has answered the adoption `round` with
   * `theirs`, and has named the adoption before that.
   */
  fits(theirs: Summary, previousRound: number | undefined, round: number): boolean {
    const dropped = this.#dropped;
    const isOwn =
      previousRound !== undefined && previousRound >= dropped.round && previousRound < round;
    const isUnchanged = theirs.highestStamp > 0 && theirs.highestStamp <= dropped.highestStamp;
    return this.isUsable && isOwn && isUnchanged && !theirs.isRecovered;
  }

  /** The pending writes count as missed, because they may be lost or rolled back. */
  onDropped(round: number): void {
    this.#dropped = { round, highestStamp: this.#copy.highestStamp };
    for (const key of this.#writes.pendingKeys()) this.#keys.add(key);
    for (const sent of this.#unacknowledged.splice(0).reverse()) {
      if ("keys" in sent) for (const key of sent.keys) this.#keys.add(key);
      else this.#snapshot?.scanFrom(sent.cursor);
    }
  }

  onMissed(records: readonly StoreRecord[]): void {
    for (const { key } of records) this.#keys.add(key);
  }

  onAck(): void {
    this.#unacknowledged.shift();
  }

  *contents(clock: Clock): Generator<Content> {
    const snapshot = this.#snapshot;
    // The first page must not have packed values.
    this.#unacknowledged.push({ keys: [] });
    yield {};
    while (snapshot?.cursor !== undefined) {
      this.#unacknowledged.push({ cursor: snapshot.cursor });
      yield { packed: snapshot.packNext(FRAME_BYTES) };
    }
    for (const rest = this.#keys.values(); this.#keys.size > 0;) {
      const [keys, records]: [string[], StoreRecord[]] = [[], []];
      for (let bytes = 0; bytes < FRAME_BYTES && this.#keys.size > 0;) {
        const key = rest.next().value as string;
        const record = this.#recordOf(key, clock);
        this.#keys.delete(key);
        keys.push(key);
        if (record === undefined) continue;
        records.push(record);
        bytes += sizeOf(record);
      }
      this.#unacknowledged.push({ keys });
      yield { records };
    }
  }

  /** A key with a pending write needs no record, because the backup has been sent that write. */
  #recordOf(key: string, clock: Clock): StoreRecord | undefined {
    const { records, shard, highestStamp } = this.#copy;
    if (this.#writes.isPending(key)) return undefined;
    const record = records.get(key);
    if (record !== undefined) return record;
    return {
      kind: "deleted",
      shard,
      key,
      stamp: highestStamp,
      touched: 0,
      used: 0,
      term: this.#writes.term,
      guessedSince: 0,
      value: undefined,
      expiresAtMs: clock.ms + TOMBSTONE_MS,
    };
  }
}

/** The resyncs of the dropped backups of one shard, by address. */
export class SuspendedResyncs extends Map<string, ResumableResync> {
  /** Whether some member lacks only the latest writes. */
  get hasNearlyWhole(): boolean {
    return this.values().some(({ isScanned, isUsable }) => isScanned && isUsable);
  }

  onCommit(records: readonly StoreRecord[]): void {
    for (const [address, resync] of this) {
      resync.onMissed(records);
      if (!resync.isUsable) this.delete(address);
    }
  }
}
