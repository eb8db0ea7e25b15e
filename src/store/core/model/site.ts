// The facts about a member that are used to decide where a store's shard copies are placed.

import type { Room } from "./holder-notice.js";

/** A holder of a store, seen as a possible location for copies. */
export interface Site {
  readonly address: string;
  /** A hash that breaks ties between equally loaded holders. Every member computes the same value for this holder. */
  readonly hash: number;
  readonly zone: string | undefined;
  readonly machine: string;
  /** The holder's share of the copies is proportional to its weight. */
  readonly weight: number;
  /**
   * `starting` means that the holder is new and does not take work yet. `idle` means that it is cordoned or unhealthy.
   */
  readonly status: "starting" | "working" | "idle" | "leaving";
  /** Whether the holder is willing to claim a shard. */
  readonly mayHold: boolean;
  /** Whether this holder has stopped answering the member that plans the placement of shards. */
  readonly isSilent: boolean;
  /**
   * The addresses of the members that are not answering this holder. Empty for the member that plans the placement,
   * because its own observations are in each site's `isSilent`.
   */
  readonly unreachable: readonly string[];
  /** Whether the holder has started within the last three minutes. */
  readonly isNew: boolean;
  readonly isOnProbation: boolean;
  /**
   * True if a deploy may be about to kill this holder together with the other old holders. That is assumed when there
   * are at least as many new holders as old holders.
   */
  readonly isOutgoing: boolean;
  /** Whether the holder is so low on memory that it accepts no further copies. */
  readonly refusesCopies: boolean;
  readonly room: Room;
}

/** A member's machine: the name that it states or detects, or else the host in its address. */
export function machineOf(address: string, stated: string | undefined): string {
  return stated || address.slice(0, address.lastIndexOf(":"));
}
