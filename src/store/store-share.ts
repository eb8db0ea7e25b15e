// The statistics that one member reports about its part of a store.

import type { StoreMember } from "./store-member.js";

/**
 * A store reports a memory shortage when it uses more than this fraction of its memory allowance. The fraction is below
 * 1 because the memory guard keeps an evicting store slightly below its allowance.
 */
const NEARLY_FULL = 0.9;

/** One member's statistics for a store: the data that the member holds, and counters of its activity. */
export interface StoreShare {
  /** The number of keys in the shards that this member holds. Expired keys are counted for a few more seconds. */
  readonly keys: number;
  /** The size in bytes of this member's copies, including backups and tombstones. */
  readonly bytes: number;
  /** The store's `maxBytes` option at this member. */
  readonly maxBytes: number;
  /**
   * How full the store is at this member, from 0 to 1, measured against the member's part of `maxBytes` or its
   * process's memory. At 1 the member refuses writes or evicts keys.
   */
  readonly fullness?: number;
  /** Whether the process is so close to its memory limit that this store shrinks, or refuses calls or copies. */
  readonly isShortOfMemory?: boolean;
  /** The number of shards that this member holds. */
  readonly heldShards: number;
  /** The number of reads made by this member that found a value. */
  readonly hits: number;
  /** The number of reads made by this member that found no value. */
  readonly misses: number;
  /** The number of reads that this member answered from its near cache. */
  readonly nearCacheHits?: number;
  /** The number of writes and deletes made by this member. */
  readonly writes?: number;
  /** Whether this member evicts keys when the store is full. That requires `whenFull: "evict"` at all holders. */
  readonly isEvicting?: boolean;
  /** What this member does when the store is full: `refuse`, `evict`, or for the Redis keys `evict-expiring`. */
  readonly whenFull?: string;
  /** For the Redis keys, the number of commands that this agent has got. Their primary counts the hits and misses. */
  readonly commands?: number;
  /** The number of keys that this member has evicted. */
  readonly evictions: number;
  /** The number of writes that this member has refused because the store was full. */
  readonly refusedWrites: number;
  /** The number of shards that opened empty at this member because all their copies were lost. */
  readonly lostShards: number;
  /** The number of shards that this member has taken over from another member or from a disk. */
  readonly movedShards?: number;
  /** The size in bytes of the copies that this member has sent to new holders and backups. */
  readonly movedBytes?: number;
  /** The state of this member's journal. It is `stale` while the disk is failing or too slow. */
  readonly journal?: "off" | "working" | "stale";
  /** The size in bytes of this member's journal files. */
  readonly journalBytes?: number;
  /**
   * The number of absent members whose journals the store is waiting for. The shards that are still closed can open
   * when those members return.
   */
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
  const counts = holder?.classCounts;
  return {
    keys: (counts && core.atomicUser?.countKeys(counts)) ?? holder?.keyCount ?? 0,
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
    whenFull: shortage.whenFull,
    evictions: holder?.eviction.count ?? 0,
    refusedWrites: holder?.budget.refusals ?? 0,
    lostShards: holder?.losses.shards ?? 0,
    movedShards: holder?.takeovers ?? 0,
    movedBytes: core.channels.pageBytes,
    journal: journal === undefined ? "off" : journalState,
    journalBytes: journal?.bytes ?? 0,
    awaitedJournals,
    ...core.atomicUser?.shareOf(shortage.whenFull),
  };
}
