// Holds all maps of one peer, and enforces their size limits. The limits apply to local writes. Replicated entries get
// extra headroom, because a peer that refuses an entry diverges from the other peers.

import { GossipError } from "../../base/core/errors.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { type MapDelta, type MapEntry, type MapId, mapIdKey, sizeOf } from "./map-frames.js";
import { HEAD_BYTES, MapTable, TABLE_BYTES } from "./map-table.js";

/**
 * Local writes of new keys are refused when the total size of all maps reaches this multiple of `maxMapBytes`, or of
 * its default if that is larger.
 */
const FULL_MAPS = 8;
/** The listener is told if a replicated write shows that its writer's clock differs from ours by more than this. */
export const MAX_SKEW_MS = 60_000;

/**
 * The callbacks of `MapStore`. They run in the middle of a state change, so they must not call methods of the
 * `MapStore`.
 */
export interface StoreListener {
  onChanged(table: MapTable, key: string): void;
  onCreated(id: MapId): void;
  onStampAhead(id: MapId, aheadMs: number): void;
}

/** The size limit, process id and clock that `MapStore` needs from its peer. */
export interface MapStoreContext {
  readonly maxMapBytes: number;
  /** A random id that is unique to this process. The writer ids of its map writes are derived from it. */
  readonly process: number;
  /** Returns the wall-clock time, in milliseconds since 2024. */
  wallMs(now: number): number;
}

/** Holds one peer's copies of all maps, and enforces their size limits. */
export class MapStore {
  /** The table of entries for each map, keyed by the {@link mapIdKey} of the map's id. */
  readonly tables = new Map<string, MapTable>();
  /**
   * The hard limit on the total size of all maps. Entries replicated from other peers are accepted up to this limit.
   * Local writes are refused at a lower size.
   */
  readonly maxBytes: number;
  byteLength = 0;
  readonly #listener: StoreListener;
  readonly #context: MapStoreContext;
  #tablesMade = 0;
  /** The earliest time at which a key of any map expires. */
  #expiresAtMs = Number.POSITIVE_INFINITY;

  constructor(context: MapStoreContext, listener: StoreListener) {
    this.#listener = listener;
    this.#context = context;
    this.maxBytes = 2 * FULL_MAPS * Math.max(context.maxMapBytes, DEFAULT_LIMITS.maxMapBytes);
  }

  get(id: MapId): MapTable | undefined {
    return this.tables.get(mapIdKey(id));
  }

  /**
   * Sets a key, or deletes it if `value` is undefined. Throws `MAP_FULL` if a value does not fit. Returns undefined
   * when deleting an unknown key from a full map, which has no room for the tombstone.
   */
  write(id: MapId, key: string, value: string | undefined, now: number): MapEntry | undefined {
    const existing = this.get(id);
    const held = existing?.entries.get(key);
    const growth = sizeOf({ key, value }) - (held === undefined ? 0 : sizeOf(held));
    // A local write that overwrites an existing key may take the map up to 1.5 times its size limit. This uses part of
    // the headroom that is reserved for replicated entries.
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

  /**
   * Applies a batch of replicated entries, and returns the map's table. If all maps together would then exceed
   * `maxBytes`, it changes nothing and returns undefined.
   */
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
    const ahead = delta.entries.find(({ ms }) => ms > wallMs + MAX_SKEW_MS);
    if (ahead !== undefined) this.#listener.onStampAhead(delta.id, ahead.ms - wallMs);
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

  /** Returns the tables whose keys expire. */
  expiring(): MapTable[] {
    return [...this.tables.values()].filter(({ id }) => id.lifetimeMs > 0);
  }

  onSlept(forMs: number, beforeMs: number): void {
    for (const table of this.expiring()) table.onSlept(forMs, beforeMs);
    this.#expiresAtMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Drops the version-vector elements that are no longer needed, and removes the maps whose version vector is then
   * empty.
   */
  prune(now: number): void {
    for (const [text, table] of this.tables) {
      if (table.prune(now) && this.tables.delete(text)) this.byteLength -= TABLE_BYTES;
    }
  }

  #create(id: MapId): MapTable {
    // Give each new table its own writer id, because a table that was pruned and is created again restarts its sequence
    // numbers at 1.
    this.#tablesMade += 1;
    const table: MapTable = new MapTable(id, this.#context.process + this.#tablesMade, {
      onGrown: (bytes) => {
        this.byteLength += bytes;
      },
      onChanged: (key) => this.#listener.onChanged(table, key),
    });
    this.tables.set(mapIdKey(id), table);
    this.byteLength += TABLE_BYTES;
    this.#listener.onCreated(id);
    return table;
  }

  #wallMs(now: number): number {
    return Math.max(0, Math.floor(this.#context.wallMs(now)));
  }
}
