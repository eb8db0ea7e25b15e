// What the registry says about one store: who holds it, and who has a copy of which shard.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Owners } from "../../../registry/core/registry-index.js";
import { OwnerSet } from "../../../routing/core/owner-set.js";
import type { Placement } from "../../../shards/core/placement.js";
import type { ShardDirectory } from "../../../shards/core/shard-directory.js";
import type { Candidacy, Claim, GroupId } from "../../../shards/core/shard-entries.js";
import { claimKey, shardHashOf } from "../../../shards/core/shard-entries.js";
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
/** One entry for each holder with a {@link ProbationNotice}. The key is the name. */
export const PROBATION_TABLE = "store-probation";

/** A member on probation `declines` shards. That is void while some holder finds the store `too-large` for one member. */
export type ProbationNotice = "declines" | "too-large";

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

/** What a member announces about one of its copies. */
export interface Listing {
  /** Names the holder that adopted the copy last, for as long as the shard stays open there. */
  readonly holderEpoch: number;
  /** Rises with each adoption in an epoch; 0 at the holder. */
  readonly round: number;
  readonly state: (typeof COPY_STATES)[number];
}

/** A member that may be a backup. */
interface Place {
  readonly address: string;
  readonly host: string;
  readonly zone: string | undefined;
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

export function encodeListing({ holderEpoch, state, round }: Listing): Uint8Array {
  return encodeFields([holderEpoch, state, round]);
}

function decodeListing(text: string): Listing {
  const [holderEpoch, state, round] = fieldsIn(text);
  return {
    holderEpoch: typeof holderEpoch === "number" ? holderEpoch : 0,
    round: typeof round === "number" ? round : 0,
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
export class StoreDirectory implements Placement {
  readonly arriving = new Set<number>();
  /** By address. */
  shortages: ReadonlyMap<string, Shortage> = new Map();
  readonly name: string;
  readonly group: GroupId;
  readonly #sources: DirectorySources;
  /** The holders that take work, and the others. */
  #order: readonly OwnerSet[] = [];
  readonly #backups = new Map<number, readonly string[]>();
  #avoided: ReadonlySet<string> = new Set();
  /** The shard at which {@link hasAllCopies} last failed, and looks first. */
  #lackingShard = 0;
  #exclusion = NO_EXCLUSION;

  constructor(name: string, sources: DirectorySources) {
    this.name = name;
    this.group = `store/${name}`;
    this.#sources = sources;
    this.onShortagesChanged();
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

  /** Whether some member would take a shard. */
  get hasTaker(): boolean {
    return [...this.candidates.values()].some((candidacy) => weightOf(candidacy) > 0);
  }

  get excluded(): ReadonlySet<string> {
    return this.#exclusion.excluded;
  }

  get isReplaceable(): boolean {
    return this.#exclusion.isReplaceable;
  }

  /** Returns true if that may move a shard. */
  setExclusion(exclusion: Exclusion): boolean {
    const { dialect, excluded } = this.#exclusion;
    this.#exclusion = exclusion;
    return dialect !== exclusion.dialect || [...excluded].join() !== [...exclusion.excluded].join();
  }

  setArriving(shard: number, isArriving: boolean): void {
    if (isArriving) this.arriving.add(shard);
    else this.arriving.delete(shard);
  }

  get #probations(): Owners {
    return this.#sources.registry.ownersOf(PROBATION_TABLE, this.name);
  }

  hasProbationNotice(notice: ProbationNotice): boolean {
    return [...this.#probations.values()].some((text) => fieldsIn(text)[0] === notice);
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

  declines(address: string, shard: number): boolean {
    const isOnlyBackup = this.#probations.has(address) && !this.hasProbationNotice("too-large");
    return (
      this.#exclusion.dialect.heedsPlacement && (isOnlyBackup || this.lacksRoom(address, shard))
    );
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

  holderOf(shard: number): string | undefined {
    return this.#sources.shards.holderOf(this.group, shard);
  }

  claimOf(shard: number, address: string): Claim | undefined {
    return this.claimsOf(shard).get(address);
  }

  copiesOf(shard: number): Map<string, Listing> {
    const owners = this.#sources.registry.ownersOf(COPIES_TABLE, claimKey(this.group, shard));
    return new Map(Array.from(owners, ([address, text]) => [address, decodeListing(text)]));
  }

  /** `unbacked`: the holder has every copy merged, but no other member has all of it. */
  stateOf(shard: number): "closed" | "unbacked" | "backed" {
    const copies = this.copiesOf(shard);
    for (const address of this.excluded) copies.delete(address);
    const own = copies.get(this.holderOf(shard) ?? "");
    if (own?.state !== "current") return "closed";
    const all = [...copies.values()];
    const current = all.filter(
      ({ holderEpoch, state }) => holderEpoch === own.holderEpoch && state === "current",
    );
    return current.length > 1 && current.length === all.length ? "backed" : "unbacked";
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

  /** Names the members that this one should not choose as backups. Returns true if that may change a backup. */
  avoid(addresses: readonly string[]): boolean {
    if (
      addresses.length === this.#avoided.size &&
      addresses.every((each) => this.#avoided.has(each))
    )
      return false;
    this.#avoided = new Set(addresses);
    this.#backups.clear();
    return true;
  }

  /** To be called when a holder or a candidacy has changed. Returns true if that may change a backup. */
  onHoldersChanged(): boolean {
    const before = this.#order;
    this.#order = [this.#ownerSet(true), this.#ownerSet(false)];
    if (this.#order.every(({ epoch }, index) => epoch === before[index]?.epoch)) return false;
    this.#backups.clear();
    return true;
  }

  /**
   * The members that could be the shard's backup, the best first: in another zone, on another host, not avoided, and
   * next in the shard's order, so that it takes over with its own copy. Those that take no work come last.
   */
  backupsOf(shard: number, holder: string): readonly string[] {
    const backups = this.#backups.get(shard) ?? this.#rank(shard, holder);
    this.#backups.set(shard, backups);
    return backups;
  }

  #rank(shard: number, holder: string): string[] {
    const own = this.#placeOf(holder);
    const distanceOf = ({ address, host, zone }: Place): number =>
      4 * Number(zone !== own.zone) +
      2 * Number(host !== own.host) +
      Number(!this.#avoided.has(address));
    return this.#order.flatMap((set) =>
      set
        .ranked(shardHashOf(this.group, shard))
        .filter((address) => address !== holder)
        .map((address) => this.#placeOf(address))
        .sort((a, b) => distanceOf(b) - distanceOf(a))
        .map(({ address }) => address),
    );
  }

  #placeOf(address: string): Place {
    const { metadataOf } = this.#sources;
    const host = metadataOf(address, "machine") || address.slice(0, address.lastIndexOf(":"));
    return { address, host, zone: metadataOf(address, "zone") };
  }

  #ownerSet(isWorking: boolean): OwnerSet {
    return new OwnerSet(
      [...this.holders.keys()].flatMap((address) => {
        const candidacy = this.candidates.get(address);
        const weight = weightOf(candidacy);
        if (this.excluded.has(address) || weight > 0 !== isWorking) return [];
        return { address, id: candidacy?.id, weight: weight || 1 };
      }),
    );
  }
}

/** A member in its quiet period still keeps copies, and takes the shards that no other member takes. */
function weightOf(candidacy: Candidacy | undefined): number {
  return candidacy?.weight || candidacy?.reserveWeight || 0;
}
