// The state that a member keeps for each shard that it wants or holds.

import type { Origin } from "./shard-entries.js";

/**
 * Why a shard closes:
 * - `move`: another member takes it over, with the bytes that `close` returns;
 * - `conflict`: another member's copy has won, so this copy must not be saved;
 * - `stop`: this member is stopping, and no other member can take the shard over.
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
  /** The confirmation round that must complete before this claim is valid. */
  round?: number;
  /**
   * The confirmation round that must complete before a rival's claim is treated as real. Until then it may be a stale
   * view of an earlier holder.
   */
  rivalRound?: number | undefined;
  parcel?: Parcel | undefined;
  reason?: CloseReason;
  /** The holder from which we are fetching the state. It stays set if that holder disappears during the fetch. */
  source?: (ClaimRef & { cancel(): void }) | undefined;
  /**
   * The claim that handed the shard to us, for as long as the registry lists it. It is not a rival even if it still
   * shows as open, because it never opens again.
   */
  giver?: ClaimRef | undefined;
  /**
   * The claim to which we sent the last piece of the state. Its member may have opened the shard, so no other claim may
   * get the state.
   */
  taker?: ClaimRef;
  retries: number;
  origin?: Origin | undefined;
  fault?: string | undefined;
  /** Why a singleton's function is not running although its shard is open. */
  runFault?: string | undefined;
  /** Whether this copy has lost a conflict. */
  isLost?: boolean;
  /** Whether requests must wait, because a conflict is not resolved yet. */
  isPaused?: boolean;
  /** Whether the shard was opened by code that a hot reload has since replaced. */
  isOutdated?: boolean;
  /** The rival claims whose state this copy still has to merge, keyed by their {@link refText}. */
  unmerged?: Map<string, ClaimRef>;
  /** The rival's claim whose bytes are being fetched or merged. */
  merging?: (ClaimRef & { cancel(): void }) | undefined;
  merged?: readonly string[];
  /** Whether this claim is waiting out a grace period, because the last holder may only be paused. */
  isInGrace?: boolean;
  /** The time at which the grace period must end, so that a waiting request does not time out. */
  neededAtMs?: number;
  fetchedAtMs?: number;
}
