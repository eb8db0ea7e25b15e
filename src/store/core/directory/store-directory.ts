// A read-only view of one store in the registry: its holders, and which member has a copy of which shard.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Owners } from "../../../registry/core/registry-index.js";
import type { ShardDirectory } from "../../../shards/core/shard-directory.js";
import type { Candidacy, Claim, GroupId } from "../../../shards/core/shard-entries.js";
import { claimKey } from "../../../shards/core/shard-entries.js";
import type { Exclusion } from "../liveness/exclusion.js";
import { NO_EXCLUSION } from "../liveness/exclusion.js";
import type { HolderNotice } from "../model/holder-notice.js";
import { NO_NOTICE, noticeIn } from "../model/holder-notice.js";
import { machineOf } from "../model/site.js";

/**
 * The registry table with one entry for each member that holds a store and is not leaving. The key is the store's name,
 * and the value is the member's options for it.
 */
export const HOLDERS_TABLE = "store-holders";
/**
 * The registry table with one entry for each copy of a shard. A shard has the same key here as in the table of claims.
 */
export const COPIES_TABLE = "store-copies";
/**
 * The registry table with one entry for each member that is loading or keeping a journal, or is waiting for other
 * members' journals. The key is the store's name.
 */
export const JOURNALS_TABLE = "store-journals";
/** The registry table with one entry for each member that is low on memory. The key is the store's name. */
export const SHORTAGES_TABLE = "store-shortages";
/**
 * The registry table with one entry for each member whose call timeout is so short that a call could time out while it
 * waits for a cache lease to expire. The key is the store's name.
 */
export const SHORT_TIMEOUTS_TABLE = "store-hurried";
/**
 * The registry table in which each holder publishes its status, such as its capacity and its shard moves (see
 * {@link HolderNotice}). The key is the store's name.
 */
export const NOTICES_TABLE = "store-moves";
/** The registry table in which a holder lists the shards that it keeps closed because their copies are old. */
export const OLD_COPIES_TABLE = "store-old-copies";
/** The registry table with one entry for each member that is accepting a store's old copies for an operator. */
export const ACCEPTING_TABLE = "store-accepting";
/** The registry table in which a holder names the members that have the latest copies of shards, during a split. */
export const LATEST_COPIES_TABLE = "store-latest-copies";
/** The registry table in which each holder names its machine, as far as it knows it. The key is the store's name. */
export const MACHINES_TABLE = "store-machines";

/** The restrictions that a member announces when it is low on memory, and that the shards' holders must observe. */
export interface Shortage {
  /** The maximum size of each shard copy that the member keeps. It applies only to a store that evicts values. */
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
 * The states in which the registry lists a copy:
 * - `partial`: the copy has only some of the records;
 * - `whole`: it had all records at some time, but may be out of date;
 * - `current`: the shard's holder serves from it, or it is a backup in sync with that holder.
 */
const COPY_STATES = ["partial", "whole", "current"] as const;

/**
 * The size limit of the cache of decoded registry entries that describe shard copies. It is large enough for the copies
 * of all shards during a move.
 */
const MAX_DECODED_LISTINGS = 512;

/** The registry entry in which a member describes its copy of one shard. */
export interface Listing {
  /**
   * Identifies the holder that last took control of the copy. A holder picks a new number each time it opens the shard.
   */
  readonly holderEpoch: number;
  /**
   * Numbers the request (an `adopt` frame) with which the shard's holder made this copy its backup. The number
   * increases within one `holderEpoch`. Undefined if the copy is the holder's own, or if no holder controls it.
   */
  readonly round: number | undefined;
  readonly state: (typeof COPY_STATES)[number];
  /** Whether the copy has received data as a backup of this holder. Its holder had merged the copy before that. */
  readonly isFed: boolean;
  /** Set by a serving holder while none of its backups has all earlier writes. */
  readonly unsynced?: Unsynced | undefined;
}

/** Where a shard's earlier writes are, until one of its holder's backups is in sync. */
export interface Unsynced {
  /** A backup that was adopted after this `round`, and is listed as current, has all writes. */
  readonly afterRound: number;
  /** The former backups that still have the writes, beside the holder. */
  readonly others: readonly string[];
}

export interface DirectorySources {
  readonly registry: Pick<Registry, "ownersOf">;
  readonly shards: ShardDirectory;
  metadataOf(address: string, key: "zone" | "machine"): string | undefined;
}

/** Returns the name of the store that a shard group belongs to, or an empty string for any other group. */
export function storeNameIn(group = ""): string {
  return group.startsWith("store/") ? group.slice("store/".length) : "";
}

/**
 * Whether the registry entry describes the copy at a shard's holder, rather than at a backup, and that holder has
 * started to serve calls.
 */
export function isServed(listing: Listing | undefined): boolean {
  return listing?.state === "current" && listing.round === undefined;
}

export function encodeListing({ holderEpoch, state, round, isFed, unsynced }: Listing): Uint8Array {
  const fields = [holderEpoch, state, round ?? 0];
  if (unsynced) return encodeFields([...fields, false, unsynced.afterRound, ...unsynced.others]);
  return encodeFields(isFed && state !== "current" ? [...fields, true] : fields);
}

function decodeListing(text: string): Listing {
  const [holderEpoch, state, round, isFed, afterRound, ...others] = fieldsIn(text);
  return {
    // Clamp `holderEpoch`, because the next holder derives its own number from this value, and that number must still
    // fit into a frame.
    holderEpoch:
      typeof holderEpoch === "number" ? Math.abs(Math.trunc(holderEpoch)) % 2 ** 52 || 0 : 0,
    round: typeof round === "number" && round !== 0 ? round : undefined,
    state: COPY_STATES.find((each) => each === state) ?? "partial",
    isFed: isFed === true || (state === "current" && Boolean(round)),
    unsynced:
      typeof afterRound === "number" ? { afterRound, others: others.map(String) } : undefined,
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

/** The cluster-wide state of one store, as this member sees it in the registry. */
export class StoreDirectory {
  /** The memory shortages that members have announced in the registry, by member address. */
  shortages: ReadonlyMap<string, Shortage> = new Map();
  readonly name: string;
  readonly group: GroupId;
  readonly #sources: DirectorySources;
  /** The status that each holder has published, such as its capacity and its shard moves, by address. */
  readonly #notices = new Map<string, HolderNotice>();
  /** A cache of decoded registry entries that describe copies, keyed by their encoded text. */
  readonly #listings = new Map<string, Listing>();
  #takers: ReadonlySet<string> = new Set();
  /**
   * The weights, holders and excluded members from which `#takers` was last computed, joined into a string to detect
   * changes.
   */
  #weights = "";
  #areTakersStale = true;
  /** The holders that were willing to take shards at some time. */
  #workers: ReadonlySet<string> = new Set();
  /** The shard for which {@link hasAllCopies} last returned false. The next check starts at this shard. */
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

  /** The members that hold this store and are not leaving, each with its options for the store. */
  get holders(): Owners {
    return this.#sources.registry.ownersOf(HOLDERS_TABLE, this.name);
  }

  get journals(): Owners {
    return this.#sources.registry.ownersOf(JOURNALS_TABLE, this.name);
  }

  get latestCopies(): Owners {
    return this.#sources.registry.ownersOf(LATEST_COPIES_TABLE, this.name);
  }

  /** All members that hold this store, including those that are leaving. */
  get candidates(): ReadonlyMap<string, Candidacy> {
    return this.#sources.shards.candidatesOf(this.group);
  }

  get hasLeaver(): boolean {
    return this.candidates.size > this.holders.size;
  }

  /** Whether any member is willing to take a shard. */
  get hasTaker(): boolean {
    return [...this.candidates.keys()].some((address) => this.weightOf(address) > 0);
  }

  /**
   * The members that are willing to claim a shard. Members that are still joining or whose application keeps failing
   * have only a `reserveWeight`, and are included only if no other member is willing. The getter returns a new set
   * whenever a holder, a weight or the set of blocked holders has changed, so callers can compare it by identity.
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
    this.#workers = new Set([...candidates.keys()].filter((at) => this.hasWorked(at)));
    const all = [...candidates.keys()].filter((at) => this.weightOf(at) > 0 && !excluded.has(at));
    const healthy = all.filter((address) => candidates.get(address)?.weight !== 0);
    this.#takers = new Set(healthy.length > 0 ? healthy : all);
    return this.#takers;
  }

  get excluded(): ReadonlySet<string> {
    return this.#exclusion.excluded;
  }

  get isReplaceable(): boolean {
    return this.#exclusion.isReplaceable;
  }

  /**
   * Sets which holders may not hold shards because their event loops are blocked. Call it whenever a holder or a
   * holder's weight has changed. Returns true if the excluded members have changed.
   */
  setExclusion(exclusion: Exclusion): boolean {
    const { excluded } = this.#exclusion;
    this.#exclusion = exclusion;
    this.#areTakersStale = true;
    return [...excluded].join() !== [...exclusion.excluded].join();
  }

  noticeOf(address: string): HolderNotice {
    return this.#notices.get(address) ?? NO_NOTICE;
  }

  onNoticeChanged(address: string): void {
    const text = this.#sources.registry.ownersOf(NOTICES_TABLE, this.name).get(address);
    if (text === undefined) this.#notices.delete(address);
    else this.#notices.set(address, noticeIn(text));
  }

  get acceptsOldCopies(): boolean {
    return this.#sources.registry.ownersOf(ACCEPTING_TABLE, this.name).size > 0;
  }

  /** The shards that stay closed because their copies are old. */
  get oldShards(): unknown[] {
    return [...this.#sources.registry.ownersOf(OLD_COPIES_TABLE, this.name).values()].flatMap(
      fieldsIn,
    );
  }

  get hasShortTimeout(): boolean {
    return this.#sources.registry.ownersOf(SHORT_TIMEOUTS_TABLE, this.name).size > 0;
  }

  /**
   * Reloads the members' memory shortages from the registry. Returns true if the set of members that refuse copies has
   * changed, which may move a shard or a backup.
   */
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

  /** Whether the member refuses new copies, and does not already have a complete copy of this shard. */
  lacksRoom(address: string, shard: number): boolean {
    if (this.shortages.get(address)?.refusesCopies !== true) return false;
    return (this.copiesOf(shard).get(address)?.state ?? "partial") === "partial";
  }

  claimsOf(shard: number): ReadonlyMap<string, Claim> {
    return this.#sources.shards.claimsOf(this.group, shard);
  }

  /**
   * The members that still have the shard open although another holder has taken it over. A voluntary hand-over passes
   * the claim's `origin` on to the next holder, but a takeover does not. So these members are recognised by an `origin`
   * that differs from the current holder's.
   */
  replacedHoldersOf(shard: number): string[] {
    const claims = this.claimsOf(shard);
    if (claims.size < 2) return [];
    const atMs = claims.get(this.holderOf(shard) ?? "")?.origin?.atMs;
    return [...claims].flatMap(([address, { state, origin }]) =>
      state === "open" && origin?.atMs !== atMs ? address : [],
    );
  }

  /** The members that are handing the shard over to the member at `address`. */
  giversTo(address: string, shard: number): string[] {
    const atMs = this.claimOf(shard, address)?.origin?.atMs;
    return [...this.claimsOf(shard)].flatMap(([at, { origin }]) =>
      at !== address && origin !== undefined && origin.atMs === atMs ? at : [],
    );
  }

  /**
   * Whether all other holders of the store know that the member at `address` is a holder too. They then wait for its
   * confirmation when they claim a shard.
   */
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

  /** Whether some running member has a complete copy of the shard. */
  hasCompleteCopy(shard: number): boolean {
    return this.copiesOf(shard)
      .values()
      .some(({ state }) => state !== "partial");
  }

  /**
   * Returns the shard's replication state. `unbacked` means that the holder serves the shard, but no responsive backup
   * is in sync, or some member still has a stale copy.
   */
  stateOf(shard: number): "closed" | "unbacked" | "backed" {
    const copies = this.copiesOf(shard);
    for (const address of this.excluded) copies.delete(address);
    const holder = this.holderOf(shard) ?? "";
    const own = copies.get(holder);
    if (own?.state !== "current") return "closed";
    const { silent } = this.noticeOf(holder);
    let currentCount = 0;
    for (const [address, { holderEpoch, state }] of copies) {
      // A third copy that is still being transferred does not leave the shard without a backup, because the holder
      // keeps its existing backup until then.
      if (holderEpoch !== own.holderEpoch || state === "whole") return "unbacked";
      if (state === "current" && !silent.includes(address)) currentCount += 1;
    }
    return currentCount > 1 ? "backed" : "unbacked";
  }

  /** Whether every shard is open, and has a backup if at least two holders are not excluded. */
  hasAllCopies(shardCount: number): boolean {
    const needsBackup = this.holders.size - this.excluded.size > 1;
    for (let left = shardCount; left > 0; left -= 1) {
      const state = this.stateOf(this.#lackingShard);
      if (state === "closed" || (state === "unbacked" && needsBackup)) return false;
      this.#lackingShard = (this.#lackingShard + 1) % shardCount;
    }
    return true;
  }

  /** Whether a member that is away may have a copy that the store lacks. */
  mayNeed(address: string, shardCount: number): boolean {
    if (!this.hasAllCopies(shardCount)) return true;
    // The copies of a member that has just crashed are still listed.
    return Array.from({ length: shardCount }).some((_, shard) => this.copiesOf(shard).has(address));
  }

  /**
   * Whether the store is stable: every shard is open and has the backup that it needs, and no holder reports a pending
   * move.
   */
  isAtRest(shardCount: number): boolean {
    return !this.isMoving && this.hasAllCopies(shardCount);
  }

  /** Whether a holder reports a pending move. */
  get isMoving(): boolean {
    for (const [address, { isMoving }] of this.#notices)
      if (isMoving && !this.excluded.has(address)) return true;
    return false;
  }

  placeOf(address: string): { zone: string | undefined; machine: string } {
    const { metadataOf, registry } = this.#sources;
    const detected = registry.ownersOf(MACHINES_TABLE, this.name).get(address);
    const machine = machineOf(address, metadataOf(address, "machine") || detected);
    return { zone: metadataOf(address, "zone"), machine };
  }

  /**
   * The member's weight in shard placement, or 0 if it accepts no work. A member that is still joining, or whose
   * application keeps failing, has only a fallback weight (`reserveWeight`), which is returned instead.
   */
  weightOf(address: string): number {
    const candidacy = this.candidates.get(address);
    return candidacy?.weight || candidacy?.reserveWeight || 0;
  }

  /** Whether this member has seen the holder take work. It tells a holder that shuts down from one that still starts. */
  hasWorked(address: string): boolean {
    return this.weightOf(address) > 0 || this.#workers.has(address);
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
