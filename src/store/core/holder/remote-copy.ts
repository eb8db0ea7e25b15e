// The state machine with which a shard's holder tracks another member's copy of that shard. The holder first takes
// control of the copy (adopts it). If the copy differs from its own, the holder fetches (pulls) and merges it. It
// releases the copy when that is no longer needed.
//
// unadopted → adopting → differing → pulling → merged → releasing → released
//
// An equal or empty copy skips to `merged`. The state is reset by a new link, by a refusal, or when another holder
// adopts the copy.
//
// Invariant: a merged copy refuses all other holders, and has no acknowledged write that the holder lacks.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import type { Merge } from "../copy/merge.js";
import type { Listing } from "../directory/store-directory.js";
import type { AdoptFrame, Summary, SummaryFrame } from "../model/store-frames.js";

type Stage =
  /**
   * The stages that carry no data. In `refused`, the member with the copy has refused this holder. The next timer tick
   * resets that stage to `unadopted`, so that the holder tries again to take control of the copy.
   */
  | { readonly name: "refused" | "unadopted" | "adopting" | "releasing" | "released" }
  | { readonly name: "differing"; readonly answer: SummaryFrame }
  | { readonly name: "pulling"; readonly merge: Merge }
  /**
   * The member's copy of the shard has been merged. `summary` holds the checksum and version vector that the copy had
   * when this holder took control of it.
   */
  | { readonly name: "merged"; readonly summary: Summary };

/** A member that has a copy of the shard, or is about to receive one. */
export class RemoteCopy {
  readonly address: string;
  channel: Channel | undefined;
  stage: Stage = { name: "unadopted" };
  /** The sequence number of the latest `adopt` frame, with which this holder took control of the copy. */
  round = 0;
  /**
   * The value that `round` had when this holder last merged the copy. Each `adopt` frame, with which a holder takes
   * control of a copy, has such a number. If the copy has accepted no other `adopt` frame since, it has no new writes
   * to merge.
   */
  mergedRound: number | undefined;
  /** True if the copy may have writes that the holder lacks. Calls wait until such a copy is merged. */
  mayHaveNewerWrites = false;
  /** The registry entry that described this copy of the shard before this holder took control of the copy. */
  formerListing: Listing | undefined;
  #listedEpoch: number | undefined;
  /** The number of this holder's previous `adopt` frame, whose answer may have been lost. */
  #earlierRound = 0;

  constructor(address: string) {
    this.address = address;
  }

  get owesAnswer(): boolean {
    return this.stage.name !== "merged" && !this.isReleased;
  }

  /** Whether the member may not know yet that it has ceased to be a backup. */
  get mayBeUnaware(): boolean {
    return ["unadopted", "adopting", "releasing"].includes(this.stage.name);
  }

  get isReleased(): boolean {
    return this.stage.name === "releasing" || this.stage.name === "released";
  }

  /**
   * Records the latest registry entry that describes this copy of the shard. Returns true if the entry shows that
   * another holder has taken control of the copy since the previous entry.
   */
  onListing(listing: Listing | undefined, isOwn: boolean): boolean {
    const hasChanged = listing?.holderEpoch !== this.#listedEpoch;
    this.#listedEpoch = listing?.holderEpoch;
    if (isOwn) return false;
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
   * Whether this copy of the shard is unchanged since this holder last merged it. That is the case if no holder has
   * taken control of the copy in between.
   */
  isUnchanged({ previousRound }: SummaryFrame): boolean {
    return previousRound !== undefined && previousRound === this.mergedRound;
  }

  /** Whether no other holder has adopted the copy since `formerListing`, given the adoption that preceded the latest. */
  isAsListed(previousRound: number | undefined): boolean {
    return previousRound === this.formerListing?.round || previousRound === this.#earlierRound;
  }

  /**
   * Makes this holder ignore the writes that this copy of the shard received from the previous holder. They are marked
   * as already merged, so they are never fetched.
   */
  skipFormerWrites(): void {
    this.mergedRound = this.formerListing?.round;
  }

  onRefused(): void {
    this.stage = { name: "refused" };
  }

  adopt(frame: AdoptFrame): void {
    assert(frame.round > this.round, "rounds rise");
    this.#earlierRound = this.round;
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

  /** Tells the member to drop its copy. With `onDropped`, the release lasts until the member has acknowledged it. */
  release(shard: number, onDropped?: () => void): void {
    assert(
      this.stage.name === "merged" && !this.mayHaveNewerWrites,
      "only a merged copy is released",
    );
    const stage: Stage = { name: onDropped ? "releasing" : "released" };
    this.stage = stage;
    this.mergedRound = undefined;
    this.channel?.send({ kind: "release", shard, round: this.round });
    if (onDropped === undefined) return;
    this.channel?.ping(() => {
      if (this.stage !== stage) return;
      this.stage = { name: "released" };
      onDropped();
    });
  }

  onMerged(summary: Summary): void {
    this.stage = { name: "merged", summary };
    this.mergedRound = this.round;
    this.mayHaveNewerWrites = false;
  }
}
