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
  /** The number of the registry confirmation that must complete before this claim is valid. */
  round?: number;
  /**
   * The number of the registry confirmation after which a rival's claim on this shard counts as a real conflict. Until
   * that confirmation completes, the rival's claim may be a stale entry of an earlier holder.
   */
  rivalRound?: number | undefined;
  parcel?: Parcel | undefined;
  reason?: CloseReason;
  /** The holder from which we are fetching the state. It stays set if that holder disappears during the fetch. */
  source?: (ClaimRef & { cancel(): void }) | undefined;
  /**
   * The claim of the previous holder, which handed the shard to us. It is remembered for as long as the registry lists
   * it. That claim is not a conflict even if it still shows as open, because the previous holder never reopens the
   * shard under it.
   */
  giver?: ClaimRef | undefined;
  /**
   * The claim to which we sent the last chunk of the shard's state. Its member may have opened the shard, so no other
   * claim may get the state.
   */
  taker?: ClaimRef;
  retries: number;
  origin?: Origin | undefined;
  fault?: string | undefined;
  /** Why a singleton's function is not running although its shard is open. */
  runFault?: string | undefined;
  /** Whether this copy of the shard has lost a conflict with another member's copy. */
  isLost?: boolean;
  /** Whether requests must wait, because a conflict is not resolved yet. */
  isPaused?: boolean;
  /** Whether the shard was opened by code that a hot reload has since replaced. */
  isOutdated?: boolean;
  /**
   * The claims of other members that held this shard at the same time, and whose state this copy still has to merge.
   * They are keyed by their {@link refText}.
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
   * The deadline for delaying the takeover of the shard while its failed holder may only be paused. A longer delay
   * would make a waiting request time out.
   */
  neededAtMs?: number;
  fetchedAtMs?: number;
}
