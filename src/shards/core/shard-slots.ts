// Stores this member's claims in one group of shards, changes their states (wanted, opening, open and so on), and
// publishes them in the registry.

import { backoffMs } from "../../base/core/random.js";
import type { CandidateContext } from "./shard-candidate.js";
import { ShardCandidate } from "./shard-candidate.js";
import type { Claim, ClaimState, Origin } from "./shard-entries.js";
import { CLAIMS_TABLE, claimKey, encodeClaim } from "./shard-entries.js";
import type { ClaimRef, CloseReason, Parcel, Slot } from "./shard-slot.js";

const FIRST_RETRY_MS = 25;

/**
 * The actions that the shard claim protocol asks the surrounding code to perform. Each action reports its result
 * asynchronously, and must not call back into `ShardClaims` before it returns.
 */
export interface ClaimsContext extends CandidateContext {
  /** The timeout of each `open` and `close`. */
  readonly timeoutMs: number;
  /** Opens a shard, and then calls `onOpened` or `onOpenFailed`. */
  open(shard: number, state: Uint8Array | undefined): void;
  /** Closes a shard, and then calls `onClosed`. */
  close(shard: number, reason: CloseReason): void;
  /**
   * Merges `lost`, the state of a copy that lost a conflict over the shard, into the local copy. Then calls `onMerged`.
   */
  merge(shard: number, lost: Uint8Array | undefined): void;
  /**
   * Fetches a shard's state from its holder, and then calls `onFetched` or `onFetchRefused`. The returned function
   * cancels the fetch.
   */
  fetch(shard: number, from: string, claimId: number): () => void;
  /**
   * Returns an `Origin`, which records when and how a shard copy is created with empty state. If two members later hold
   * the same shard, their origins decide which copy is kept.
   */
  origin(now: number, shard: number): Origin;
  /**
   * Returns the end of the grace period in which the failed member at `address` may still return with the state of its
   * shards.
   */
  graceEndMs(address: string, now: number): number;
  onStateLost(shard: number, cause: string, holder?: string): void;
}

/** This member's claims in one group of shards. The local state of each claim is a `Slot`. */
export class ShardSlots {
  readonly all = new Map<number, Slot>();
  /** The shards whose claims must be re-evaluated in the next update. */
  readonly dirty = new Set<number>();
  readonly retryAtMs = new Map<number, number>();
  /**
   * The shards whose next step must wait until the other members have acknowledged this member's registry writes. These
   * shards are re-evaluated when the next round of acknowledgements completes.
   */
  readonly awaitingRound = new Set<number>();
  readonly candidate: ShardCandidate;
  readonly #context: ClaimsContext;
  #lastId = 0;

  constructor(context: ClaimsContext) {
    this.#context = context;
    this.candidate = new ShardCandidate(context);
  }

  of(shard: number): Slot {
    const slot = this.all.get(shard);
    if (slot === undefined) throw new Error(`shard ${shard} is not claimed`);
    return slot;
  }

  claim(shard: number, now: number): void {
    this.#lastId += 1;
    const slot: Slot = { shard, id: this.#lastId, stage: "wanted", retries: 0 };
    this.all.set(shard, slot);
    this.enter(slot, "wanted", now);
  }

  open(slot: Slot, now: number): void {
    // On a retry, leave the published claim as `failed`, so that the error stays visible.
    if (slot.stage === "failed") slot.stage = "opening";
    else this.enter(slot, "opening", now);
    slot.isOutdated = false;
    this.retryAtMs.delete(slot.shard);
    this.#context.open(slot.shard, slot.parcel?.state);
  }

  /**
   * Closes a shard. If the shard had failed to open, the application's `close` is skipped, and the next holder gets the
   * state that this member received.
   */
  close(slot: Slot, reason: CloseReason, now: number): void {
    slot.reason = reason;
    slot.merging?.cancel();
    slot.isPaused = false;
    if (slot.stage === "failed") return this.enter(slot, "closed", now);
    this.enter(slot, "closing", now);
    this.#context.close(slot.shard, reason);
  }

  release({ shard, parcel }: Slot, now: number, lossCause?: string): void {
    const { registry, group, onStateLost } = this.#context;
    if (lossCause !== undefined && parcel?.state !== undefined) onStateLost(shard, lossCause);
    this.all.delete(shard);
    this.retryAtMs.delete(shard);
    registry.delete(CLAIMS_TABLE, claimKey(group, shard), now);
  }

  enter(slot: Slot, stage: Exclude<Slot["stage"], "fetching">, now: number): void {
    const { registry, group } = this.#context;
    const state: ClaimState = stage === "closing" || stage === "closed" ? "moving" : stage;
    slot.stage = stage;
    if (stage !== "failed") slot.fault = undefined;
    this.dirty.add(slot.shard);
    if (state === "moving") slot.runFault = undefined;
    const { id, origin, isLost, merged, fault = slot.runFault } = slot;
    const claim = encodeClaim({ state, id, fault, origin, isLost, merged });
    registry.set(CLAIMS_TABLE, claimKey(group, slot.shard), claim, now);
  }

  retryLater(slot: Slot, maxMs: number, now: number): void {
    slot.retries += 1;
    const delayMs = backoffMs(slot.retries, { baseMs: FIRST_RETRY_MS, maxMs });
    this.retryAtMs.set(slot.shard, now + delayMs);
  }

  newParcel(state: Uint8Array | undefined): Parcel {
    this.#lastId += 1;
    return { id: this.#lastId, state };
  }

  /**
   * Whether the other members have acknowledged this member's registry writes up to the acknowledgement round `round`.
   * Always false while this member is recovering from a stall. If that round is still pending, the shard is
   * re-evaluated when the next round completes.
   */
  isConfirmed({ shard }: Slot, round: number): boolean {
    if (round <= this.candidate.confirmedRound) return !this.candidate.isStalled;
    this.awaitingRound.add(shard);
    return false;
  }

  othersOf(shard: number): readonly (readonly [string, Claim])[] {
    const { directory, group, address } = this.#context;
    return [...directory.claimsOf(group, shard)].filter(([other]) => other !== address);
  }

  claimOf(shard: number, { address, id }: ClaimRef): Claim | undefined {
    const claim = this.#context.directory.claimsOf(this.#context.group, shard).get(address);
    return claim?.id === id ? claim : undefined;
  }
}
