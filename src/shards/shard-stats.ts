// What a peer can tell about all shards and singletons of its cluster.

import type { GroupView } from "./core/shard-directory.js";
import { type GroupId, publicKindOf } from "./core/shard-entries.js";

/** A member that holds a shard or a singleton. */
export interface ShardHolder {
  /** The shard's number; 0 for a singleton. */
  readonly shard: number;
  /** The holder's address. */
  readonly address: string;
  /** `failed`: `open` failed and is tried again. `moving`: the shard is closing, or waits for its next holder. */
  readonly state: "opening" | "open" | "failed" | "moving";
  /** Why `open` failed. For an open singleton: why its function does not run, or failed within the last seconds. */
  readonly fault?: string;
}

/** A shard or a singleton that opened at another member than before. */
export interface ShardMove {
  /** The shard's number; 0 for a singleton. */
  readonly shard: number;
  /** The address of the previous holder. */
  readonly from: string;
  /** The address of the next holder. */
  readonly to: string;
  /** When this peer saw it, in milliseconds since 1970. */
  readonly at: number;
}

/** One set of shards, or one singleton, as {@link Peer.shardStats} gives it. */
export interface ShardStats {
  /** Which call defined it. */
  readonly kind: "shards" | "singleton";
  /** Its name. */
  readonly name: string;
  /** The number of shards; 1 for a singleton. */
  readonly count: number;
  /** The addresses of the members that can hold it, sorted. */
  readonly candidates: readonly string[];
  /** Sorted by shard. A shard has no entry while nobody holds it, and two during a move or a conflict. */
  readonly holders: readonly ShardHolder[];
  /** The number of moves that this peer has seen. */
  readonly moves: number;
  /** The latest 64 of them, oldest first. */
  readonly recentMoves: readonly ShardMove[];
}

/** The number of shards that work at no member. */
export function stoppedShards({ count, holders }: ShardStats): number {
  const working = holders.filter(({ state, fault }) => state === "open" && fault === undefined);
  return count - new Set(working.map(({ shard }) => shard)).size;
}

/** `wallOffsetMs` converts the peer's monotonic time to the time of day. */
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
