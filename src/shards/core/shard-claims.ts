// The claim protocol of one member for one group of shards.
//
// Invariant: a member opens a shard only after every candidate has confirmed its claim, and then only if
// (a) it sees no other claim, or (b) the holder has closed the shard and handed it to this claim. Of two confirmed
// claims at least one sees the other, and a holder keeps its claim until its successor holds the shard.
//
// The next holder claims first and then fetches the state, so a shard stays open while the claim is confirmed.

import { type CandidateContext, ShardCandidate, type Standing } from "./shard-candidate.js";
import {
  CANDIDATES_TABLE,
  CLAIMS_TABLE,
  type Claim,
  type ClaimState,
  claimKey,
  encodeClaim,
  isHeld,
} from "./shard-entries.js";
import type { ClaimRef, CloseReason, Parcel, Slot } from "./shard-slot.js";

/** Bounds the memory of a mass move, and the number of shards that pause at once. */
const MAX_FETCHES = 4;
const FIRST_RETRY_MS = 25;
const MAX_FETCH_RETRY_MS = 1_000;
const MAX_OPEN_RETRY_MS = 30_000;

/** The work that the protocol asks for. No method may call back before it returns. */
export interface ClaimsContext extends CandidateContext {
  /** Ends with `onOpened` or `onOpenFailed`. */
  open(shard: number, state: Uint8Array | undefined): void;
  /** Ends with `onClosed`. */
  close(shard: number, reason: CloseReason): void;
  /** Ends with `onFetched` or `onFetchRefused`, unless the returned function cancels it. */
  fetch(shard: number, from: string, claimId: number): () => void;
  onStateLost(shard: number, cause: string): void;
}

/** The claims of one member in one group. */
export class ShardClaims {
  readonly #context: ClaimsContext;
  readonly #candidate: ShardCandidate;
  readonly #slots = new Map<number, Slot>();
  readonly #dirty = new Set<number>();
  readonly #fetching = new Set<Slot>();
  readonly #awaitingFetch = new Set<Slot>();
  readonly #awaitingRound = new Set<number>();
  readonly #retryAtMs = new Map<number, number>();
  #standing: Standing = { isJoined: false, mayTakeOver: false, weight: 0 };
  #isAllDirty = true;
  #seenRound = 0;
  /** Set once this member withdraws: after that confirmation it knows every possible successor. */
  #endRound: number | undefined;
  #isAbandoning = false;
  #wasStalled = false;
  #lastId = 0;

  constructor(context: ClaimsContext) {
    this.#context = context;
    this.#candidate = new ShardCandidate(context);
  }

  /** The number of shards that this member wants or holds. */
  get size(): number {
    return this.#slots.size;
  }

  /** No handler may run while this is true. */
  get isStalled(): boolean {
    return this.#candidate.isStalled;
  }

  /** Whether a shard is here that should be elsewhere. */
  get isHandingOver(): boolean {
    const { address } = this.#context;
    for (const shard of this.#slots.keys()) {
      if ((this.#candidate.targetOf(shard) ?? address) !== address) return true;
    }
    return false;
  }

  isOpen(shard: number): boolean {
    return this.#slots.get(shard)?.stage === "open";
  }

  // Inputs. Each must be followed by `update`.

  /** The directory has changed for one shard, or for all. */
  onChanged(shard: number | undefined): void {
    if (shard === undefined) this.#isAllDirty = true;
    else if (shard < this.#context.count) this.#dirty.add(shard);
  }

  /** The process stood still for so long that others may have declared it failed. */
  onStall(): void {
    if (this.#slots.size > 0) this.#candidate.onStall();
  }

  /** Hands over all shards, and then withdraws the candidacy. */
  end(): void {
    this.#endRound ??= this.#candidate.nextRound();
  }

  /** After `end`: waits no longer for successors. */
  abandon(): void {
    this.#isAbandoning = true;
    this.#isAllDirty = true;
  }

  /** Does nothing any more. */
  stop(): void {
    this.#candidate.stop();
    for (const slot of this.#fetching) this.#endFetch(slot);
  }

  /** After `stop`, at a peer that keeps running: lets others take over. */
  withdraw(now: number): void {
    for (const slot of this.#slots.values()) this.#release(slot, now, "this member has withdrawn");
    this.#candidate.stop();
    this.#context.registry.delete(CANDIDATES_TABLE, this.#context.group, now);
  }

  onOpened(shard: number, now: number): void {
    const slot = this.#slotOf(shard);
    slot.parcel = undefined;
    this.#enter(slot, "open", now);
  }

  onOpenFailed(shard: number, fault: string, now: number): void {
    const slot = this.#slotOf(shard);
    this.#enter(slot, "failed", now, fault);
    this.#retryLater(slot, MAX_OPEN_RETRY_MS, now);
  }

  onClosed(shard: number, state: Uint8Array | undefined, now: number): void {
    const slot = this.#slotOf(shard);
    slot.parcel = this.#newParcel(state);
    this.#enter(slot, "closed", now);
  }

  onFetched(shard: number, state: Uint8Array | undefined, now: number): void {
    const slot = this.#slotOf(shard);
    this.#endFetch(slot);
    slot.parcel = this.#newParcel(state);
    slot.retryMs = FIRST_RETRY_MS;
    this.#open(slot, now);
  }

  /** The holder does not see this member as the next holder, or not yet. */
  onFetchRefused(shard: number, now: number): void {
    const slot = this.#slotOf(shard);
    this.#endFetch(slot);
    slot.source = undefined;
    this.#retryLater(slot, MAX_FETCH_RETRY_MS, now);
  }

  /** A member asks for the state of a shard. The first request closes the shard. */
  offer(shard: number, to: ClaimRef, now: number): Parcel | "closing" | "refused" {
    const slot = this.#slots.get(shard);
    if (slot === undefined || slot.reason === "conflict") return "refused";
    const { taker, stage } = slot;
    const isNext =
      taker === undefined
        ? this.#isWanted(shard, to) &&
          this.#candidate.targetOf(shard) === to.address &&
          !this.isStalled
        : taker.address === to.address && taker.id === to.id;
    if (!isNext) return "refused";
    if (stage === "open" || stage === "failed") this.#close(slot, "move", now);
    if (slot.stage === "closing") return "closing";
    return (slot.stage === "closed" ? slot.parcel : undefined) ?? "refused";
  }

  /** The last piece of the parcel that `offer` has just returned is about to be sent. */
  onGiven(shard: number, to: ClaimRef): void {
    this.#slotOf(shard).taker = to;
  }

  nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const each of this.#retryAtMs.values()) atMs = Math.min(atMs, each);
    return atMs;
  }

  update(standing: Standing, now: number): void {
    const candidate = this.#candidate;
    this.#wasStalled = candidate.endStall();
    this.#isAllDirty ||= standing.mayTakeOver !== this.#standing.mayTakeOver || this.#wasStalled;
    this.#standing =
      this.#endRound === undefined ? standing : { ...standing, isJoined: false, weight: 0 };
    candidate.update(this.#standing, this.#slots.size > 0, now);
    this.#markDue(now);
    this.#reconcileDirty(now);
    for (const slot of this.#awaitingFetch) {
      if (this.#fetching.size === MAX_FETCHES) break;
      this.#awaitingFetch.delete(slot);
      this.#dirty.add(slot.shard);
      this.#reconcileDirty(now);
    }
    if (this.#slots.size === 0) candidate.update(this.#standing, false, now);
    candidate.startRound(now);
  }

  #markDue(now: number): void {
    const { confirmedRound } = this.#candidate;
    if (this.#isAllDirty) {
      for (let shard = 0; shard < this.#context.count; shard += 1) this.#dirty.add(shard);
    } else if (confirmedRound !== this.#seenRound) {
      const endRound = this.#endRound ?? 0;
      const hasEnded = this.#seenRound < endRound && endRound <= confirmedRound;
      for (const shard of hasEnded ? this.#slots.keys() : this.#awaitingRound)
        this.#dirty.add(shard);
      this.#awaitingRound.clear();
    }
    this.#isAllDirty = false;
    this.#seenRound = confirmedRound;
    for (const [shard, atMs] of this.#retryAtMs) {
      if (atMs <= now && this.#retryAtMs.delete(shard)) this.#dirty.add(shard);
    }
  }

  /** Our own writes mark their shards again, and iteration visits those too. */
  #reconcileDirty(now: number): void {
    for (const shard of this.#dirty) {
      this.#dirty.delete(shard);
      this.#reconcile(shard, now);
    }
  }

  #reconcile(shard: number, now: number): void {
    const slot = this.#slots.get(shard);
    if (slot === undefined) {
      if (this.#isTarget(shard)) this.#claim(shard, now);
    } else if (slot.stage === "wanted") this.#reconcileWanted(slot, now);
    else if (slot.stage === "fetching") this.#reconcileFetching(slot);
    else if (slot.stage === "open" || slot.stage === "failed") this.#reconcileHeld(slot, now);
    else if (slot.stage === "closed") this.#reconcileClosed(slot, now);
  }

  #claim(shard: number, now: number): void {
    this.#lastId += 1;
    const round = this.#candidate.nextRound();
    const slot: Slot = { shard, id: this.#lastId, stage: "wanted", round, retryMs: FIRST_RETRY_MS };
    this.#slots.set(shard, slot);
    this.#enter(slot, "wanted", now);
  }

  #reconcileWanted(slot: Slot, now: number): void {
    const { shard } = slot;
    if (!this.#isTarget(shard)) return this.#release(slot, now);
    if (!this.#isConfirmed(slot, slot.round)) return;
    const others = this.#othersOf(shard);
    if (others.length === 0) {
      if (!this.#standing.mayTakeOver) return;
      if (slot.source !== undefined)
        this.#context.onStateLost(shard, "its holder went away during the hand-over");
      slot.parcel = this.#newParcel(undefined);
      return this.#open(slot, now);
    }
    const holders = others.filter(
      ([address, { state }]) => state !== "wanted" && this.#candidate.hasSameCount(address),
    );
    const [address, claim] = holders.find(([, each]) => isHeld(each)) ?? holders.at(-1) ?? [];
    if (address === undefined || claim === undefined || claim.state === "opening") return;
    if (this.#retryAtMs.has(shard)) return;
    if (this.#fetching.size === MAX_FETCHES) return void this.#awaitingFetch.add(slot);
    slot.stage = "fetching";
    slot.source = { address, id: claim.id, cancel: this.#context.fetch(shard, address, slot.id) };
    this.#fetching.add(slot);
  }

  /** A fetch goes on even if we are no longer the target: the holder may already count on us. */
  #reconcileFetching(slot: Slot): void {
    const isSourceThere =
      slot.source !== undefined && this.#claimOf(slot.shard, slot.source) !== undefined;
    if (isSourceThere && !this.#isAbandoning) return;
    this.#endFetch(slot);
    this.#context.wake();
  }

  #reconcileHeld(slot: Slot, now: number): void {
    const { shard } = slot;
    const yields = (rival: string): boolean =>
      this.#candidate.yieldsTo(rival, shard, this.#wasStalled);
    if (this.#candidate.isOutvoted || this.#rivalsOf(slot).some(yields))
      this.#close(slot, "conflict", now);
    else if (this.#hasNoSuccessor(shard)) this.#close(slot, "stop", now);
    else if (slot.stage === "failed" && !this.#retryAtMs.has(shard) && !this.isStalled)
      this.#open(slot, now);
  }

  #reconcileClosed(slot: Slot, now: number): void {
    const { shard, taker } = slot;
    if (taker !== undefined) {
      if (this.#isWanted(shard, taker) && !this.#isAbandoning) return;
      const hasArrived = this.#othersOf(shard).some(([, { state }]) => state !== "wanted");
      return this.#release(
        slot,
        now,
        hasArrived ? undefined : "the next holder did not acknowledge it",
      );
    }
    if (
      slot.reason === "conflict" ||
      this.#candidate.isOutvoted ||
      this.#rivalsOf(slot).length > 0
    ) {
      return this.#release(
        slot,
        now,
        "another member held it at the same time, and keeps its own state",
      );
    }
    if (this.#hasNoSuccessor(shard))
      return this.#release(slot, now, "no other member took it over");
    // The next holder has gone before it had the state.
    const { address } = this.#context;
    const isOurs =
      (this.#candidate.targetOf(shard) ?? address) === address && this.#endRound === undefined;
    if (isOurs && !this.isStalled && !this.#othersOf(shard).some(([, claim]) => isHeld(claim)))
      this.#open(slot, now);
  }

  #isTarget(shard: number): boolean {
    return this.#candidate.mayClaim && this.#candidate.targetOf(shard) === this.#context.address;
  }

  #hasNoSuccessor(shard: number): boolean {
    if (this.#endRound === undefined || this.#isAbandoning) return this.#isAbandoning;
    return (
      this.#endRound <= this.#candidate.confirmedRound &&
      this.#candidate.targetOf(shard) === undefined
    );
  }

  /** The other members that certainly hold the shard too. */
  #rivalsOf(slot: Slot): readonly string[] {
    const rivals = this.#othersOf(slot.shard)
      .filter(([address, claim]) => isHeld(claim) && this.#candidate.hasSameCount(address))
      .map(([address]) => address);
    if (rivals.length === 0) slot.rivalRound = undefined;
    if (rivals.length === 0 || this.#wasStalled) return rivals;
    slot.rivalRound ??= this.#candidate.nextRound();
    return this.#isConfirmed(slot, slot.rivalRound) ? rivals : [];
  }

  /** If the round is still open, the next confirmation looks at the shard again. */
  #isConfirmed({ shard }: Slot, round: number): boolean {
    if (round <= this.#candidate.confirmedRound) return !this.isStalled;
    this.#awaitingRound.add(shard);
    return false;
  }

  #othersOf(shard: number): readonly (readonly [string, Claim])[] {
    const { directory, group, address } = this.#context;
    return [...directory.claimsOf(group, shard)].filter(([other]) => other !== address);
  }

  #claimOf(shard: number, { address, id }: ClaimRef): Claim | undefined {
    const claim = this.#context.directory.claimsOf(this.#context.group, shard).get(address);
    return claim?.id === id ? claim : undefined;
  }

  #isWanted(shard: number, by: ClaimRef): boolean {
    return this.#claimOf(shard, by)?.state === "wanted";
  }

  #open(slot: Slot, now: number): void {
    // A retry keeps the fault visible.
    if (slot.stage === "failed") slot.stage = "opening";
    else this.#enter(slot, "opening", now);
    this.#retryAtMs.delete(slot.shard);
    this.#context.open(slot.shard, slot.parcel?.state);
  }

  /** A shard that failed to open passes on the parcel that it received. */
  #close(slot: Slot, reason: CloseReason, now: number): void {
    slot.reason = reason;
    if (slot.stage === "failed") return this.#enter(slot, "closed", now);
    this.#enter(slot, "closing", now);
    this.#context.close(slot.shard, reason);
  }

  #endFetch(slot: Slot): void {
    slot.source?.cancel();
    slot.stage = "wanted";
    this.#fetching.delete(slot);
    this.#dirty.add(slot.shard);
  }

  #release(slot: Slot, now: number, lossCause?: string): void {
    const { registry, group } = this.#context;
    const { shard, parcel } = slot;
    if (lossCause !== undefined && parcel?.state !== undefined)
      this.#context.onStateLost(shard, lossCause);
    this.#slots.delete(shard);
    this.#retryAtMs.delete(shard);
    registry.delete(CLAIMS_TABLE, claimKey(group, shard), now);
  }

  #enter(slot: Slot, stage: Exclude<Slot["stage"], "fetching">, now: number, fault?: string): void {
    const { registry, group } = this.#context;
    const state: ClaimState = stage === "closing" || stage === "closed" ? "moving" : stage;
    slot.stage = stage;
    this.#dirty.add(slot.shard);
    registry.set(
      CLAIMS_TABLE,
      claimKey(group, slot.shard),
      encodeClaim({ state, id: slot.id, fault }),
      now,
    );
  }

  #retryLater(slot: Slot, maxMs: number, now: number): void {
    this.#retryAtMs.set(slot.shard, now + slot.retryMs);
    slot.retryMs = Math.min(2 * slot.retryMs, maxMs);
  }

  #newParcel(state: Uint8Array | undefined): Parcel {
    this.#lastId += 1;
    return { id: this.#lastId, state };
  }

  #slotOf(shard: number): Slot {
    const slot = this.#slots.get(shard);
    if (slot === undefined) throw new Error(`shard ${shard} is not claimed`);
    return slot;
  }
}
