// Statistics about all shards and singletons in the cluster, as one peer sees them.

import type { GroupView } from "./core/shard-directory.js";
import { type GroupId, publicKindOf } from "./core/shard-entries.js";

/** A member that holds a shard or a singleton. */
export interface ShardHolder {
  /** The shard's number; 0 for a singleton. */
  readonly shard: number;
  /** The holder's address. */
  readonly address: string;
  /**
   * The state of the shard at this holder. `failed`: `open` failed and is being retried. `moving`: the shard is
   * closing, or is waiting for its next holder.
   */
  readonly state: "opening" | "open" | "failed" | "moving";
  /**
   * The reason why the shard's `open` callback failed. For a singleton that is open, it is the reason why the
   * singleton's function is not running, or why that function failed in the last few seconds.
   */
  readonly fault?: string;
}

/** A move of a shard or singleton: it opened at a different member than before. */
export interface ShardMove {
  /** The shard's number; 0 for a singleton. */
  readonly shard: number;
  /** The address of the previous holder. */
  readonly from: string;
  /** The address of the next holder. */
  readonly to: string;
  /** When this peer saw the move, in milliseconds since 1970. */
  readonly at: number;
}

/** The statistics of one set of shards or one singleton, as returned by {@link Peer.shardStats}. */
export interface ShardStats {
  /** Whether these statistics describe a set of shards (`Peer.shards`) or a singleton (`Peer.singleton`). */
  readonly kind: "shards" | "singleton";
  /** The name of the set of shards, or of the singleton. */
  readonly name: string;
  /** The number of shards; 1 for a singleton. */
  readonly count: number;
  /** The sorted addresses of the members that can hold these shards or run this singleton. */
  readonly candidates: readonly string[];
  /**
   * The current holders, sorted by shard. A shard has no entry while no member holds it, and may have two during a move
   * or a conflict.
   */
  readonly holders: readonly ShardHolder[];
  /** The number of moves that this peer has seen. */
  readonly moves: number;
  /** The latest 64 moves, oldest first. */
  readonly recentMoves: readonly ShardMove[];
}

/** Returns the number of shards that are not working, meaning that no member has them open without an error. */
export function stoppedShards({ count, holders }: ShardStats): number {
  const working = holders.filter(({ state, fault }) => state === "open" && fault === undefined);
  return count - new Set(working.map(({ shard }) => shard)).size;
}

/**
 * Builds the statistics of one set of shards or one singleton. Returns undefined if the library uses those shards
 * internally. `wallOffsetMs` converts the peer's monotonic time to wall-clock time.
 */
export function statsOf(
  group: GroupId,
  view: GroupView,
  count: number,
  wallOffsetMs: number,
): ShardStats | undefined {
  const kind = publicKindOf(group);
  if (kind === undefined) return undefined;
  const holders = [...view.claims].flatMap(([shard, claims]) =>
    [...claims].flatMap(([address, { state, fault }]) =>
      state === "wanted"
        ? []
        : { shard, address, state, ...(fault === undefined ? {} : { fault }) },
    ),
  );
  return {
    kind,
    name: group.slice(group.indexOf("/") + 1),
    count,
    candidates: [...view.candidates.keys()].sort(),
    holders: holders.sort((a, b) => a.shard - b.shard),
    moves: view.moves,
    recentMoves: view.recentMoves.map(({ atMs, ...move }) => ({
      ...move,
      at: Math.round(atMs + wallOffsetMs),
    })),
  };
}
