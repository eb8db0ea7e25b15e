// The protocol messages and size limits of shared maps. src/maps/map-codec.ts encodes the messages.

import { pageAt } from "../../mesh/core/transfer-window.js";

/** Identifies a map. Two maps with the same name but different lifetimes are separate maps. */
export interface MapId {
  readonly name: string;
  /** 0 if keys never expire. */
  readonly lifetimeMs: number;
}

/** One write to a key. Its stamp (`ms`, `counter`, `writer`) decides which write wins. */
export interface MapEntry {
  readonly key: string;
  /**
   * The value as a string with one character per byte, because a typed array would take 200 bytes more. Undefined for a
   * tombstone.
   */
  readonly value: string | undefined;
  /** The wall-clock part of the stamp, in milliseconds since 2024. */
  readonly ms: number;
  readonly counter: number;
  readonly writer: number;
  /** The sequence number of this write among the writes of its writer, starting at 1. */
  readonly seq: number;
  /**
   * Only in a map whose keys expire: the time of the write on the local monotonic clock. If it is unknown, the age is
   * derived from the stamp.
   */
  writtenAtMs?: number;
}

/**
 * One element of a map's version vector. It states that each of the writer's writes up to `seq` is stored, has been
 * replaced by a stored write, or has expired.
 */
export interface MapHead {
  readonly writer: number;
  readonly seq: number;
  /** How much longer the head is kept even if its writer has no entries left. */
  readonly keptMs: number;
}

/** A set of entries, with the heads that the receiver has reached once it has applied them. */
export interface MapDelta {
  readonly id: MapId;
  readonly heads: readonly MapHead[];
  readonly entries: readonly MapEntry[];
}

/** A message about one map. proto/gossip/v1/gossip.proto explains the types. */
export interface MapFrame extends MapDelta {
  readonly type: "map-heads" | "map-push" | "map-fetch" | "map-page" | "map-next";
  /** Only in a push: the writer's sequence number before these entries. */
  readonly from?: number;
  readonly hasMore?: boolean;
  /**
   * Only for a map whose keys expire: the time on the sender's monotonic clock. If it is absent, the entries carry no
   * ages.
   */
  readonly clockMs?: number;
  /**
   * An instruction to the encoder, which is not sent: omit the ages of entries that were written before this time,
   * because they may be wrong.
   */
  readonly unsureBeforeMs?: number | undefined;
}

/** The target size of a page. A page ends with the entry that takes it to this size, as measured by {@link sizeOf}. */
export const PAGE_BYTES = 256 * 1_024;
/** The maximum number of heads in one frame. */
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

/** Splits a delta into pages. Even an empty delta yields one page. */
export function* pagesOf({ id, heads, entries }: MapDelta): Generator<MapFrame, undefined> {
  for (let page = 0, end = 0, hasMore = true; hasMore; page += 1) {
    const some = pageAt(entries, end, PAGE_BYTES, sizeOf);
    end += some.length;
    hasMore = end < entries.length || (page + 1) * MAX_HEADS < heads.length;
    const someHeads = heads.slice(page * MAX_HEADS, (page + 1) * MAX_HEADS);
    yield { type: "map-page", id, heads: someHeads, entries: some, hasMore };
  }
}
