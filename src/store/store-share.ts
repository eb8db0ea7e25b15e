// The figures of one member's part in a store.

import type { StoreMember } from "./store-member.js";

/** A cache that the guard bounds stays a little below that bound. */
const NEARLY_FULL = 0.9;

/** What one member has of a store, and has done with it. */
export interface StoreShare {
  /** The keys of the shards that it holds. Expired ones count for a few more seconds. */
  readonly keys: number;
  /** The size of its copies, backups and tombstones included. */
  readonly bytes: number;
  /** Its `maxBytes`. */
  readonly maxBytes: number;
  /** From 0 to 1. At 1 it refuses writes or evicts, for its share of `maxBytes` or for its process's memory. */
  readonly fullness?: number;
  /** Whether its process is so near its limit of memory that this store shrinks, or refuses calls or copies. */
  readonly isShortOfMemory?: boolean;
  /** The shards that it holds. */
  readonly heldShards: number;
  /** Its reads that found a value. */
  readonly hits: number;
  /** Its reads that found none. */
  readonly misses: number;
  /** Its reads that its near cache answered. */
  readonly nearCacheHits?: number;
  /** Its writes and deletes. */
  readonly writes?: number;
  /** Whether it makes room by evicting keys, which needs `"evict"` at all holders. */
  readonly isEvicting?: boolean;
  /** The keys that it has evicted. */
  readonly evictions: number;
  /** The writes that it has refused for lack of room. */
  readonly refusedWrites: number;
  /** The shards that opened empty at this member, because all their copies were gone. */
  readonly lostShards: number;
  /** The shards that it has taken over from another member, or from a disk. */
  readonly movedShards?: number;
  /** The size of the copies that it has sent to new holders and backups. */
  readonly movedBytes?: number;
  /** `stale` while its disk fails or is too slow. */
  readonly journal?: "off" | "working" | "stale";
  /** The size of its journal's files. */
  readonly journalBytes?: number;
  /** The number of members with a journal for which closed shards wait. */
  readonly awaitedJournals?: number;
}

export function shareOf({
  core,
  caller,
  rules,
  journal,
  awaitedJournals,
}: StoreMember): StoreShare {
  const { holder, usage, shortage } = core;
  const { fullness, refusesCopies } = shortage.allowance;
  const journalState = journal?.fault === undefined ? "working" : "stale";
  return {
    keys: holder?.keyCount ?? 0,
    bytes: usage.recordBytes + usage.receiptBytes,
    maxBytes: rules.maxBytes,
    fullness: Math.max(fullness, holder?.budget.fullness ?? 0),
    isShortOfMemory: fullness > NEARLY_FULL || refusesCopies || usage.guard.refusesCalls,
    heldShards: holder?.shardCount ?? 0,
    hits: caller.figures.hits,
    misses: caller.figures.misses,
    nearCacheHits: core.cache.hitCount,
    writes: caller.figures.writes,
    isEvicting: shortage.evicts,
    evictions: holder?.eviction.count ?? 0,
    refusedWrites: holder?.budget.refusals ?? 0,
    lostShards: holder?.losses.shards ?? 0,
    movedShards: holder?.takeovers ?? 0,
    movedBytes: core.channels.pageBytes,
    journal: journal === undefined ? "off" : journalState,
    journalBytes: journal?.bytes ?? 0,
    awaitedJournals,
  };
}
