// Hooks that let a feature control which member holds each of its shards. They are for features that are built on
// shards and do their own fencing, such as stores.

import type { ShardDirectory } from "./shard-directory.js";

/**
 * Hooks that decide which member holds each shard. They are supplied by a feature that transfers the shards' data
 * itself, such as a store.
 */
export interface Placement {
  /** Members whose application does not respond. Their shards are taken over as if those members had failed. */
  readonly excluded: ReadonlySet<string>;
  /** The shards that are open at this member, but whose data is still being transferred to it. */
  readonly arriving: ReadonlySet<number>;
  /** Returns the member that should hold the shard, or undefined to let rendezvous hashing decide. */
  targetOf(shard: number): string | undefined;
  /** Returns the member to which `holder` wants to hand the shard over, if it has named one. */
  successorOf(holder: string, shard: number): string | undefined;
  /**
   * Whether rendezvous hashing should skip the member for this shard. A member that declines gets the shard only if all
   * other members decline too.
   */
  declines(address: string, shard: number): boolean;
  /** Whether the member could serve the shard without a transfer. */
  hasData(address: string, shard: number): boolean;
  /**
   * Whether the member is assigned the shard only temporarily, and will hand it over when another member has received
   * the data.
   */
  willHandOver(address: string, shard: number): boolean;
}

/** The methods of `ShardDirectory` that the claim protocol uses to read the members' shard entries. */
export type ShardView = Pick<
  ShardDirectory,
  "candidatesOf" | "claimsOf" | "holderOf" | "lastCopyOf" | "hasOpened"
>;

/**
 * Returns a view of the shard directory whose candidates and claims omit the unresponsive members in
 * `placement.excluded`. Its other look-ups are not filtered.
 */
export function viewOf(directory: ShardView, placement: Placement, ownAddress: string): ShardView {
  const shown = <Entry>(entries: ReadonlyMap<string, Entry>): ReadonlyMap<string, Entry> => {
    const { excluded } = placement;
    // Hide the entries of unresponsive members, unless this member is itself marked as unresponsive. In that case it
    // must see all entries, so that it takes no shard from another member.
    if (excluded.size === 0 || excluded.has(ownAddress)) return entries;
    return new Map([...entries].filter(([address]) => !excluded.has(address)));
  };
  return {
    candidatesOf: (group) => shown(directory.candidatesOf(group)),
    claimsOf: (group, shard) => shown(directory.claimsOf(group, shard)),
    holderOf: (group, shard) => directory.holderOf(group, shard),
    lastCopyOf: (group, shard) => directory.lastCopyOf(group, shard),
    hasOpened: (group) => directory.hasOpened(group),
  };
}
