// All maps of one peer, and their limits. Writers enforce the limits. Receivers have headroom beyond them,
// because a receiver that refuses an entry differs from the others.

import { GossipError } from "../../base/core/errors.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { type MapDelta, type MapEntry, type MapId, sizeOf, textOf } from "./map-frames.js";
import { HEAD_BYTES, MapTable, TABLE_BYTES } from "./map-table.js";

/** A writer fills all maps together up to this many times the limit of one. */
const FULL_MAPS = 8;
/** A stamp further ahead than this is reported. */
const MAX_AHEAD_MS = 60_000;

/** What the store reports. It calls these in the middle of a step, so they must not call back. */
export interface StoreListener {
  onChanged(table: MapTable, key: string): void;
  onCreated(id: MapId): void;
  onStampAhead(id: MapId, key: string, aheadMs: number): void;
}

/** What the store needs from its peer. */
export interface MapStoreContext {
  readonly maxMapBytes: number;
  /** A random number that no other process has. */
  readonly process: number;
  /** The time of day, in milliseconds since 2024. */
  wallMs(now: number): number;
}

/** The tables of one peer. */
export class MapStore {
  /** By {@link textOf} their id. */
  readonly tables = new Map<string, MapTable>();
  /** The most that a receiver holds of all maps together. */
  readonly maxBytes: number;
  byteLength = 0;
  readonly #listener: StoreListener;
  readonly #context: MapStoreContext;
  #tablesMade = 0;
  /** The time of the next expiry in any table. */
  #expiresAtMs = Number.POSITIVE_INFINITY;

  constructor(context: MapStoreContext, listener: StoreListener) {
    this.#listener = listener;
    this.#context = context;
    this.maxBytes = 2 * FULL_MAPS * Math.max(context.maxMapBytes, DEFAULT_LIMITS.maxMapBytes);
  }

  get(id: MapId): MapTable | undefined {
    return this.tables.get(textOf(id));
  }

  /** Returns undefined for the delete of an unknown key from a full map. Throws `MAP_FULL`. */
  write(id: MapId, key: string, value: string | undefined, now: number): MapEntry | undefined {
    const existing = this.get(id);
    const held = existing?.entries.get(key);
    const growth = sizeOf({ key, value }) - (held === undefined ? 0 : sizeOf(held));
    // Overwrites may use part of the receivers' headroom.
    const share = held?.value === undefined ? 1 : 1.5;
    const { maxMapBytes } = this.#context;
    const isMapFull = (existing?.byteLength ?? 0) + growth > share * maxMapBytes;
    if (growth > 0 && (isMapFull || this.byteLength + growth > (share * this.maxBytes) / 2)) {
      if (value === undefined) return undefined;
      const message = isMapFull
        ? `the map "${id.name}" is full at ${maxMapBytes} bytes, deleted keys included: raise limits.maxMapBytes of all peers, or use a new name`
        : `all maps together are full at ${this.maxBytes / 2} bytes: raise limits.maxMapBytes of all peers`;
      throw new GossipError("MAP_FULL", message);
    }
    const table = existing ?? this.#create(id);
    const entry = table.write(key, value, this.#wallMs(now), now);
    this.#expiresAtMs = Math.min(this.#expiresAtMs, table.expiresAtMs);
    return entry;
  }

  /** Returns undefined, and changes nothing, if the delta does not fit. */
  apply(delta: MapDelta, now: number): MapTable | undefined {
    const table = this.get(delta.id);
    const newWriters = delta.heads.filter(({ writer }) => !table?.seqOf(writer));
    const entryBytes =
      table?.growthBy(delta.entries) ??
      delta.entries.reduce((sum, entry) => sum + sizeOf(entry), TABLE_BYTES);
    const growth = entryBytes + HEAD_BYTES * newWriters.length;
    if (growth > 0 && this.byteLength + growth > this.maxBytes) return undefined;
    const target = table ?? this.#create(delta.id);
    const wallMs = this.#wallMs(now);
    target.apply(delta, wallMs, now);
    this.#expiresAtMs = Math.min(this.#expiresAtMs, target.expiresAtMs);
    const ahead = delta.entries.find(({ ms }) => ms > wallMs + MAX_AHEAD_MS);
    if (ahead !== undefined) this.#listener.onStampAhead(delta.id, ahead.key, ahead.ms - wallMs);
    return target;
  }

  /** Drops the entries that have expired, and returns the time of the next expiry. */
  expire(now: number): number {
    if (now >= this.#expiresAtMs) {
      this.#expiresAtMs = Number.POSITIVE_INFINITY;
      for (const table of this.tables.values()) {
        table.expire(this.#wallMs(now), now);
        this.#expiresAtMs = Math.min(this.#expiresAtMs, table.expiresAtMs);
      }
    }
    return this.#expiresAtMs;
  }

  /** The tables with a lifetime. */
  expiring(): MapTable[] {
    return [...this.tables.values()].filter(({ id }) => id.lifetimeMs > 0);
  }

  onSlept(forMs: number, beforeMs: number): void {
    for (const table of this.expiring()) table.onSlept(forMs, beforeMs);
    this.#expiresAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Forgets the heads and tables that nobody needs. */
  prune(now: number): void {
    for (const [text, table] of this.tables) {
      if (table.prune(now) && this.tables.delete(text)) this.byteLength -= TABLE_BYTES;
    }
  }

  #create(id: MapId): MapTable {
    // A table that was forgotten and is made again numbers its writes from 1, so it needs a new writer.
    this.#tablesMade += 1;
    const table: MapTable = new MapTable(id, this.#context.process + this.#tablesMade, {
      onGrown: (bytes) => {
        this.byteLength += bytes;
      },
      onChanged: (key) => this.#listener.onChanged(table, key),
    });
    this.tables.set(textOf(id), table);
    this.byteLength += TABLE_BYTES;
    this.#listener.onCreated(id);
    return table;
  }

  #wallMs(now: number): number {
    return Math.max(0, Math.floor(this.#context.wallMs(now)));
  }
}
