// One replicated map: a last-writer-wins register for each key, and a version vector. The vector has one element for
// each writer, called its head, which holds that writer's latest sequence number.
//
// Invariant: every write up to a writer's head is stored, replaced by a stored entry, or expired, and no entry is
// beyond its writer's head. A delta omits replaced writes, so it must be applied completely or not at all.
//
// A table is "unsure" while it cannot determine which entries have expired. It then fetches the whole map, as if its
// version vector were empty.

import { SortedKeys } from "../../base/core/collections/prefix-index.js";
import { GossipError } from "../../base/core/errors.js";
import {
  type MapDelta,
  type MapEntry,
  type MapHead,
  type MapId,
  mapIdKey,
  sizeOf,
} from "./map-frames.js";

/**
 * A writer stays in the version vector for this long after its last write, even if none of its entries remain. This
 * lets the writer still check which members have received its writes.
 */
const HEAD_KEPT_MS = 300_000;
/**
 * How long the timestamp of an expired entry is remembered, so that the next write to the key gets a higher timestamp.
 * Other members may still hold the entry during this time.
 */
const STAMP_KEPT_MS = 60_000;
/**
 * The fixed overheads that count towards the size limits, in bytes: one for each map, and one for each element of a
 * map's version vector.
 */
export const TABLE_BYTES = 1_024;
export const HEAD_BYTES = 128;

/**
 * What a map tracks about one writer. `seq` is the writer's latest sequence number, and `entryCount` is the number of
 * its entries still in the map. If that count is 0, this state is kept only until `keptUntilMs`.
 */
interface WriterState {
  seq: number;
  entryCount: number;
  keptUntilMs: number;
}

/**
 * Returns a positive number if `a` replaces `b`. The order is total, so all members keep the same entry regardless of
 * arrival order.
 */
function compare(a: MapEntry, b: MapEntry): number {
  return a.ms - b.ms || a.counter - b.counter || a.writer - b.writer || a.seq - b.seq;
}

/** The callbacks through which a table reports changes to its `MapStore`. */
export interface TableListener {
  onGrown(bytes: number): void;
  /** A key was set, deleted or has expired. */
  onChanged(key: string): void;
}

/** The entries of one map. */
export class MapTable {
  readonly id: MapId;
  readonly text: string;
  /** The latest entry of each key, including tombstones. */
  readonly entries = new Map<string, MapEntry>();
  /** The keys that have a value. */
  readonly keys = new SortedKeys();
  /** The writer id under which this peer writes to this table. */
  readonly ownWriter: number;
  byteLength = 0;
  tombstones = 0;
  /** The time at which the next entry of this map is due to expire, or Infinity if no expiry is pending. */
  expiresAtMs = Number.POSITIVE_INFINITY;
  /**
   * If set, this map may lack entries from before this time, or have wrong ages for them, for example because the
   * machine slept. It is cleared when a neighbour has sent the whole map. While it is set, the map is called "unsure".
   */
  unsureBeforeMs: number | undefined;
  /**
   * Entries that expired while their timestamps were still ahead of our clock. They are remembered because the next
   * write to such a key must get a higher timestamp.
   */
  readonly #expired = new Map<string, MapEntry>();
  readonly #writers = new Map<number, WriterState>();
  readonly #listener: TableListener;

  constructor(id: MapId, ownWriter: number, listener: TableListener) {
    this.id = id;
    this.text = mapIdKey(id);
    this.ownWriter = ownWriter;
    this.#listener = listener;
  }

  seqOf(writer: number): number {
    return this.#writers.get(writer)?.seq ?? 0;
  }

  /**
   * Returns the version-vector elements (heads) of the given writers, by default of all. A writer is omitted if it has
   * no entries left and its retention period has passed.
   */
  heads(now: number, writers: Iterable<number> = this.#writers.keys()): MapHead[] {
    const heads: MapHead[] = [];
    for (const writer of writers) {
      const state = this.#writers.get(writer);
      if (state === undefined || !isNeeded(state, now)) continue;
      const keptMs = Math.max(0, Math.floor(state.keptUntilMs - now));
      heads.push({ writer, seq: state.seq, keptMs });
    }
    return heads;
  }

  hasEntriesOf(writer: number): boolean {
    return (this.#writers.get(writer)?.entryCount ?? 0) > 0;
  }

  /**
   * Returns the entries and version-vector elements that another member lacks, given that member's version vector,
   * `theirs`.
   */
  since(theirs: readonly MapHead[], now: number): MapDelta {
    const seqs = new Map(theirs.map(({ writer, seq }) => [writer, seq]));
    const heads = this.heads(now).filter(({ writer, seq }) => seq > (seqs.get(writer) ?? 0));
    const entries: MapEntry[] = [];
    for (const entry of heads.length === 0 ? [] : this.entries.values()) {
      if (entry.seq > (seqs.get(entry.writer) ?? 0)) entries.push(entry);
    }
    return { id: this.id, heads, entries };
  }

  /** Returns the number of bytes by which the table would grow if these entries were applied. */
  growthBy(entries: readonly MapEntry[]): number {
    let bytes = 0;
    for (const entry of entries) {
      const held = this.entries.get(entry.key);
      if (held === undefined) bytes += sizeOf(entry);
      else if (compare(entry, held) > 0) bytes += sizeOf(entry) - sizeOf(held);
    }
    return bytes;
  }

  /**
   * Writes a key locally. The write's timestamp is made higher than that of the entry that it replaces, so the write
   * wins even if the members' clocks differ.
   */
  write(key: string, value: string | undefined, wallMs: number, now: number): MapEntry {
    const held = this.entries.get(key);
    const seen = held ?? this.#expired.get(key);
    const ms = Math.max(wallMs, seen?.ms ?? 0);
    const counter = seen?.ms === ms ? seen.counter + 1 : 0;
    if (!Number.isSafeInteger(counter)) {
      throw new GossipError("INVALID_VALUE", "this key has a forged stamp: use another key");
    }
    const writer = this.ownWriter;
    const seq = this.seqOf(writer) + 1;
    const entry =
      this.id.lifetimeMs === 0
        ? { key, value, ms, counter, writer, seq }
        : { key, value, ms, counter, writer, seq, writtenAtMs: now };
    this.#advance(writer, entry.seq, now + HEAD_KEPT_MS);
    this.#put(entry, held);
    return entry;
  }

  apply({ heads, entries }: MapDelta, wallMs: number, now: number): void {
    for (const { writer, seq, keptMs } of heads) {
      this.#advance(writer, seq, now + Math.min(keptMs, HEAD_KEPT_MS));
    }
    for (const told of entries) {
      const held = this.entries.get(told.key);
      const order = held === undefined ? 1 : compare(told, held);
      if (told.seq > this.seqOf(told.writer) || order < 0) continue;
      const isAged = this.id.lifetimeMs === 0 || told.writtenAtMs !== undefined;
      const entry = isAged ? told : withWriteTime(told, now - Math.max(0, wallMs - told.ms));
      if (order > 0 && this.#expiryOf(entry) > now) this.#put(entry, held);
      else if (order === 0 && held !== undefined && told.writtenAtMs !== undefined) {
        this.#setWrittenAt(held, told.writtenAtMs);
      }
    }
  }

  onSlept(forMs: number, beforeMs: number): void {
    for (const entry of this.entries.values()) {
      const { writtenAtMs = beforeMs } = entry;
      if (writtenAtMs < beforeMs) this.#setWrittenAt(entry, writtenAtMs - forMs);
    }
  }

  expire(wallMs: number, now: number): void {
    if (now < this.expiresAtMs) return;
    this.expiresAtMs = Number.POSITIVE_INFINITY;
    for (const entry of this.entries.values()) {
      const atMs = this.#expiryOf(entry);
      if (atMs > now) this.expiresAtMs = Math.min(this.expiresAtMs, atMs);
      else {
        if (entry.ms >= wallMs) this.#expired.set(entry.key, { ...entry, value: undefined });
        this.entries.delete(entry.key);
        if (entry.value !== undefined) this.keys.delete(entry.key);
        this.#count(entry, -1);
        this.#listener.onChanged(entry.key);
      }
    }
  }

  /**
   * Drops the version-vector elements that are no longer needed, so that the vector does not grow with each restart of
   * a writer. Returns true if the table is empty and can be removed.
   */
  prune(now: number): boolean {
    for (const [key, entry] of this.#expired) {
      if (this.#expiryOf(entry) + STAMP_KEPT_MS < now) this.#expired.delete(key);
    }
    for (const [writer, state] of this.#writers) {
      // Always keep this peer's own element of the version vector. Its sequence numbers must not restart while this
      // table writes under the same writer id.
      if (isNeeded(state, now) || writer === this.ownWriter) continue;
      this.#writers.delete(writer);
      this.#listener.onGrown(-HEAD_BYTES);
    }
    if (this.heads(now).length + this.#expired.size > 0) return false;
    this.#listener.onGrown(-HEAD_BYTES * this.#writers.size);
    return true;
  }

  #advance(writer: number, seq: number, keptUntilMs: number): void {
    const state = this.#writers.get(writer);
    if (state === undefined) {
      this.#writers.set(writer, { seq, entryCount: 0, keptUntilMs });
      this.#listener.onGrown(HEAD_BYTES);
    } else if (seq > state.seq) {
      state.seq = seq;
      state.keptUntilMs = keptUntilMs;
    }
  }

  #put(entry: MapEntry, held: MapEntry | undefined): void {
    if (held !== undefined) this.#count(held, -1);
    if (held?.value === undefined && entry.value !== undefined) this.keys.add(entry.key);
    if (held?.value !== undefined && entry.value === undefined) this.keys.delete(entry.key);
    this.entries.set(entry.key, entry);
    this.#count(entry, 1);
    this.expiresAtMs = Math.min(this.expiresAtMs, this.#expiryOf(entry));
    this.#listener.onChanged(entry.key);
  }

  #setWrittenAt(entry: MapEntry, atMs: number): void {
    entry.writtenAtMs = atMs;
    this.expiresAtMs = Math.min(this.expiresAtMs, this.#expiryOf(entry));
  }

  #count(entry: MapEntry, sign: 1 | -1): void {
    const state = this.#writers.get(entry.writer);
    if (state !== undefined) state.entryCount += sign;
    if (entry.value === undefined) this.tombstones += sign;
    this.byteLength += sign * sizeOf(entry);
    this.#listener.onGrown(sign * sizeOf(entry));
  }

  /**
   * Returns an entry's expiry time. It is rounded up by at most 1 % of the lifetime and at most a second, so that one
   * scan expires many keys.
   */
  #expiryOf({ writtenAtMs = 0 }: MapEntry): number {
    const { lifetimeMs } = this.id;
    if (lifetimeMs === 0) return Number.POSITIVE_INFINITY;
    const stepMs = Math.min(1_000, Math.ceil(lifetimeMs / 100));
    return Math.ceil((writtenAtMs + lifetimeMs) / stepMs) * stepMs;
  }
}

/**
 * Copies an entry with a write time. The fields are listed explicitly, because an object built with spread syntax takes
 * more memory.
 */
function withWriteTime(
  { key, value, ms, counter, writer, seq }: MapEntry,
  writtenAtMs: number,
): MapEntry {
  return { key, value, ms, counter, writer, seq, writtenAtMs };
}

function isNeeded({ entryCount, keptUntilMs }: WriterState, now: number): boolean {
  return entryCount > 0 || keptUntilMs > now;
}
