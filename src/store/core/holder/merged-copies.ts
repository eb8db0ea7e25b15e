// Remembers which current copies a shard's holder has merged, and tells from that which other copies it still needs.

import type { LocalCopy } from "../backup/local-copies.js";
import type { StoreContext } from "../context/store-context.js";
import { isServed, type Listing } from "../directory/store-directory.js";
import type { LatestCopies } from "../recovery/latest-copies.js";
import { covers, wasAdoptedBeside } from "./epochs.js";
import type { RemoteCopy } from "./remote-copy.js";

interface MergedParts {
  readonly context: Pick<StoreContext, "mesh" | "directory" | "side">;
  readonly local: LocalCopy;
  readonly latestCopies: LatestCopies;
  isSilent(address: string): boolean;
}

interface FormerHolder {
  readonly address: string;
  /** The round in which it adopted this member's copy. */
  readonly round: number;
}

/** Create it before the holder adopts its own copy, which changes that copy's listing. */
export class MergedCopies {
  /** Whether a merged copy was read from a journal. */
  hasJournalCopy: boolean;
  /** Whether a merged copy had received only a part of a resync. */
  hasUnfinished: boolean;
  readonly #parts: MergedParts;
  /**
   * The shard copies that this holder has merged and that were in sync with an earlier holder. Each is identified by
   * its entry in the registry.
   */
  readonly #merged = new Set<Listing>();
  /**
   * The registry entry of the previous holder's copy, if that holder handed the shard over voluntarily. That holder did
   * not depend on the members that were excluded for being blocked. Once its copy is merged, this holder therefore need
   * not wait for those members' copies. This works even if `holderEpoch` cannot show which copy is newer, as after a
   * crash.
   */
  readonly #predecessor: Listing | undefined;
  /** The former holder whose in-sync backup this member was, if any. */
  readonly #backedUp: FormerHolder | undefined;
  #hasSuccessorsCopy = false;

  constructor(parts: MergedParts) {
    const { context, local } = parts;
    const { shard } = local.copy;
    this.#parts = parts;
    const { directory, mesh } = context;
    this.#predecessor = directory
      .giversTo(mesh.membership.address, shard)
      .map((address) => directory.copiesOf(shard).get(address))
      .find(isServed);
    this.hasJournalCopy = local.copy.isRecovered;
    this.hasUnfinished = local.isFed && !local.isCurrent;
    if (local.listed?.state === "current") this.#merged.add(local.listed);
    const { isCurrent, channel, round = 0 } = local;
    if (isCurrent && channel !== undefined) this.#backedUp = { address: channel.address, round };
  }

  get hasCurrent(): boolean {
    return this.#merged.size > 0;
  }

  /** Whether a former holder's own copy is merged. */
  get hasServedCopy(): boolean {
    return this.#merged.values().some(isServed);
  }

  /**
   * Whether another holder has served the shard since this one did. The other members then ignore this holder's epoch,
   * so it may go on only in a new one.
   */
  get wasReplaced(): boolean {
    const { local, latestCopies } = this.#parts;
    return this.#hasSuccessorsCopy || latestCopies.isReplaced(local.copy.shard, local.holderEpoch);
  }

  onReplaced(): void {
    this.#hasSuccessorsCopy = true;
  }

  onNewEpoch(): void {
    this.#hasSuccessorsCopy = false;
  }

  add(listing: Listing | undefined, isRecovered: boolean): void {
    this.hasJournalCopy ||= isRecovered;
    if (listing === undefined) return;
    const { local, latestCopies } = this.#parts;
    if (listing.state === "current") this.#merged.add(listing);
    else this.hasUnfinished ||= listing.isFed;
    const hadHolder = listing.state === "current" || listing.isFed;
    if (local.isCurrent && hadHolder)
      this.#hasSuccessorsCopy ||= !latestCopies.isReplaced(local.copy.shard, listing.holderEpoch);
  }

  /**
   * Whether calls to the shard must wait until this holder has merged the given member's copy, which may have newer
   * writes. An unresponsive member's copy is not awaited if this holder has served and was not replaced, or if a copy
   * that is at least as recent has been merged. A blocked member's copy is not awaited if the previous holder handed the
   * shard over and its copy has been merged.
   */
  mustWaitFor({ mayHaveNewerWrites, address, formerListing }: RemoteCopy): boolean {
    if (!mayHaveNewerWrites) return false;
    const { context, local, isSilent } = this.#parts;
    const hasSucceeded = this.#predecessor && this.#hasHoldersCopy(this.#predecessor);
    if (hasSucceeded && context.directory.excluded.has(address)) return false;
    const isCovered =
      formerListing !== undefined && [...this.#merged].some((each) => covers(each, formerListing));
    const isLatest = local.isCurrent && !this.wasReplaced;
    return !(isSilent(address) && (isLatest || isCovered));
  }

  /**
   * Whether the given member was a backup of a former holder whose own copy is merged, or may still be. That copy has all
   * acknowledged writes. If the member's further writes were merged, their retries would get results that never held.
   */
  hasOnlyUndoneWrites({ formerListing: listing }: RemoteCopy): boolean {
    if (listing?.isFed !== true) return false;
    const { context, local } = this.#parts;
    const { side, directory } = context;
    const former = this.#backedUp;
    const hasGoneOnAlone = local.isCurrent && !side.ignoresSplits;
    if (hasGoneOnAlone && former !== undefined && wasAdoptedBeside(listing, former.round)) {
      const { address } = former;
      if (side.isSilent(address) || directory.copiesOf(local.copy.shard).has(address)) return true;
    }
    return this.#hasHoldersCopy(listing);
  }

  #hasHoldersCopy({ holderEpoch }: Listing): boolean {
    return [...this.#merged].some((each) => each.holderEpoch === holderEpoch && isServed(each));
  }
}
