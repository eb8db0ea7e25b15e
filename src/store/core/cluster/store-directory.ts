// What the registry says about one store: who holds it, and who has a copy of which shard.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Owners } from "../../../registry/core/registry-index.js";
import type { ShardDirectory } from "../../../shards/core/shard-directory.js";
import type { Candidacy, Claim, GroupId } from "../../../shards/core/shard-entries.js";
import { claimKey } from "../../../shards/core/shard-entries.js";
import type { Dialect } from "../compat/dialect.js";
import { PROBATION_TABLE } from "../compat/hashed-probation.js";
import type { HolderNotice } from "../model/holder-notice.js";
import { NO_NOTICE, noticeIn } from "../model/holder-notice.js";
import type { Exclusion } from "./exclusion.js";
import { NO_EXCLUSION } from "./exclusion.js";

/** One entry for each member that holds a store and is not leaving. The key is the name, the value its options. */
export const HOLDERS_TABLE = "store-holders";
/** One entry for each copy. The key is that of a claim. */
export const COPIES_TABLE = "store-copies";
/** One entry for each member that has loaded its journal, or waits for others. The key is the name. */
export const JOURNALS_TABLE = "store-journals";
/** One entry for each member whose memory runs short. The key is the name. */
export const SHORTAGES_TABLE = "store-shortages";
/** One entry for each member whose calls cannot wait for a lease to end. The key is the name. */
export const SHORT_TIMEOUTS_TABLE = "store-hurried";
/** One entry for each holder with a {@link HolderNotice}. The key is the name. */
export const NOTICES_TABLE = "store-moves";

/** What a member that is short of memory asks of the holders. */
export interface Shortage {
  /** In a store that evicts: the bound on each of its copies. */
  readonly maxCopyBytes: number;
  readonly refusesWrites: boolean;
  readonly refusesCopies: boolean;
}

export const NO_SHORTAGE: Shortage = {
  maxCopyBytes: Infinity,
  refusesWrites: false,
  refusesCopies: false,
};

/**
 * - `partial`: the copy has only some of the records;
 * - `whole`: it once had all;
 * - `current`: it has all records of its epoch.
 */
const COPY_STATES = ["partial", "whole", "current"] as const;

/** Room for the copies of all shards during a move. */
const MAX_DECODED_LISTINGS = 512;

/** What a member announces about one of its copies. */
export interface Listing {
  /** Names the holder that adopted the copy last, for as long as the shard stays open there. */
  readonly holderEpoch: number;
  /** Rises with each adoption in an epoch. Undefined for a member's own copy, which no other has adopted. */
  readonly round: number | undefined;
  readonly state: (typeof COPY_STATES)[number];
}

/** What a directory reads. */
export interface DirectorySources {
  readonly registry: Pick<Registry, "ownersOf">;
  readonly shards: ShardDirectory;
  metadataOf(address: string, key: "zone" | "machine"): string | undefined;
}

/** The name of the store whose shards these are. It is empty for any other group. */
export function storeNameIn(group = ""): string {
  return group.startsWith("store/") ? group.slice("store/".length) : "";
}

/** Whether it is the copy of a holder that has begun to serve. */
export function isServed(listing: Listing | undefined): boolean {
  return listing?.state === "current" && listing.round === undefined;
}

export function encodeListing({ holderEpoch, state, round }: Listing): Uint8Array {
  return encodeFields([holderEpoch, state, round ?? 0]);
}

function decodeListing(text: string): Listing {
  const [holderEpoch, state, round] = fieldsIn(text);
  return {
    // The next epoch is derived from it, and must still fit into a frame.
    holderEpoch:
      typeof holderEpoch === "number" ? Math.abs(Math.trunc(holderEpoch)) % 2 ** 52 || 0 : 0,
    round: typeof round === "number" && round !== 0 ? round : undefined,
    state: COPY_STATES.find((each) => each === state) ?? "partial",
  };
}

export function encodeShortage({
  maxCopyBytes,
  refusesWrites,
  refusesCopies,
}: Shortage): Uint8Array {
  return encodeFields([maxCopyBytes, refusesWrites, refusesCopies]);
}

function decodeShortage(text: string): Shortage {
  const [maxCopyBytes, refusesWrites, refusesCopies] = fieldsIn(text);
  return {
    maxCopyBytes: typeof maxCopyBytes === "number" ? maxCopyBytes : Infinity,
    refusesWrites: refusesWrites === true,
    refusesCopies: refusesCopies === true,
  };
}

/** One store, as any member sees it. */
export class StoreDirectory {
  /** By address. */
  shortages: ReadonlyMap<string, Shortage> = new Map();
  readonly name: string;
  readonly group: GroupId;
  readonly #sources: DirectorySources;
  /** By address. */
  readonly #notices = new Map<string, HolderNotice>();
  /** By their text. */
  readonly #listings = new Map<string, Listing>();
  #takers: ReadonlySet<string> = new Set();
  /** What the takers were found from. */
  #weights = "";
  #areTakersStale = true;
  /** The shard at which {@link hasAllCopies} last failed, and looks first. */
  #lackingShard = 0;
  #exclusion = NO_EXCLUSION;

  constructor(name: string, sources: DirectorySources) {
    this.name = name;
    this.group = `store/${name}`;
    this.#sources = sources;
    this.onShortagesChanged();
    for (const address of sources.registry.ownersOf(NOTICES_TABLE, name).keys())
      this.onNoticeChanged(address);
  }

  /** The options of each holder that is not leaving. */
  get holders(): Owners {
    return this.#sources.registry.ownersOf(HOLDERS_TABLE, this.name);
  }

  get journals(): Owners {
    return this.#sources.registry.ownersOf(JOURNALS_TABLE, this.name);
  }

  /** The holders, with those that are leaving. */
  get candidates(): ReadonlyMap<string, Candidacy> {
    return this.#sources.shards.candidatesOf(this.group);
  }

  get hasLeaver(): boolean {
    return this.candidates.size > this.holders.size;
  }

  /** Whether some member would take a shard. */
  get hasTaker(): boolean {
    return [...this.candidates.keys()].some((address) => this.weightOf(address) > 0);
  }

  /**
   * The members that would claim a shard. Those in their quiet period do so only if no other does. It is another
   * object whenever a holder, a weight or the exclusion has changed.
   */
  get takers(): ReadonlySet<string> {
    if (!this.#areTakersStale) return this.#takers;
    this.#areTakersStale = false;
    const { candidates, excluded, holders } = this;
    const ofCandidates = Array.from(candidates, ([at, each]) => [
      at,
      each.weight,
      each.reserveWeight,
    ]);
    const weights = [ofCandidates, [...holders.keys()], [...excluded]].join(";");
    if (weights === this.#weights) return this.#takers;
    this.#weights = weights;
    const all = [...candidates.keys()].filter((at) => this.weightOf(at) > 0 && !excluded.has(at));
    const healthy = all.filter((address) => candidates.get(address)?.weight !== 0);
    this.#takers = new Set(healthy.length > 0 ? healthy : all);
    return this.#takers;
  }

  /** What all holders speak. */
  get dialect(): Dialect {
    return this.#exclusion.dialect;
  }

  get excluded(): ReadonlySet<string> {
    return this.#exclusion.excluded;
  }

  get isReplaceable(): boolean {
    return this.#exclusion.isReplaceable;
  }

  /** To be called whenever a holder or a candidacy has changed. Returns true if the exclusion differs. */
  setExclusion(exclusion: Exclusion): boolean {
    const { dialect, excluded } = this.#exclusion;
    this.#exclusion = exclusion;
    this.#areTakersStale = true;
    return dialect !== exclusion.dialect || [...excluded].join() !== [...exclusion.excluded].join();
  }

  get probations(): Owners {
    return this.#sources.registry.ownersOf(PROBATION_TABLE, this.name);
  }

  noticeOf(address: string): HolderNotice {
    return this.#notices.get(address) ?? NO_NOTICE;
  }

  onNoticeChanged(address: string): void {
    const text = this.#sources.registry.ownersOf(NOTICES_TABLE, this.name).get(address);
    if (text === undefined) this.#notices.delete(address);
    else this.#notices.set(address, noticeIn(text));
  }

  get hasShortTimeout(): boolean {
    return this.#sources.registry.ownersOf(SHORT_TIMEOUTS_TABLE, this.name).size > 0;
  }

  /** Returns true if that may move a shard or a backup. */
  onShortagesChanged(): boolean {
    const refusing = (): string =>
      [...this.shortages].flatMap(([address, each]) => (each.refusesCopies ? address : [])).join();
    const before = refusing();
    const owners = this.#sources.registry.ownersOf(SHORTAGES_TABLE, this.name);
    this.shortages = new Map(
      Array.from(owners, ([address, text]) => [address, decodeShortage(text)]),
    );
    return refusing() !== before;
  }

  /** Whether the member takes no more copies, and has no whole one of this shard. */
  lacksRoom(address: string, shard: number): boolean {
    if (this.shortages.get(address)?.refusesCopies !== true) return false;
    return (this.copiesOf(shard).get(address)?.state ?? "partial") === "partial";
  }

  claimsOf(shard: number): ReadonlyMap<string, Claim> {
    return this.#sources.shards.claimsOf(this.group, shard);
  }

  /** The members at which the shard is open although it was taken from them. A hand-over would keep its origin. */
  replacedHoldersOf(shard: number): string[] {
    const claims = this.claimsOf(shard);
    if (claims.size < 2) return [];
    const atMs = claims.get(this.holderOf(shard) ?? "")?.origin?.atMs;
    return [...claims].flatMap(([address, { state, origin }]) =>
      state === "open" && origin?.atMs !== atMs ? address : [],
    );
  }

  /** The members that are handing the shard over to that one. */
  giversTo(address: string, shard: number): string[] {
    const atMs = this.claimOf(shard, address)?.origin?.atMs;
    return [...this.claimsOf(shard)].flatMap(([at, { origin }]) =>
      at !== address && origin !== undefined && origin.atMs === atMs ? at : [],
    );
  }

  /** Whether every holder knows the member as one of them, and so has its claims confirmed by it. */
  isAdmitted(address: string): boolean {
    return this.candidates.get(address)?.isAdmitted === true;
  }

  holderOf(shard: number): string | undefined {
    return this.#sources.shards.holderOf(this.group, shard);
  }

  claimOf(shard: number, address: string): Claim | undefined {
    return this.claimsOf(shard).get(address);
  }

  copiesOf(shard: number): Map<string, Listing> {
    const owners = this.#sources.registry.ownersOf(COPIES_TABLE, claimKey(this.group, shard));
    const copies = new Map<string, Listing>();
    for (const [address, text] of owners) copies.set(address, this.#listingIn(text));
    return copies;
  }

  /** `unbacked`: the holder has every copy merged, but no other member has all of it. */
  stateOf(shard: number): "closed" | "unbacked" | "backed" {
    const copies = this.copiesOf(shard);
    for (const address of this.excluded) copies.delete(address);
    const holder = this.holderOf(shard) ?? "";
    const own = copies.get(holder);
    if (own?.state !== "current") return "closed";
    const { silent } = this.noticeOf(holder);
    let currentCount = 0;
    for (const [address, { holderEpoch, state }] of copies) {
      // A third copy that is on its way takes nothing from a backup. An older release has dropped that backup by then.
      const isArriving = state === "partial" && this.dialect.movesByCopy;
      if (holderEpoch !== own.holderEpoch || (state !== "current" && !isArriving))
        return "unbacked";
      if (state === "current" && !silent.includes(address)) currentCount += 1;
    }
    return currentCount > 1 ? "backed" : "unbacked";
  }

  /** Whether every shard is open, with a backup if two holders exist. */
  hasAllCopies(shardCount: number): boolean {
    const needsBackup = this.holders.size - this.excluded.size > 1;
    for (let left = shardCount; left > 0; left -= 1) {
      const state = this.stateOf(this.#lackingShard);
      if (state === "closed" || (state === "unbacked" && needsBackup)) return false;
      this.#lackingShard = (this.#lackingShard + 1) % shardCount;
    }
    return true;
  }

  /** Whether every shard has its copies, and none is about to move. */
  isAtRest(shardCount: number): boolean {
    for (const [address, { isMoving }] of this.#notices)
      if (isMoving && !this.excluded.has(address)) return false;
    return this.hasAllCopies(shardCount);
  }

  placeOf(address: string): { zone: string | undefined; machine: string } {
    const { metadataOf } = this.#sources;
    const machine = metadataOf(address, "machine") || address.slice(0, address.lastIndexOf(":"));
    return { zone: metadataOf(address, "zone"), machine };
  }

  /** 0 for a member that takes no work. One in its quiet period keeps its weight. */
  weightOf(address: string): number {
    const candidacy = this.candidates.get(address);
    return candidacy?.weight || candidacy?.reserveWeight || 0;
  }

  #listingIn(text: string): Listing {
    const known = this.#listings.get(text);
    if (known !== undefined) return known;
    if (this.#listings.size >= MAX_DECODED_LISTINGS) this.#listings.clear();
    const listing = decodeListing(text);
    this.#listings.set(text, listing);
    return listing;
  }
}
