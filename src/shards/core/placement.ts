// Hooks with which a group that does its own fencing, such as a store, controls the placement of its shards.

import type { ShardDirectory } from "./shard-directory.js";

/** How a group that moves its data itself places its shards. */
export interface Placement {
  /** Members whose application does not respond. Their shards are taken over as if those members had failed. */
  readonly excluded: ReadonlySet<string>;
  /** The shards that are open at this member, but whose data is still being transferred to it. */
  readonly arriving: ReadonlySet<number>;
  /** Returns the member that should hold the shard, or undefined to let rendezvous hashing decide. */
  targetOf(shard: number): string | undefined;
  /** The member to which the holder wants to hand the shard. */
  successorOf(holder: string, shard: number): string | undefined;
  /**
   * Whether rendezvous hashing should skip the member for this shard. It then gets the shard only if all other members
   * decline too.
   */
  declines(address: string, shard: number): boolean;
  /** Whether the member could serve the shard without a transfer. */
  hasData(address: string, shard: number): boolean;
  /** Whether the member is the shard's target only temporarily, until another member has received the data. */
  willHandOver(address: string, shard: number): boolean;
}

/** The part of the directory that the claim protocol reads. */
export type ShardView = Pick<
  ShardDirectory,
  "candidatesOf" | "claimsOf" | "holderOf" | "lastCopyOf" | "hasOpened"
>;

/** Returns a view of the directory that hides the candidacies and claims of excluded members. */
export function viewOf(directory: ShardView, placement: Placement, ownAddress: string): ShardView {
  const shown = <Entry>(entries: ReadonlyMap<string, Entry>): ReadonlyMap<string, Entry> => {
    const { excluded } = placement;
    // If this member is excluded itself, hide nothing, so that it takes no shard from another member.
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
