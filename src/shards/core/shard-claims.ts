// The protocol by which one member claims shards, for one group of shards. A member that can hold the group's shards is
// called a candidate.
//
// Invariant: a member opens a shard only after every candidate has confirmed its claim, and then only if (a) it sees no
// other claim, or (b) the holder has closed the shard and handed it to this claim. Of two confirmed claims at least one
// sees the other, and a holder keeps its claim until its successor holds the shard.
//
// The next holder claims first and then fetches the state, so the shard stays open while the claim is being confirmed.
// A successor needs no confirmation if the holder has named it and it sees no third claim. That is safe because a third
// member would see the successor's claim while confirming its own.

import { AdaptiveConcurrency } from "./pace.js";
import type { ShardCandidate, Standing } from "./shard-candidate.js";
import { ShardConflicts } from "./shard-conflicts.js";
import { CANDIDATES_TABLE, isHeld } from "./shard-entries.js";
import type { ClaimRef, Parcel, Slot } from "./shard-slot.js";
import type { ClaimsContext } from "./shard-slots.js";
import { ShardSlots } from "./shard-slots.js";

/** Limits the shard state in transit to this member, to bound memory when many shards move at once. */
const MAX_MOVING_BYTES = 64 * 1_024 * 1_024;
/**
 * The maximum number of shards whose data may be in transfer to this member at once. It applies to features that
 * transfer the data themselves, such as a store. The limit keeps most shards available, because calls to a shard must
 * wait during its transfer.
 */
const MAX_ARRIVING = 3;
const MAX_FETCH_RETRY_MS = 1_000;
const MAX_OPEN_RETRY_MS = 30_000;

/**
 * Runs the claim protocol for this member in one group of shards: claims, opens, hands over and releases each shard.
 */
export class ShardClaims {
  readonly #context: ClaimsContext;
  readonly #candidate: ShardCandidate;
  readonly #slots: ShardSlots;
  readonly #conflicts: ShardConflicts;
  /**
   * Limits how many shards' states are fetched at once. A fetch can be slow, because it waits for the application's
   * `close` callback at the previous holder.
   */
  readonly #pace: AdaptiveConcurrency;
  readonly #awaitingFetch = new Set<Slot>();
  #standing: Standing = { isJoined: false, mayTakeOver: false, weight: 0 };
  #isAllDirty = true;
  #seenRound = 0;
  /**
   * The sequence number of the registry confirmation that `end` requested, or undefined before `end` is called. When
   * that confirmation completes, this member knows every member that could take over its shards.
   */
  #endRound: number | undefined;
  #isAbandoning = false;
  #wasStalled = false;

  constructor(context: ClaimsContext) {
    this.#context = context;
    this.#slots = new ShardSlots(context);
    this.#candidate = this.#slots.candidate;
    this.#conflicts = new ShardConflicts(context, this.#slots);
    this.#pace = new AdaptiveConcurrency(context.timeoutMs);
  }

  /** The number of shards that this member wants or holds. */
  get size(): number {
    return this.#slots.all.size;
  }

  get isStalled(): boolean {
    return this.#candidate.isStalled;
  }

  /** Whether this member has a shard that should move to another member. */
  get isHandingOver(): boolean {
    const { address, placement } = this.#context;
    for (const shard of this.#slots.all.keys()) {
      if (placement?.willHandOver(address, shard) === true) return true;
      if ((this.#candidate.targetOf(shard) ?? address) !== address) return true;
    }
    return false;
  }

  isOpen(shard: number): boolean {
    return this.#slots.all.get(shard)?.stage === "open";
  }

  /** Whether the shard is paused. No request handler of a paused shard may start. */
  isPaused(shard: number): boolean {
    return this.isStalled || this.#slots.all.get(shard)?.isPaused === true;
  }

  get isOutvoted(): boolean {
    return this.#candidate.isOutvoted;
  }

  // The following methods report events to the protocol. Each call must be followed by `update`.

  /**
   * Called when a member's claim to one shard has changed. `shard` is undefined if the change may affect all shards.
   */
  onChanged(shard: number | undefined): void {
    if (shard === undefined) this.#isAllDirty = true;
    else if (shard < this.#context.count) this.#slots.dirty.add(shard);
  }

  /** Called when the process was paused for so long that other members may have declared it failed. */
  onStall(): void {
    if (this.#slots.all.size > 0) this.#candidate.onStall();
  }

  /**
   * Closes and reopens each shard under its existing claim. Used when a hot reload has replaced the application's code.
   */
  reopen(): void {
    for (const slot of this.#slots.all.values()) {
      slot.isOutdated = true;
      if (slot.stage === "failed") this.#slots.retryAtMs.delete(slot.shard);
    }
    this.#isAllDirty = true;
  }

  /**
   * Starts handing over all shards. When none is left, this member stops announcing that it can hold shards of the
   * group.
   */
  end(): void {
    this.#endRound ??= this.#candidate.nextRound();
  }

  /** After `end`, stops waiting for other members to take over the remaining shards, and releases those shards. */
  abandon(): void {
    this.#isAbandoning = true;
    this.#isAllDirty = true;
  }

  /**
   * Cancels all pending fetches of shard state and all pending confirmations of claims. Returns the shards whose state
   * is still at this member, because it was not handed to another member.
   */
  stop(): Slot[] {
    this.#candidate.stop();
    const slots = [...this.#slots.all.values()];
    for (const slot of slots) slot.source?.cancel();
    return slots.filter(({ stage, taker }) => stage !== "wanted" && stage !== "fetching" && !taker);
  }

  /**
   * Deletes this member's claims, and its announcement that it can hold the group's shards, so that other members can
   * take over. Call it after `stop` if the peer keeps running.
   */
  withdraw(now: number): void {
    for (const slot of this.#slots.all.values()) this.#slots.release(slot, now);
    this.#candidate.stop();
    this.#context.registry.delete(CANDIDATES_TABLE, this.#context.group, now);
  }

  /**
   * Called when a request is waiting for the shard. Normally this member delays taking over a failed holder's shard, in
   * case that holder is only paused. This call ends the delay at `atMs` at the latest.
   */
  onNeeded(shard: number, atMs: number): void {
    const slot = this.#slots.all.get(shard);
    if (slot?.stage !== "wanted") return;
    slot.neededAtMs = Math.min(atMs, slot.neededAtMs ?? atMs);
    this.#slots.dirty.add(shard);
  }

  onOpened(shard: number, now: number): void {
    const slot = this.#slots.of(shard);
    slot.parcel = undefined;
    this.#slots.enter(slot, "open", now);
  }

  onOpenFailed(shard: number, fault: string, now: number): void {
    const slot = this.#slots.of(shard);
    slot.fault = fault;
    this.#slots.enter(slot, "failed", now);
    this.#slots.retryLater(slot, MAX_OPEN_RETRY_MS, now);
  }

  setRunFault(fault: string | undefined, now: number): void {
    const slot = this.#slots.all.get(0);
    if (slot === undefined || slot.runFault === fault) return;
    slot.runFault = fault;
    if (slot.stage === "open") this.#slots.enter(slot, "open", now);
  }

  onClosed(shard: number, state: Uint8Array | undefined, now: number): void {
    const slot = this.#slots.of(shard);
    slot.parcel = this.#slots.newParcel(state);
    this.#slots.enter(slot, "closed", now);
  }

  onMerged(shard: number, now: number): void {
    const slot = this.#slots.all.get(shard);
    if (slot !== undefined) this.#conflicts.onMerged(slot, now);
  }

  onFetched(shard: number, state: Uint8Array | undefined, now: number): void {
    const slot = this.#slots.of(shard);
    if (slot.stage !== "fetching") return this.#conflicts.onFetched(slot, state);
    this.#endFetch(slot);
    slot.giver = slot.source;
    this.#pace.learn(now - (slot.fetchedAtMs ?? now), MAX_MOVING_BYTES / (state?.length ?? 0));
    this.#openWith(slot, state, now);
  }

  /**
   * Called when the holder refused our fetch, because it does not (yet) see this member as the next holder. The fetch
   * is retried with backoff.
   */
  onFetchRefused(shard: number, now: number): void {
    const slot = this.#slots.of(shard);
    if (slot.stage === "fetching") this.#endFetch(slot);
    slot.source = undefined;
    slot.merging = undefined;
    this.#slots.retryLater(slot, MAX_FETCH_RETRY_MS, now);
  }

  /**
   * Handles another member's request for the state of a shard. The first valid request closes the shard. Returns the
   * state if the shard has closed, "pending" if the requester must wait, and otherwise "refused".
   */
  offer(shard: number, to: ClaimRef, now: number): Parcel | "pending" | "refused" {
    const slot = this.#slots.all.get(shard);
    if (slot === undefined) return "refused";
    if (!this.#isNext(slot, to)) return this.#isExpected(slot, to) ? "pending" : "refused";
    if (slot.stage === "open" || slot.stage === "failed") this.#slots.close(slot, "move", now);
    if (slot.stage === "closing") return "pending";
    return (slot.stage === "closed" ? slot.parcel : undefined) ?? "refused";
  }

  /**
   * Records that a shard's state is handed to the member whose claim is `to`. Call it just before sending the last
   * chunk of the state that `offer` returned.
   */
  onGiven(shard: number, to: ClaimRef): void {
    this.#slots.of(shard).taker = to;
  }

  nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const each of this.#slots.retryAtMs.values()) atMs = Math.min(atMs, each);
    return atMs;
  }

  update(standing: Standing, now: number): void {
    const candidate = this.#candidate;
    this.#wasStalled = candidate.endStall();
    this.#isAllDirty ||= standing.mayTakeOver !== this.#standing.mayTakeOver || this.#wasStalled;
    this.#standing =
      this.#endRound === undefined
        ? standing
        : { ...standing, isJoined: false, isListening: false, weight: 0 };
    candidate.update(this.#standing, this.#slots.all.size > 0, now);
    this.#markDue(now);
    this.#reconcileDirty(now);
    for (const slot of this.#awaitingFetch) {
      if (!this.#mayFetch) break;
      this.#awaitingFetch.delete(slot);
      this.#slots.dirty.add(slot.shard);
      this.#reconcileDirty(now);
    }
    if (this.#slots.all.size === 0) candidate.update(this.#standing, false, now);
    candidate.startRound(now);
  }

  get #mayFetch(): boolean {
    const { placement } = this.#context;
    if (placement === undefined) return this.#pace.hasRoom;
    const opening = [...this.#slots.all.values()].filter(({ stage }) => stage === "opening");
    return this.#pace.running + opening.length + placement.arriving.size < MAX_ARRIVING;
  }

  #markDue(now: number): void {
    const { confirmedRound } = this.#candidate;
    if (this.#isAllDirty) {
      for (let shard = 0; shard < this.#context.count; shard += 1) this.#slots.dirty.add(shard);
    } else if (confirmedRound !== this.#seenRound) {
      const endRound = this.#endRound ?? 0;
      const hasEnded = this.#seenRound < endRound && endRound <= confirmedRound;
      for (const shard of hasEnded ? this.#slots.all.keys() : this.#slots.awaitingRound)
        this.#slots.dirty.add(shard);
      this.#slots.awaitingRound.clear();
    }
    this.#isAllDirty = false;
    this.#seenRound = confirmedRound;
    for (const [shard, atMs] of this.#slots.retryAtMs) {
      if (atMs <= now && this.#slots.retryAtMs.delete(shard)) this.#slots.dirty.add(shard);
    }
  }

  /**
   * Reconciles each shard that is marked as dirty. Reconciling may write a claim and so mark a shard as dirty again;
   * the loop also visits the shards that are added in this way.
   */
  #reconcileDirty(now: number): void {
    for (const shard of this.#slots.dirty) {
      this.#slots.dirty.delete(shard);
      this.#reconcile(shard, now);
    }
  }

  #reconcile(shard: number, now: number): void {
    const slot = this.#slots.all.get(shard);
    // Forget the previous holder once its claim is gone, because that member may reuse the same claim id after a
    // restart.
    if (slot?.giver && this.#slots.claimOf(shard, slot.giver) === undefined) slot.giver = undefined;
    if (slot === undefined) {
      if (this.#isTarget(shard)) this.#slots.claim(shard, now);
    } else if (slot.stage === "wanted") this.#reconcileWanted(slot, now);
    else if (slot.stage === "fetching") this.#reconcileFetching(slot);
    else if (slot.stage === "open" || slot.stage === "failed") this.#reconcileHeld(slot, now);
    else if (slot.stage === "closed") this.#reconcileClosed(slot, now);
  }

  #reconcileWanted(slot: Slot, now: number): void {
    const { shard } = slot;
    const slots = this.#slots;
    if (!this.#isTarget(shard)) return slots.release(slot, now);
    const others = slots.othersOf(shard);
    if (!this.#isNamedByOnlyClaimant(shard)) {
      slot.round ??= this.#candidate.nextRound();
      if (!slots.isConfirmed(slot, slot.round)) return;
    }
    if (others.length === 0) return this.#takeOver(slot, now);
    const holders = others.filter(
      ([address, { state }]) => state !== "wanted" && this.#candidate.hasSameCount(address),
    );
    const [address, claim] =
      holders.find(([, each]) => isHeld(each)) ??
      holders.findLast(([, each]) => !each.isLost) ??
      [];
    if (address === undefined || claim === undefined || claim.state === "opening") return;
    if (slots.retryAtMs.has(shard) && slot.isInGrace !== true) return;
    const hasData = this.#context.placement?.hasData(this.#context.address, shard) === true;
    if (!hasData && !this.#mayFetch) return void this.#awaitingFetch.add(slot);
    this.#pace.running += 1;
    slot.stage = "fetching";
    slot.isInGrace = false;
    slot.fetchedAtMs = now;
    slot.origin = claim.origin ?? { atMs: 0, isMajority: false };
    slot.source = { address, id: claim.id, cancel: this.#context.fetch(shard, address, slot.id) };
  }

  #isNamedByOnlyClaimant(shard: number): boolean {
    const { address, placement } = this.#context;
    const [other, third] = this.#slots.othersOf(shard);
    if (other === undefined || third !== undefined || this.isStalled) return false;
    return placement?.successorOf(other[0], shard) === address;
  }

  /**
   * Opens an unclaimed shard with empty state. If the shard's last holder may only be paused, this member first waits
   * for a grace period.
   */
  #takeOver(slot: Slot, now: number): void {
    const { directory, group, graceEndMs, onStateLost } = this.#context;
    const { shard, neededAtMs = Number.POSITIVE_INFINITY } = slot;
    if (!this.#standing.mayTakeOver) return;
    const last = directory.lastCopyOf(group, shard);
    const waitsUntilMs =
      last === undefined ? now : Math.min(graceEndMs(last.address, now), neededAtMs);
    if (waitsUntilMs > now) {
      slot.isInGrace = true;
      this.#slots.retryAtMs.set(shard, waitsUntilMs);
      return;
    }
    if (slot.isInGrace === true) {
      // After waiting for a failed holder to return, ask the other members to confirm our claim again. That holder may
      // already be back in the member list, although its claims have not arrived here yet.
      slot.isInGrace = false;
      slot.round = this.#candidate.nextRound();
      this.#slots.retryAtMs.delete(shard);
      this.#slots.awaitingRound.add(shard);
      return;
    }
    if (slot.source !== undefined)
      onStateLost(shard, "its holder went away during the hand-over", slot.source.address);
    const { atMs, isMajority } = this.#context.origin(now, shard);
    slot.origin = { atMs: Math.max(atMs, (last?.origin?.atMs ?? 0) + 1), isMajority };
    this.#openWith(slot, undefined, now);
  }

  /**
   * Cancels the fetch of a shard's state if the holder's claim is gone, or if this member is abandoning its shards. A
   * reassignment of the shard to a third member does not cancel the fetch, because the holder may already have closed
   * the shard to hand it to this member.
   */
  #reconcileFetching(slot: Slot): void {
    const isSourceThere =
      slot.source !== undefined && this.#slots.claimOf(slot.shard, slot.source) !== undefined;
    if (isSourceThere && !this.#isAbandoning) return;
    this.#endFetch(slot);
    this.#context.wake();
  }

  #reconcileHeld(slot: Slot, now: number): void {
    const slots = this.#slots;
    if (this.#candidate.isOutvoted || this.#standing.mustClose === true)
      return slots.close(slot, "conflict", now);
    if (this.#conflicts.settleHeld(slot, this.#wasStalled, now)) return;
    if (this.#hasNoSuccessor(slot.shard)) slots.close(slot, "stop", now);
    else if (slot.stage === "failed" && !slots.retryAtMs.has(slot.shard) && !this.isStalled)
      slots.open(slot, now);
    else if (slot.stage === "open" && slot.isOutdated === true) slots.close(slot, "move", now);
  }

  #reconcileClosed(slot: Slot, now: number): void {
    const { shard, taker } = slot;
    const slots = this.#slots;
    if (taker !== undefined) {
      const isPending = slot.isLost
        ? this.#conflicts.isUnacknowledged(slot, taker)
        : this.#isWanted(shard, taker);
      if (isPending && !this.#isAbandoning) return;
      const hasArrived = slots.othersOf(shard).some(([, { state }]) => state !== "wanted");
      const cause = hasArrived ? undefined : "the next holder did not acknowledge it";
      return slots.release(slot, now, cause);
    }
    if (this.#candidate.isOutvoted) return slots.release(slot, now, "others use another count");
    if (this.#conflicts.settleClosed(slot, this.#wasStalled, !this.#isAbandoning, now)) return;
    if (this.#hasNoSuccessor(shard))
      return slots.release(slot, now, "no other member took it over");
    // Reopen the shard here if the next holder disappeared before it fetched the state.
    const { address } = this.#context;
    const isOurs =
      (this.#candidate.targetOf(shard) ?? address) === address && this.#endRound === undefined;
    if (isOurs && !this.isStalled && !slots.othersOf(shard).some(([, claim]) => isHeld(claim))) {
      slot.merging = undefined;
      slots.open(slot, now);
    }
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

  #isWanted(shard: number, by: ClaimRef): boolean {
    return this.#slots.claimOf(shard, by)?.state === "wanted";
  }

  /**
   * Whether another member's request for the shard's state has arrived before that member's claim to the shard. True
   * only if the shard is open here, and this holder has named that member as its successor.
   */
  #isExpected({ shard, stage }: Slot, to: ClaimRef): boolean {
    const { address, placement } = this.#context;
    const isNamed = placement?.successorOf(address, shard) === to.address;
    return isNamed && stage === "open" && this.#slots.claimOf(shard, to) === undefined;
  }

  /** Whether the member whose claim is `to` may receive the state of this shard. */
  #isNext(slot: Slot, to: ClaimRef): boolean {
    const { shard, taker } = slot;
    if (taker !== undefined) return taker.address === to.address && taker.id === to.id;
    if (slot.isLost === true) return this.#slots.claimOf(shard, to)?.state === "open";
    if (slot.reason === "conflict" || slot.isPaused === true || this.isStalled) return false;
    return this.#isWanted(shard, to) && this.#candidate.targetOf(shard) === to.address;
  }

  #openWith(slot: Slot, state: Uint8Array | undefined, now: number): void {
    slot.source = undefined;
    slot.parcel = this.#slots.newParcel(state);
    slot.retries = 0;
    this.#slots.open(slot, now);
  }

  #endFetch(slot: Slot): void {
    slot.source?.cancel();
    slot.stage = "wanted";
    this.#pace.running -= 1;
    this.#slots.dirty.add(slot.shard);
  }
}
