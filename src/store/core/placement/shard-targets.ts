// Decides, for the claim protocol, which member should hold each shard of a store. Members with the same view of the
// cluster reach the same answer.
//
// Invariant: a serving shard stays where it is until its holder names a successor, fails, or is excluded as blocked.

import type { Placement } from "../../../shards/core/placement.js";
import { isHeld } from "../../../shards/core/shard-entries.js";
import type { Listing } from "../directory/store-directory.js";
import { isServed, type StoreDirectory } from "../directory/store-directory.js";
import type { Site } from "../model/site.js";
import { deal, leastOf, tieBreakerOf } from "./loads.js";
import { siteHashOf } from "./sites.js";

/** Computes which member should hold each shard of one store. */
export class ShardTargets implements Placement {
  readonly arriving = new Set<number>();
  readonly #directory: StoreDirectory;
  readonly #shardCount: number;
  /**
   * The initial holder of each shard of a new store, and the set of members willing to take shards (`takers`) for which
   * that assignment was computed.
   */
  #dealt: { takers: ReadonlySet<string>; addresses: (string | undefined)[] } | undefined;

  /**
   * The cached target holder of each shard. The cache is valid only while the members willing to take shards (`takers`)
   * and their memory shortages are unchanged.
   */
  #cachedTargets:
    | { takers: unknown; shortages: unknown; targets: Map<number, string | undefined> }
    | undefined;

  constructor(directory: StoreDirectory, shardCount: number) {
    this.#directory = directory;
    this.#shardCount = shardCount;
  }

  get excluded(): ReadonlySet<string> {
    return this.#directory.excluded;
  }

  setArriving(shard: number, isArriving: boolean): void {
    if (isArriving) this.arriving.add(shard);
    else this.arriving.delete(shard);
  }

  /**
   * Invalidates the cached choice of which member should hold a shard. Called when the claims on the shard change, when
   * its copies change, or when its holder names a successor.
   */
  onShardChanged(shard: number): void {
    this.#cachedTargets?.targets.delete(shard);
  }

  targetOf(shard: number): string | undefined {
    const { takers, shortages } = this.#directory;
    if (takers.size === 0) return undefined;
    if (this.#cachedTargets?.takers !== takers || this.#cachedTargets.shortages !== shortages)
      this.#cachedTargets = { takers, shortages, targets: new Map() };
    const { targets } = this.#cachedTargets;
    // Bypass the cache if several members claim the shard. The winning claim also depends on which of those members
    // have stalled, and the cache does not track that.
    if (!targets.has(shard) || this.#directory.claimsOf(shard).size > 1)
      targets.set(shard, this.#find(shard));
    return targets.get(shard);
  }

  #find(shard: number): string | undefined {
    const directory = this.#directory;
    const { takers } = directory;
    const copies = directory.copiesOf(shard);
    const claimant = this.#claimantOf(shard);
    if (isServed(copies.get(claimant))) {
      const successor = this.successorOf(claimant, shard);
      return successor !== undefined && takers.has(successor) ? successor : claimant;
    }
    const whole = [...copies].filter(([at, { state }]) => state !== "partial" && takers.has(at));
    if (whole.some(([address]) => address === claimant)) return claimant;
    const [best, listing] = leastOf(whole, (a, b) => this.#compare(a, b, shard)) ?? [];
    // If a member is still opening a new shard, leave the shard at that member, even if only the backup's copy is
    // visible so far. The backup's registry entry may arrive before the holder's own entry.
    const opener = this.#dealtTo(shard) ?? "";
    const isOpening = !copies.has(opener) && directory.claimOf(shard, opener) !== undefined;
    if (isOpening && listing?.state === "current" && !directory.lacksRoom(opener, shard))
      return opener;
    const fetcher = best ?? (takers.has(claimant) ? claimant : this.#dealtTo(shard));
    return fetcher === undefined || directory.lacksRoom(fetcher, shard) ? undefined : fetcher;
  }

  successorOf(holder: string, shard: number): string | undefined {
    return this.#directory.noticeOf(holder).successors.get(shard);
  }

  declines(address: string, shard: number): boolean {
    return this.#directory.lacksRoom(address, shard);
  }

  hasData(address: string, shard: number): boolean {
    return this.#directory.copiesOf(shard).get(address)?.state === "current";
  }

  willHandOver(address: string, shard: number): boolean {
    const directory = this.#directory;
    const { takers } = directory;
    if (takers.has(address)) return false;
    return [...takers].some((taker) => !directory.lacksRoom(taker, shard));
  }

  /**
   * Returns the member that holds the shard, or else the member that is handing it over, or an empty string if there is
   * neither.
   */
  #claimantOf(shard: number): string {
    const { excluded } = this;
    const holder = this.#directory.holderOf(shard);
    if (holder !== undefined && !excluded.has(holder)) return holder;
    const claims = [...this.#directory.claimsOf(shard)].filter(([at]) => !excluded.has(at));
    const [address = ""] =
      claims.find(([, claim]) => isHeld(claim)) ??
      claims.find(([, { state }]) => state === "moving") ??
      [];
    return address;
  }

  /**
   * A comparator for members' copies of a shard, as the registry describes them. It sorts the most recent copy first.
   */
  #compare([a, first]: [string, Listing], [b, second]: [string, Listing], shard: number): number {
    const recencyOf = ({ state, round = 0 }: Listing): number =>
      state === "current" ? 1 + round : 0;
    const order = recencyOf(second) - recencyOf(first);
    return order || tieBreakerOf(this.#siteOf(a), shard) - tieBreakerOf(this.#siteOf(b), shard);
  }

  #dealtTo(shard: number): string | undefined {
    const { takers } = this.#directory;
    if (this.#dealt?.takers !== takers) {
      const sites = Array.from(takers, (address) => this.#siteOf(address));
      const addresses = deal(sites, this.#shardCount).map((site) => site?.address);
      this.#dealt = { takers, addresses };
    }
    return this.#dealt.addresses[shard];
  }

  #siteOf(address: string): Pick<Site, "address" | "hash" | "weight"> {
    const directory = this.#directory;
    return { address, hash: siteHashOf(directory, address), weight: directory.weightOf(address) };
  }
}
