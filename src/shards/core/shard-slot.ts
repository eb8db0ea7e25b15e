// The state that a member keeps for each shard that it wants or holds.

import type { Origin } from "./shard-entries.js";

/**
 * Why a shard closes:
 * - `move`: another member takes it over, or a hot reload reopens it, with the bytes that `close` returns;
 * - `conflict`: another member's copy or `count` has won, or `open` finished after its timeout, so this copy must not
 *   be saved;
 * - `stop`: the peer or the shard set is stopping, and no other member takes the shard over.
 */
export type CloseReason = "move" | "conflict" | "stop";

/** The serialised state of a closed shard. Each close produces a new `id`. */
export interface Parcel {
  readonly id: number;
  readonly state: Uint8Array | undefined;
}

/** Identifies a claim of another member. */
export interface ClaimRef {
  readonly address: string;
  readonly id: number;
}

/** This member's claim to one shard. */
export interface Slot {
  readonly shard: number;
  readonly id: number;
  stage: "wanted" | "fetching" | "opening" | "open" | "failed" | "closing" | "closed";
  /**
   * The sequence number of the confirmation round (a registry sync with all members) that must complete before this
   * claim is valid.
   */
  round?: number;
  /**
   * The sequence number of the confirmation round (a registry sync with all members) that verifies another member's
   * competing claim on this shard. Until that round completes, the competing claim may be a stale entry of an earlier
   * holder, and does not count as a conflict.
   */
  rivalRound?: number | undefined;
  parcel?: Parcel | undefined;
  reason?: CloseReason;
  /** The holder from which we are fetching the state. It stays set if that holder disappears during the fetch. */
  source?: (ClaimRef & { cancel(): void }) | undefined;
  /**
   * The claim of the previous holder, which handed the shard to us. We remember the claim for as long as the registry
   * lists it. It does not count as a conflict even if it still shows as open, because the previous holder never reopens
   * the shard with that claim.
   */
  giver?: ClaimRef | undefined;
  /**
   * The claim of the member to which we sent the last chunk of the shard's state. That member may have opened the
   * shard, so we must not send the state to any other claimant.
   */
  taker?: ClaimRef;
  retries: number;
  origin?: Origin | undefined;
  fault?: string | undefined;
  /** Why a singleton's function is not running although its shard is open. */
  runFault?: string | undefined;
  /**
   * Whether this copy of the shard has lost a conflict with another member's copy, and is to be merged into that copy.
   */
  isLost?: boolean;
  /** Whether requests must wait, because a conflict is not resolved yet. */
  isPaused?: boolean;
  /** Whether the shard was opened by code that a hot reload has since replaced. */
  isOutdated?: boolean;
  /**
   * The claims of other members that held this shard at the same time as this member. This member still has to merge
   * their state into its copy. The map is keyed by each claim's {@link refText}.
   */
  unmerged?: Map<string, ClaimRef>;
  /**
   * The claim of the member that lost a conflict over this shard, and whose state is currently being fetched or merged.
   */
  merging?: (ClaimRef & { cancel(): void }) | undefined;
  merged?: readonly string[];
  /** Whether this member is delaying its takeover of the shard, because the failed holder may only be paused. */
  isInGrace?: boolean;
  /**
   * The latest time at which this member must take over the shard, so that a waiting request does not time out. Until
   * then it may delay the takeover, in case the failed holder is only paused.
   */
  neededAtMs?: number;
  fetchedAtMs?: number;
}
