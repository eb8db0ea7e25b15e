// Resolves conflicts in which two members hold the same shard. The loser closes the shard. If the application provides
// `merge`, the loser keeps its serialised state until the winner has fetched it. The winner keeps the shard open, but
// pauses its requests until it has merged that state.

import type { Claim } from "./shard-entries.js";
import { isHeld, refText } from "./shard-entries.js";
import type { ClaimRef, Slot } from "./shard-slot.js";
import type { ClaimsContext, ShardSlots } from "./shard-slots.js";

const KEPT_BY_RIVAL = "another member held it at the same time, and keeps its own state";

/** Resolves the conflicts in which this member and another member hold the same shard of one group. */
export class ShardConflicts {
  readonly #context: ClaimsContext;
  readonly #slots: ShardSlots;

  constructor(context: ClaimsContext, slots: ShardSlots) {
    this.#context = context;
    this.#slots = slots;
  }

  /**
   * Checks whether another member also holds a shard that is open here, or that failed to open here. Returns true if
   * this member has lost that conflict and is closing the shard.
   */
  settleHeld(slot: Slot, wasStalled: boolean, now: number): boolean {
    const { candidate } = this.#slots;
    const rivals = this.#rivalsOf(slot);
    const isCertain = this.#isCertain(slot, rivals, wasStalled);
    slot.isPaused = rivals.some(({ address }) =>
      candidate.yieldsTo(address, slot.shard, wasStalled),
    );
    if (slot.isPaused && isCertain) {
      slot.isLost = this.#context.isMerging;
      this.#slots.close(slot, "conflict", now);
      return true;
    }
    if (!this.#context.isMerging || slot.stage !== "open") return false;
    this.#noteConflicts(slot, isCertain ? rivals : []);
    this.#mergeNext(slot);
    slot.isPaused ||= rivals.length > 0 || (slot.unmerged?.size ?? 0) > 0;
    return false;
  }

  /**
   * Handles a shard that this member has closed, in case another member holds the same shard. Returns false if there is
   * no such conflict, so that the shard moves or reopens as usual.
   */
  settleClosed(slot: Slot, wasStalled: boolean, mayWait: boolean, now: number): boolean {
    const slots = this.#slots;
    if (slot.reason !== "conflict") {
      if (!this.#isCertain(slot, this.#rivalsOf(slot), wasStalled)) return false;
      slot.reason = "conflict";
      slot.isLost = this.#context.isMerging;
      slots.enter(slot, "closed", now);
    }
    const { directory, group } = this.#context;
    const winners = slots
      .othersOf(slot.shard)
      .filter(([, { state, isLost }]) => state !== "wanted" && isLost !== true);
    if (slot.isLost === true && winners.length === 0) {
      // The winner's claim has disappeared, so this copy is the only one left.
      slot.reason = "move";
      slot.isLost = false;
      slots.enter(slot, "closed", now);
      return false;
    }
    const isMerging = ([address]: readonly [string, Claim]): boolean =>
      directory.candidatesOf(group).get(address)?.isMerging === true;
    if (!(mayWait && slot.isLost === true && winners.some(isMerging)))
      slots.release(slot, now, KEPT_BY_RIVAL);
    return true;
  }

  /**
   * Called at a member that lost a conflict over a shard. Returns true while the winner has fetched this member's state
   * for the shard, but has not yet acknowledged merging it. `taker` identifies the winner's claim on the shard.
   */
  isUnacknowledged({ shard, id }: Slot, taker: ClaimRef): boolean {
    const claim = this.#slots.claimOf(shard, taker);
    return (
      claim !== undefined && claim.merged?.includes(refText(this.#context.address, id)) !== true
    );
  }

  onFetched(slot: Slot, lost: Uint8Array | undefined): void {
    slot.source = undefined;
    this.#context.merge(slot.shard, lost);
  }

  onMerged(slot: Slot, now: number): void {
    if (slot.merging === undefined || slot.stage !== "open") return;
    const text = refText(slot.merging.address, slot.merging.id);
    const present = this.#slots.othersOf(slot.shard).map(([at, { id }]) => refText(at, id));
    slot.merging = undefined;
    slot.unmerged?.delete(text);
    slot.merged = [...(slot.merged ?? []), text].filter((each) => present.includes(each));
    this.#slots.enter(slot, "open", now);
  }

  #noteConflicts(slot: Slot, rivals: readonly ClaimRef[]): void {
    const lost = this.#slots.othersOf(slot.shard).filter(([, claim]) => claim.isLost === true);
    for (const rival of [...rivals, ...lost.map(([address, { id }]) => ({ address, id }))]) {
      const text = refText(rival.address, rival.id);
      if (slot.merged?.includes(text) === true) continue;
      slot.unmerged = (slot.unmerged ?? new Map()).set(text, rival);
    }
  }

  /**
   * Starts merging the state of the next member that lost a conflict over this shard. If that member disappears without
   * handing over its state, the application's `merge` is still called, with no bytes. The application may need to
   * reload data that the loser wrote to a database.
   */
  #mergeNext(slot: Slot): void {
    const { shard, merging } = slot;
    if (merging !== undefined) {
      if (slot.source === undefined || this.#slots.claimOf(shard, merging) !== undefined) return;
      merging.cancel();
    } else if (this.#slots.retryAtMs.has(shard)) return;
    slot.merging = undefined;
    slot.source = undefined;
    for (const rival of slot.unmerged?.values() ?? []) {
      const claim = this.#slots.claimOf(shard, rival);
      if (claim === undefined) {
        slot.merging = { ...rival, cancel: () => {} };
        return this.#context.merge(shard, undefined);
      }
      if (claim.isLost !== true) continue;
      slot.merging = { ...rival, cancel: this.#context.fetch(shard, rival.address, slot.id) };
      slot.source = slot.merging;
      return;
    }
  }

  /** The other members that seem to hold the shard too. */
  #rivalsOf({ shard, giver, origin }: Slot): readonly ClaimRef[] {
    const isGiver = (address: string, claim: Claim): boolean =>
      address === giver?.address && claim.id === giver.id && claim.origin?.atMs === origin?.atMs;
    return this.#slots
      .othersOf(shard)
      .filter(([address, claim]) => isHeld(claim) && this.#slots.candidate.hasSameCount(address))
      .filter(([address, claim]) => !isGiver(address, claim))
      .map(([address, { id }]) => ({ address, id }));
  }

  /**
   * Whether another member really holds this shard too. Its claim in `rivals` may be just a stale registry entry of an
   * earlier holder. So the conflict counts as certain only after this member has synchronised its registry with all
   * members, or if this member has stalled.
   */
  #isCertain(slot: Slot, rivals: readonly ClaimRef[], wasStalled: boolean): boolean {
    if (rivals.length === 0) slot.rivalRound = undefined;
    if (rivals.length === 0 || wasStalled) return rivals.length > 0;
    slot.rivalRound ??= this.#slots.candidate.nextRound();
    return this.#slots.isConfirmed(slot, slot.rivalRound);
  }
}
