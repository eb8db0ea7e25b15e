// What a group with a fence of its own, as a store has, adds to the placement of its shards.

import type { ShardDirectory } from "./shard-directory.js";

/** How a group that moves its data itself places its shards. */
export interface Placement {
  /** Their applications do not answer. Their shards are taken over as if they had failed. */
  readonly excluded: ReadonlySet<string>;
  /** The shards that are open at this member, and whose data is still on its way. */
  readonly arriving: ReadonlySet<number>;
  /** The member that should hold the shard. Undefined leaves that to the hash. */
  targetOf(shard: number): string | undefined;
  /** The member to which the holder wants to hand the shard. */
  successorOf(holder: string, shard: number): string | undefined;
  /** Whether the hash should pass over the member. It gets the shard only if all others decline too. */
  declines(address: string, shard: number): boolean;
  /** Whether the member could serve the shard without a transfer. */
  hasData(address: string, shard: number): boolean;
  /** Whether the member is the shard's target only until another has the data. */
  willHandOver(address: string, shard: number): boolean;
}

/** What the claim protocol reads of the directory. */
export type ShardView = Pick<
  ShardDirectory,
  "candidatesOf" | "claimsOf" | "holderOf" | "lastCopyOf" | "hasOpened"
>;

/** The directory without the entries of the other members that are excluded. */
export function viewOf(directory: ShardView, placement: Placement, ownAddress: string): ShardView {
  const shown = <Entry>(entries: ReadonlyMap<string, Entry>): ReadonlyMap<string, Entry> => {
    const { excluded } = placement;
    // A member that is excluded must take nothing from another.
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
