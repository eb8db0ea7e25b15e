// The protocol messages and size limits of shared maps. src/maps/map-codec.ts encodes the messages.

import { pageAt } from "../../mesh/core/transfer-window.js";

/**
 * Identifies a map by its name and the lifetime of its keys. Two maps with the same name but different lifetimes are
 * separate maps.
 */
export interface MapId {
  readonly name: string;
  /** How long a key lives after its last write, or 0 if keys never expire. */
  readonly lifetimeMs: number;
}

/**
 * One write to a key of a map. Its hybrid timestamp (`ms`, `counter`, `writer`), called its stamp, decides which of two
 * writes wins.
 */
export interface MapEntry {
  readonly key: string;
  /**
   * The value as a string with one character per byte, because a typed array would take 200 bytes more. Undefined for a
   * tombstone.
   */
  readonly value: string | undefined;
  /** The wall-clock part of the write's timestamp, in milliseconds since 2024. */
  readonly ms: number;
  readonly counter: number;
  readonly writer: number;
  /** The sequence number of this write among the writes of its writer, starting at 1. */
  readonly seq: number;
  /**
   * The time of the write on the local monotonic clock. It is set only in a map whose keys expire. If it is absent
   * there, the entry's age is derived from its wall-clock timestamp, `ms`.
   */
  writtenAtMs?: number;
}

/**
 * One element of a map's version vector, called a head. It states that each write by `writer` up to the sequence number
 * `seq` is stored, has been replaced by a stored write, or has expired.
 */
export interface MapHead {
  readonly writer: number;
  readonly seq: number;
  /**
   * The remaining time for which this version-vector element is retained, even if none of its writer's entries remain
   * in the map.
   */
  readonly keptMs: number;
}

/**
 * A batch of a map's entries. After applying all of the entries, the receiver advances its version vector to `heads`.
 */
export interface MapDelta {
  readonly id: MapId;
  readonly heads: readonly MapHead[];
  readonly entries: readonly MapEntry[];
}

/** A message about one map. proto/gossip/v1/gossip.proto explains the types. */
export interface MapFrame extends MapDelta {
  readonly type: "map-heads" | "map-push" | "map-fetch" | "map-page" | "map-next";
  /** Only in a `map-push` frame: the sequence number of the writer's last write before these entries. */
  readonly from?: number;
  readonly hasMore?: boolean;
  /**
   * The time on the sender's monotonic clock. It is set only for a map whose keys expire. If it is absent, the frame
   * does not say how old its entries are.
   */
  readonly clockMs?: number;
  /**
   * Tells the encoder to omit the ages of the entries that were written before this time, because those ages may be
   * wrong. This field itself is not sent.
   */
  readonly unsureBeforeMs?: number | undefined;
}

/**
 * The target size of one frame (a page) of a map transfer. Entries are added to a page until their total size, as
 * measured by {@link sizeOf}, reaches this value.
 */
export const PAGE_BYTES = 256 * 1_024;
/** The maximum number of version-vector elements (heads) in one frame. */
export const MAX_HEADS = 16_384;

const ENTRY_OVERHEAD_BYTES = 128;

/** Returns the size that an entry counts as for the limits: its key and value, plus a fixed overhead. */
export function sizeOf({ key, value }: Pick<MapEntry, "key" | "value">): number {
  return ENTRY_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
}

/** Converts a map id to a string that can be used as a lookup key. */
export function mapIdKey({ name, lifetimeMs }: MapId): string {
  return `${lifetimeMs}:${name}`;
}

/** Splits a batch of map entries into frames of about `PAGE_BYTES` each. Even an empty batch yields one frame. */
export function* pagesOf({ id, heads, entries }: MapDelta): Generator<MapFrame, undefined> {
  for (let page = 0, end = 0, hasMore = true; hasMore; page += 1) {
    const some = pageAt(entries, end, PAGE_BYTES, sizeOf);
    end += some.length;
    hasMore = end < entries.length || (page + 1) * MAX_HEADS < heads.length;
    const someHeads = heads.slice(page * MAX_HEADS, (page + 1) * MAX_HEADS);
    yield { type: "map-page", id, heads: someHeads, entries: some, hasMore };
  }
}
