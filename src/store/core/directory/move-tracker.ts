// Summarises a failover, hand-over or recovery from the changes in the registry. It only reads the registry, so any
// member can run it.

import type { Claim } from "../../../shards/core/shard-entries.js";
import type { Listing, StoreDirectory } from "./store-directory.js";
import { isServed } from "./store-directory.js";

/** A summary of what happened to a store between two stable states, in which every shard had all its copies. */
export interface Move {
  readonly kind: "failover" | "hand-over" | "recovery";
  /** The time from the first observed change until the last copy was in place. */
  readonly durationMs: number;
  /** The number of shards that have a new holder. */
  readonly shards: number;
  /** The members that have failed, or that were replaced as holders because they were blocked. */
  readonly failed: readonly string[];
  /** The members that have read copies from their disks. */
  readonly recovered: readonly string[];
}

interface OpenMove {
  readonly startedAtMs: number;
  changedAtMs: number;
  hasNewCopy: boolean;
  readonly failed: Set<string>;
  readonly recovered: Set<string>;
}

/** Tracks one store's failover, hand-over or recovery in progress, in order to summarise it when it completes. */
export class MoveTracker {
  /**
   * For each shard, its `holderEpoch` before the current failover, hand-over or recovery began. The epoch changes
   * whenever a holder opens the shard, so comparing epochs shows which shards have moved.
   */
  #epochs: Map<number, number>;
  #move: OpenMove | undefined;

  constructor(directory: StoreDirectory, shardCount: number) {
    this.#epochs = epochsIn(directory, shardCount);
  }

  get hasFailure(): boolean {
    return (this.#move?.failed.size ?? 0) > 0;
  }

  /** Called when a member's journal state changes in the registry, for example while the member loads its journal. */
  onJournalsChanged(now: number): void {
    this.#extend(now);
  }

  onFailed(address: string, now: number): void {
    this.#extend(now).failed.add(address);
  }

  onCopyChanged(directory: StoreDirectory, shard: number, address: string, now: number): void {
    const move = this.#extend(now);
    const listing = directory.copiesOf(shard).get(address);
    for (const excluded of directory.excluded) move.failed.add(excluded);
    if (listing === undefined) return;
    if (isFromDisk(listing, directory.claimOf(shard, address))) move.recovered.add(address);
    move.hasNewCopy ||= listing.state === "current";
    if (isServed(listing) && !this.#epochs.has(shard)) this.#epochs.set(shard, listing.holderEpoch);
  }

  /**
   * Returns the summary of the failover, hand-over or recovery that has just completed. Call it when no shards are
   * moving. Returns undefined if the store has only opened, or only changed its backups.
   */
  end(directory: StoreDirectory, shardCount: number): Move | undefined {
    const before = [...this.#epochs];
    this.#epochs = epochsIn(directory, shardCount);
    const shards = before.filter(([shard, epoch]) => this.#epochs.get(shard) !== epoch).length;
    const move = this.#move;
    const kind = move && kindOf(move, shards);
    this.#move = undefined;
    if (move === undefined || kind === undefined) return undefined;
    return {
      kind,
      durationMs: Math.round(move.changedAtMs - move.startedAtMs),
      shards,
      failed: [...move.failed].sort(),
      recovered: [...move.recovered].sort(),
    };
  }

  #extend(now: number): OpenMove {
    this.#move ??= {
      startedAtMs: now,
      changedAtMs: now,
      hasNewCopy: false,
      failed: new Set(),
      recovered: new Set(),
    };
    this.#move.changedAtMs = now;
    return this.#move;
  }
}

function epochsIn(directory: StoreDirectory, shardCount: number): Map<number, number> {
  const epochs = new Map<number, number>();
  for (let shard = 0; shard < shardCount; shard += 1) {
    const listing = directory.copiesOf(shard).get(directory.holderOf(shard) ?? "");
    if (listing !== undefined && isServed(listing)) epochs.set(shard, listing.holderEpoch);
  }
  return epochs;
}

/**
 * Whether a member's copy of a shard was loaded from disk, judging by the member's registry entry. Three things show
 * that: the copy is complete, it records an earlier holder (a nonzero `holderEpoch`) but is not a backup of the current
 * one, and the member has not opened the shard.
 */
function isFromDisk({ state, round, holderEpoch }: Listing, claim: Claim | undefined): boolean {
  const hasOpened = claim?.state === "open" || claim?.state === "moving";
  return state === "whole" && round === undefined && holderEpoch !== 0 && !hasOpened;
}

function kindOf(
  { recovered, failed, hasNewCopy }: OpenMove,
  shards: number,
): Move["kind"] | undefined {
  if (recovered.size > 0) return "recovery";
  // A member's failure counts as a failover only if a shard got a new copy as a result. That may not be needed: if the
  // member was blocked before it failed, other members may already have taken over its shards.
  if (failed.size > 0 && hasNewCopy) return "failover";
  return shards > 0 ? "hand-over" : undefined;
}
