// The holder's state machine for another member's copy of a shard. The holder takes control of the copy (adopts it),
// fetches (pulls) and merges it if it differs, and releases it when it is no longer needed:
//
// unadopted → adopting → differing → pulling → merged → released
//
// An equal or empty copy skips to `merged`. A new link, a refusal, or an adoption by another holder resets the state.
//
// Invariant: a merged copy refuses all other holders, and has no acknowledged write that the holder lacks.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../cluster/channel.js";
import type { Listing } from "../cluster/store-directory.js";
import type { Merge } from "../copy/merge.js";
import type { AdoptFrame, Summary, SummaryFrame } from "../model/store-frames.js";

type Stage =
  /**
   * The stages that need no fields besides their name. `refused` becomes `unadopted` at the next timer tick, so that
   * the holder retries.
   */
  | { readonly name: "refused" | "unadopted" | "adopting" | "released" }
  | { readonly name: "differing"; readonly answer: SummaryFrame }
  | { readonly name: "pulling"; readonly merge: Merge }
  /** `summary` is the copy's digest and version vector at the time when this holder took control of it. */
  | { readonly name: "merged"; readonly summary: Summary };

/** A member that has a copy of the shard, or is about to receive one. */
export class Replica {
  readonly address: string;
  channel: Channel | undefined;
  stage: Stage = { name: "unadopted" };
  /** The sequence number of the latest `adopt` frame, with which this holder took control of the copy. */
  round = 0;
  /**
   * The sequence number (`round`) of the `adopt` frame under which this holder last merged the copy. If the copy has
   * accepted no other `adopt` frame since, it has nothing new to merge.
   */
  mergedRound: number | undefined;
  /** True if the copy may have writes that the holder lacks. Calls wait until such a copy is merged. */
  mayHaveNewerWrites = false;
  /** The copy's last registry entry from before this holder took control of it. */
  formerListing: Listing | undefined;
  #listedEpoch: number | undefined;

  constructor(address: string) {
    this.address = address;
  }

  get owesAnswer(): boolean {
    return this.stage.name !== "merged" && this.stage.name !== "released";
  }

  /**
   * Records the copy's registry entry. Returns true if another holder has taken control of the copy since the previous
   * entry.
   */
  onListing(listing: Listing | undefined, ownEpoch: number): boolean {
    const hasChanged = listing?.holderEpoch !== this.#listedEpoch;
    this.#listedEpoch = listing?.holderEpoch;
    if (listing?.holderEpoch === ownEpoch) return false;
    this.formerListing = listing;
    return hasChanged && listing !== undefined;
  }

  restart(channel: Channel | undefined): void {
    this.channel = channel;
    this.stage = { name: "unadopted" };
  }

  expectNewerWrites(): void {
    this.mayHaveNewerWrites = true;
  }

  /**
   * Whether no holder has taken control of the copy since this holder last merged it. If so, the copy has no new
   * writes.
   */
  isUnchanged({ previousRound }: SummaryFrame): boolean {
    return previousRound !== undefined && previousRound === this.mergedRound;
  }

  /**
   * Marks the writes that the copy received from its former holder as already merged, so that this holder never fetches
   * them.
   */
  skipFormerWrites(): void {
    this.mergedRound = this.formerListing?.round;
  }

  onRefused(): void {
    this.stage = { name: "refused" };
  }

  adopt(frame: AdoptFrame): void {
    assert(frame.round > this.round, "rounds rise");
    this.round = frame.round;
    this.stage = { name: "adopting" };
    this.channel?.send(frame);
  }

  onDiffering(answer: SummaryFrame): void {
    assert(answer.round === this.round, "a summary answers the latest adoption");
    this.stage = { name: "differing", answer };
  }

  pull(shard: number, merge: Merge): void {
    assert(this.stage.name === "differing", "only an adopted copy is pulled");
    this.stage = { name: "pulling", merge };
    this.channel?.send({ kind: "pull", shard, round: this.round });
  }

  release(shard: number): void {
    assert(
      this.stage.name === "merged" && !this.mayHaveNewerWrites,
      "only a merged copy is released",
    );
    this.stage = { name: "released" };
    this.mergedRound = undefined;
    this.channel?.send({ kind: "release", shard, round: this.round });
  }

  onMerged(summary: Summary): void {
    this.stage = { name: "merged", summary };
    this.mergedRound = this.round;
    this.mayHaveNewerWrites = false;
  }
}
