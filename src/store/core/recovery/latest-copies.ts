// Remembers which members had each shard's latest writes, because the registry drops the entries of failed members.
// If all of them are silent, any other copy of the shard may be old, even if its member believes that it is current.
//
// A member that was cut off does not know that its copies were replaced. So the holders that saw the replacement
// publish the members with the latest copies, until the cut-off member has caught up. The larger side of any later
// split includes one of those holders.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { StoreContext } from "../context/store-context.js";
import type { CopyFacts } from "../copy/copy-choice.js";
import type { Listing, StoreDirectory } from "../directory/store-directory.js";
import { isServed, LATEST_COPIES_TABLE } from "../directory/store-directory.js";

/** How many replaced epochs of a shard are remembered, so that the listing of a returning former holder is ignored. */
const MAX_FORMER_EPOCHS = 8;
/** With fewer holders nothing is published, because the smaller side of a split cannot have both copies of a shard. */
const MIN_HOLDERS = 4;

type Context = Pick<StoreContext, "mesh" | "registry" | "directory" | "shardCount" | "side">;

/** The latest state in which this member has seen one shard served. */
class Sighting {
  /** The shard's holder, and then its backups in the order of their adoption. */
  keepers: readonly string[] = [];
  /** While no backup is in sync, the holder and the former backups that have the earlier writes. */
  unsynced: readonly string[] | undefined;
  /** The generations of the processes that were last seen with a copy, by address. */
  readonly generations = new Map<string, number>();
  /** The members that have listed a copy, and that may still have it. */
  readonly owners = new Set<string>();
  /** Whether one of the owners has been silent, and has not caught up since. */
  isContested = false;
  /** The epoch of the keepers, followed by the epochs that it has replaced. */
  #epochs: readonly number[] = [];
  /** The highest round in which a keeper was adopted, and in which any copy was. */
  #round = 0;
  #highestRound = 0;

  /** A take-over needs at least one member of each of these sets. */
  get needed(): (readonly string[])[] {
    return this.unsynced ? [this.keepers, this.unsynced] : [this.keepers];
  }

  isReplaced(epoch: number): boolean {
    return this.#epochs.indexOf(epoch) > 0;
  }

  onServed(holder: string, copies: ReadonlyMap<string, Listing>, directory: StoreDirectory): void {
    const { holderEpoch: epoch, unsynced } = copies.get(holder) as Listing;
    if (this.isReplaced(epoch)) return;
    const droppedRound = unsynced?.afterRound ?? -1;
    const isSynced = ({ holderEpoch, state, round = 0 }: Listing): boolean =>
      holderEpoch === epoch && state === "current" && round > droppedRound;
    const lacksBackup = unsynced !== undefined && !copies.values().some(isSynced);
    this.unsynced = lacksBackup ? [holder, ...unsynced.others] : undefined;
    if (this.#epochs[0] !== epoch) {
      this.#epochs = [epoch, ...this.#epochs.slice(0, MAX_FORMER_EPOCHS)];
      this.#round = 0;
      this.#highestRound = 0;
      this.keepers = [holder];
    }
    for (const { holderEpoch, round = 0 } of copies.values())
      if (holderEpoch === epoch) this.#highestRound = Math.max(this.#highestRound, round);
    // A holder that releases its latest backup drops the earlier ones too.
    const latest = this.keepers.at(-1) as string;
    if (!copies.has(latest) && directory.holders.has(latest)) this.keepers = [holder];
    // The holder replaces the backups that do not answer it.
    const { silent } = directory.noticeOf(holder);
    // The latest backup returns with the same round if only this member took it for failed.
    const isLatest = (round: number): boolean =>
      round > droppedRound && (round > this.#round || round === this.#highestRound);
    // A copy that is `whole` may have been adopted only to be merged and released, so it is not the latest.
    const backups = Array.from(copies, ([address, listing]) => ({
      address,
      ...listing,
      round: listing.state === "whole" ? -1 : (listing.round ?? -1),
    }))
      .filter(
        ({ address, holderEpoch }) =>
          holderEpoch === epoch && address !== holder && !silent.includes(address),
      )
      .filter(({ address, round }) => this.keepers.includes(address) || isLatest(round))
      .sort((a, b) => a.round - b.round);
    if (backups.length === 0) return;
    this.#round = Math.max(this.#round, ...backups.map(({ round }) => round));
    this.keepers = [holder, ...backups.map(({ address }) => address)];
  }
}

/** What one holder knows of the latest copies of a store's shards. */
export class LatestCopies {
  readonly #context: Context;
  readonly #shards: readonly Sighting[];
  readonly #due = new Set<number>();
  #mostHolders = 0;

  constructor(context: Context) {
    this.#context = context;
    this.#shards = Array.from({ length: context.shardCount }, () => new Sighting());
    for (const shard of this.#shards.keys()) this.#due.add(shard);
  }

  onShardChanged(shard: number): void {
    this.#due.add(shard);
  }

  onSideChanged(): void {
    for (const [shard, { isContested }] of this.#shards.entries())
      if (isContested) this.#due.add(shard);
  }

  update(now: number): void {
    if (this.#due.size === 0) return;
    this.#mostHolders = Math.max(this.#mostHolders, this.#context.directory.holders.size);
    let hasNews = false;
    for (const shard of this.#due) hasNews = this.#review(shard) || hasNews;
    this.#due.clear();
    if (hasNews && this.#mostHolders >= MIN_HOLDERS) this.#publish(now);
  }

  /**
   * What has become of the members that had the shard's latest writes. If only the holder is known, its backup has those
   * writes too, and may be any other silent member.
   */
  fateOf(shard: number): CopyFacts["latest"] {
    const { directory, side } = this.#context;
    const sighting = this.#shards[shard] as Sighting;
    const isSilent = (address: string): boolean => this.#isSilent(address);
    const isAway = (address: string): boolean =>
      isSilent(address) || this.#hasEnded(shard, address);
    const published = Array.from(directory.latestCopies.values(), (text) => fieldsIn(text)[shard])
      .filter((each) => Array.isArray(each) && each.length > 0)
      .map((each) => (each as unknown[]).map(String));
    const mayHaveSilentBackup = side.silent.length + directory.excluded.size > 1;
    const isLost = (needed: readonly string[]): boolean =>
      needed.length > 1 || needed === sighting.unsynced
        ? needed.every(isAway)
        : mayHaveSilentBackup && needed.some(isSilent);
    const lost = [...sighting.needed, ...published].filter(isLost).flat();
    if (lost.length === 0) return "present";
    return lost.some(isSilent) ? "silent" : "ended";
  }

  /** Whether this member has seen the shard served in that epoch, and afterwards in another. */
  isReplaced(shard: number, epoch: number): boolean {
    return (this.#shards[shard] as Sighting).isReplaced(epoch);
  }

  /** A take-over does not wait for an excluded holder, so it counts as silent too. */
  #isSilent(address: string): boolean {
    const { directory, side, mesh } = this.#context;
    return (
      side.isSilent(address) ||
      (directory.excluded.has(address) && address !== mesh.membership.address)
    );
  }

  /** A member that leaves hands its copies over first. */
  #hasEnded(shard: number, address: string): boolean {
    const { directory, mesh } = this.#context;
    const { membership } = mesh;
    if (address === membership.address) return false;
    const generation = (this.#shards[shard] as Sighting).generations.get(address) ?? 0;
    if (membership.generationOf(address) > generation && generation > 0) return true;
    const status = membership.statusOf(address);
    return status !== "live" && status !== "left" && !directory.copiesOf(shard).has(address);
  }

  /** Returns true if what this member publishes about the shard may have changed. */
  #review(shard: number): boolean {
    const { directory, side, mesh } = this.#context;
    const sighting = this.#shards[shard] as Sighting;
    const { owners, isContested: wasContested } = sighting;
    const copies = directory.copiesOf(shard);
    const holder = directory.holderOf(shard) ?? "";
    if (isServed(copies.get(holder))) sighting.onServed(holder, copies, directory);
    const [{ generations }, needed] = [sighting, sighting.needed.flat()];
    for (const address of generations.keys())
      if (!needed.includes(address)) generations.delete(address);
    if (isServed(copies.get(holder)))
      for (const address of needed.filter((at) => copies.has(at)))
        generations.set(address, mesh.membership.generationOf(address));
    for (const address of owners)
      if (!copies.has(address) && !side.isSilent(address)) owners.delete(address);
    for (const address of copies.keys()) owners.add(address);
    const isCatchingUp = wasContested && [...owners].some((at) => !sighting.keepers.includes(at));
    sighting.isContested = isCatchingUp || owners.size > copies.size;
    return wasContested || sighting.isContested;
  }

  #publish(now: number): void {
    const { registry, directory } = this.#context;
    const shards = this.#shards.map(({ isContested, keepers }) => (isContested ? keepers : 0));
    if (shards.some(Boolean))
      registry.set(LATEST_COPIES_TABLE, directory.name, encodeFields(shards), now);
    else registry.delete(LATEST_COPIES_TABLE, directory.name, now);
  }
}
