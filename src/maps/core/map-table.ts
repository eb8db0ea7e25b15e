// One map: a last-writer-wins register for each key, and a version vector that summarises them.
//
// Invariant: every write up to a writer's head is held, replaced by an entry that is held, or expired, and no
// entry is beyond its writer's head. A delta omits replaced writes, so it must be applied whole or not at all.
// While a table is unsure of what has expired, it fetches as if it had no heads.

import { GossipError } from "../../base/core/errors.js";
import { SortedKeys } from "../../base/core/prefix-index.js";
import {
  type MapDelta,
  type MapEntry,
  type MapHead,
  type MapId,
  sizeOf,
  textOf,
} from "./map-frames.js";

/** A head outlives its writer's last entry by up to this time, so that the writer can still ask who has it. */
const HEAD_KEPT_MS = 300_000;
/** Others may hold an expired entry this much longer. */
const STAMP_KEPT_MS = 60_000;
/** The sizes that a table and a head count as. */
export const TABLE_BYTES = 1_024;
export const HEAD_BYTES = 128;

/** What a table knows of one writer. */
interface WriterState {
  seq: number;
  entryCount: number;
  keptUntilMs: number;
}

/** Above 0 if `a` replaces `b`. A total order, so all members keep the same entry in any order of arrival. */
function compare(a: MapEntry, b: MapEntry): number {
  return a.ms - b.ms || a.counter - b.counter || a.writer - b.writer || a.seq - b.seq;
}

/** What a table reports to its owner. */
export interface TableListener {
  onGrown(bytes: number): void;
  /** A key was set, deleted or has expired. */
  onChanged(key: string): void;
}

/** The entries of one map. */
export class MapTable {
  readonly id: MapId;
  /** The id as text. */
  readonly text: string;
  /** Tombstones included. */
  readonly entries = new Map<string, MapEntry>();
  /** The keys that have a value. */
  readonly keys = new SortedKeys();
  /** The writer of this peer's own writes. */
  readonly ownWriter: number;
  byteLength = 0;
  tombstones = 0;
  /** The time of the next expiry. */
  expiresAtMs = Number.POSITIVE_INFINITY;
  /** Entries from before this time may have wrong ages, or be missing, until a neighbour has sent the whole map. */
  unsureBeforeMs: number | undefined;
  /** Expired entries whose stamps are still ahead of our clock. The next write must be stamped above them. */
  readonly #expired = new Map<string, MapEntry>();
  readonly #writers = new Map<number, WriterState>();
  readonly #listener: TableListener;

  constructor(id: MapId, ownWriter: number, listener: TableListener) {
    this.id = id;
    this.text = textOf(id);
    this.ownWriter = ownWriter;
    this.#listener = listener;
  }

  seqOf(writer: number): number {
    return this.#writers.get(writer)?.seq ?? 0;
  }

  /** The heads that others need: of all writers, or of some. */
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

  /** What a member with these heads lacks. */
  since(theirs: readonly MapHead[], now: number): MapDelta {
    const seqs = new Map(theirs.map(({ writer, seq }) => [writer, seq]));
    const heads = this.heads(now).filter(({ writer, seq }) => seq > (seqs.get(writer) ?? 0));
    const entries: MapEntry[] = [];
    for (const entry of heads.length === 0 ? [] : this.entries.values()) {
      if (entry.seq > (seqs.get(entry.writer) ?? 0)) entries.push(entry);
    }
    return { id: this.id, heads, entries };
  }

  /** The bytes by which entries would grow the table. */
  growthBy(entries: readonly MapEntry[]): number {
    let bytes = 0;
    for (const entry of entries) {
      const held = this.entries.get(entry.key);
      if (held === undefined) bytes += sizeOf(entry);
      else if (compare(entry, held) > 0) bytes += sizeOf(entry) - sizeOf(held);
    }
    return bytes;
  }

  /** Stamps a write above the entry that it replaces, so that it wins whatever the clocks say. */
  write(key: string, value: string | undefined, wallMs: number, now: number): MapEntry {
    const held = this.entries.get(key);
    const seen = held ?? this.#expired.get(key);
    const ms = Math.max(wallMs, seen?.ms ?? 0);
    const counter = seen?.ms === ms ? seen.counter + 1 : 0;
    if (!Number.isSafeInteger(counter)) {
      throw new GossipError(
        "INVALID_VALUE",
        `the key "${key}" has a forged stamp: use another key`,
      );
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
      const entry = isAged ? told : dated(told, now - Math.max(0, wallMs - told.ms));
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

  /** Forgets the heads that nobody needs, so that they do not grow with each restart. Returns true if none is left. */
  prune(now: number): boolean {
    for (const [key, entry] of this.#expired) {
      if (this.#expiryOf(entry) + STAMP_KEPT_MS < now) this.#expired.delete(key);
    }
    for (const [writer, state] of this.#writers) {
      // Our own numbers must not begin again while this table writes under the same id.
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

  /** Rounded up by at most 1 % of the lifetime or a second, so that one scan expires many keys. */
  #expiryOf({ writtenAtMs = 0 }: MapEntry): number {
    const { lifetimeMs } = this.id;
    if (lifetimeMs === 0) return Number.POSITIVE_INFINITY;
    const stepMs = Math.min(1_000, Math.ceil(lifetimeMs / 100));
    return Math.ceil((writtenAtMs + lifetimeMs) / stepMs) * stepMs;
  }
}

/** The fields are written out, because a spread object takes more memory. */
function dated({ key, value, ms, counter, writer, seq }: MapEntry, writtenAtMs: number): MapEntry {
  return { key, value, ms, counter, writer, seq, writtenAtMs };
}

function isNeeded({ entryCount, keptUntilMs }: WriterState, now: number): boolean {
  return entryCount > 0 || keptUntilMs > now;
}
