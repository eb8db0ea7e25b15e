// The statistics of a peer's stores.

import type { HistogramFigures } from "../base/core/histogram.js";
import { shownStoreName } from "../base/core/store-names.js";
import { HOLDERS_TABLE } from "./core/directory/store-directory.js";
import { type StoreShare, shareOf } from "./store-share.js";
import { hasShare, type StoreTable } from "./store-table.js";

/** The statistics of one store, as returned by {@link Peer.storeStats}. */
export interface StoreStats {
  /** The store's name. */
  readonly name: string;
  /** The sorted addresses of the members that hold the store. */
  readonly holders: readonly string[];
  /** The number of shards in the store. */
  readonly shards: number;
  /** The number of shards that no member serves. Calls to these shards wait. */
  readonly closedShards: number;
  /** The number of shards that are closed or have no up-to-date backup. While it is above 0, a crash may lose keys. */
  readonly shardsWithoutBackup: number;
  /**
   * This member's own statistics for the store, such as its keys, bytes and hits. Undefined if it has not opened the
   * store and keeps no copies for other members.
   */
  readonly own: StoreShare | undefined;
  /** Statistics about this member's calls to the store. Absent if it has not opened the store. */
  readonly calls?: {
    /** The number of failed calls, by reason. */
    readonly failures: Readonly<Record<string, number>>;
    /** A histogram of the calls' durations. */
    readonly durations: HistogramFigures;
  };
}

/** Returns the statistics of every store that has a holder, or in which this member takes part. */
export function storeStatsOf(table: StoreTable): StoreStats[] {
  const { registry } = table.context;
  const own = table.used.filter(hasShare).map(({ name }) => name);
  const names = new Set([...registry.core.keys(HOLDERS_TABLE), ...own]);
  return [...names].sort().map((name) => {
    const member = table.members.get(name);
    const directory = table.viewOf(name);
    const count = table.shardCountOf(directory);
    const states = Array.from({ length: count }, (_, shard) => directory.stateOf(shard));
    return {
      name: shownStoreName(name),
      holders: [...directory.holders.keys()].sort(),
      shards: count,
      closedShards: states.filter((state) => state === "closed").length,
      shardsWithoutBackup: states.filter((state) => state !== "backed").length,
      own: member && hasShare(member) ? shareOf(member) : undefined,
      ...(member && member.role !== "heir" && { calls: member.caller.figures.summary }),
    };
  });
}

/** Returns this member's answer to `STORES_QUESTION`. */
export function sharesOf({ used, context }: StoreTable): object[] {
  return used.map((member) => ({
    name: shownStoreName(member.name),
    ...shareOf(member),
    memoryLimit: context.guard.describeLimit(member.core.shortage),
  }));
}
