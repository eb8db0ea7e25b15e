// The messages and bounds of shared maps. src/maps/map-codec.ts encodes them.

import { pageAt } from "../../mesh/core/transfer-window.js";

/** Identifies a map. Maps with one name and different lifetimes are different maps. */
export interface MapId {
  readonly name: string;
  /** 0 if keys never expire. */
  readonly lifetimeMs: number;
}

/** One write. Its stamp is (`ms`, `counter`, `writer`). */
export interface MapEntry {
  readonly key: string;
  /** Bytes, one in each character: a typed array costs 200 bytes more. Undefined for a tombstone. */
  readonly value: string | undefined;
  /** The time of day, in milliseconds since 2024. */
  readonly ms: number;
  readonly counter: number;
  readonly writer: number;
  /** The number of this write among its writer's, from 1. */
  readonly seq: number;
  /** In a map with a lifetime: when it was written, on its holder's monotonic clock. If unknown, the stamp counts. */
  writtenAtMs?: number;
}

/** States that each of a writer's writes up to `seq` is held, has been replaced by one that is held, or has expired. */
export interface MapHead {
  readonly writer: number;
  readonly seq: number;
  /** How much longer the head is kept even without an entry. */
  readonly keptMs: number;
}

/** Entries, and the heads that they bring their receiver to. */
export interface MapDelta {
  readonly id: MapId;
  readonly heads: readonly MapHead[];
  readonly entries: readonly MapEntry[];
}

/** A message about one map. proto/gossip/v1/gossip.proto explains the types. */
export interface MapFrame extends MapDelta {
  readonly type: "map-heads" | "map-push" | "map-fetch" | "map-page" | "map-next";
  /** In a push: the writer's head before these entries. */
  readonly from?: number;
  readonly hasMore?: boolean;
  /** In a map with a lifetime: the sender's monotonic clock. Without it, no entry has an age. */
  readonly clockMs?: number;
  /** Not sent. Entries that were written before this time go without their ages. */
  readonly unsureBeforeMs?: number | undefined;
}

/** A page ends with the entry that reaches this size, by {@link sizeOf}. */
export const PAGE_BYTES = 256 * 1_024;
/** Heads in one frame. */
export const MAX_HEADS = 16_384;

const ENTRY_OVERHEAD_BYTES = 128;

/** The size that an entry counts as. */
export function sizeOf({ key, value }: Pick<MapEntry, "key" | "value">): number {
  return ENTRY_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
}

/** A text that is equal for equal ids. */
export function textOf({ name, lifetimeMs }: MapId): string {
  return `${lifetimeMs}:${name}`;
}

/** Splits a delta into at least one page. */
export function* pagesOf({ id, heads, entries }: MapDelta): Generator<MapFrame, undefined> {
  for (let page = 0, end = 0, hasMore = true; hasMore; page += 1) {
    const some = pageAt(entries, end, PAGE_BYTES, sizeOf);
    end += some.length;
    hasMore = end < entries.length || (page + 1) * MAX_HEADS < heads.length;
    const someHeads = heads.slice(page * MAX_HEADS, (page + 1) * MAX_HEADS);
    yield { type: "map-page", id, heads: someHeads, entries: some, hasMore };
  }
}
