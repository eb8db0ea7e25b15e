// The table of all members that a peer knows, including itself: live members, and tombstones of members that failed or
// left. Every incoming record is merged here, and every resulting change is reported as a `TableChange`.

import type { Limits } from "../../../base/core/limits.js";
import type { Fingerprint } from "../../../base/core/members/fingerprint.js";
import type { MemberRecord } from "./member-record.js";
import { mergeRecords, sameMemberRecord } from "./merge.js";
import { isOneOff, isWitness } from "./one-off.js";
import { hashOf } from "./record-hash.js";
import { FULL_MESH_MEMBERS, NeighbourSearch, overlayOf } from "./rings.js";
import type { SharedMembers } from "./shared-members.js";
import { type CodedSymbol, Sketch } from "./sketch.js";
import { KEPT_SYMBOLS, TableDigest } from "./table-digest.js";
import { newEntry, type TableEntry } from "./table-entry.js";
import { Tombstones } from "./tombstones.js";

/**
 * The largest metadata that is kept for display after a member has died. The size is limited because tombstones last
 * for a day by default, and do not count against `maxMetadataOfAllBytes`.
 */
const MAX_LAST_METADATA_BYTES = 16_384;

/** A change of one member's entry. */
export interface TableChange {
  readonly address: string;
  /** The previous record; undefined for an unknown member. */
  readonly before: MemberRecord | undefined;
  /** The new record; undefined if the entry was removed from the table. */
  readonly after: MemberRecord | undefined;
  /** Whether the member was listed as live before the change. */
  readonly wasListed: boolean;
  /** Whether the member is listed as live after the change. */
  readonly isListed: boolean;
  /** Why the member was removed from the list, as human-readable text. */
  readonly reason: string;
}

export interface MembershipTableOptions {
  readonly own: MemberRecord;
  readonly limits: Limits;
  /** Initial members, shared with other tables. They include our own record. */
  readonly base?: SharedMembers | undefined;
  readonly onChange: (change: TableChange) => void;
}

/** A peer's member records, with the digest and the neighbour set that are derived from them. */
export class MembershipTable {
  readonly #digest = new TableDigest();
  readonly #own: string;
  readonly #limits: Limits;
  readonly #base: SharedMembers | undefined;
  readonly #onChange: (change: TableChange) => void;
  /**
   * The addresses whose initial entry this table has replaced or removed. The initial entries (`#base`) are shared with
   * other tables, so they are not modified in place.
   */
  readonly #overridden = new Set<string>();
  readonly #entries = new Map<string, TableEntry>();
  readonly #dead = new Tombstones();
  readonly #unreachable = new Set<string>();
  #liveCount = 0;
  /** The other listed members that are not witnesses. */
  readonly #bystanders = new Set<string>();
  #neighbours: Set<string> | undefined;
  /**
   * Caches our nearest neighbours on each hash ring. To decide whether a new member becomes a neighbour, we then
   * compare it only with these members.
   */
  #between:
    | { readonly neighbours: ReadonlySet<string>; readonly search: NeighbourSearch }
    | undefined;
  /** True if at least one of our neighbours is known only from other peers' reports, and has not answered us yet. */
  #isNeighbourUnproven = false;
  /** Increases whenever {@link neighbours} may have changed, because members were listed, unlisted or suspected. */
  listVersion = 0;

  constructor({ own, limits, base, onChange }: MembershipTableOptions) {
    this.#own = own.address;
    this.#limits = limits;
    this.#base = base;
    this.#onChange = onChange;
    if (base !== undefined) {
      this.#digest.addSum(base.sum);
      this.#liveCount = base.entries.size;
    }
    this.#replace(this.get(own.address), own, false);
  }

  /** The number of members that are neither dead nor unreachable, including this peer. */
  get liveCount(): number {
    return this.own.status === "live" ? this.#liveCount : this.#liveCount + 1;
  }

  /** The number of other listed members that are witnesses. */
  get witnessCount(): number {
    return this.liveCount - this.#bystanders.size - 1;
  }

  /** Whether no witness is listed, apart from this peer. */
  get isAlone(): boolean {
    return this.witnessCount === 0;
  }

  /** Applies {@link isWitness} to an address. A peer that is not in the table yet counts as a witness. */
  isWitness(address: string | undefined): boolean {
    return address === undefined || isWitness(this.get(address)?.record);
  }

  /** Whether the address belongs to a one-off member, live or dead. */
  isOneOff(address: string): boolean {
    return isOneOff(this.get(address)?.record);
  }

  get deadCount(): number {
    return this.#dead.size;
  }

  get fingerprint(): Fingerprint {
    return this.#digest.fingerprint;
  }

  get payloadBytes(): number {
    return this.#digest.payloadBytes;
  }

  /**
   * Returns the first `length` symbols of an invertible Bloom lookup table (IBLT) over all member records. Another peer
   * uses them to compute how its records differ from ours.
   */
  symbols(length: number): readonly CodedSymbol[] {
    if (length <= KEPT_SYMBOLS) return this.#digest.sketch.symbols.slice(0, length);
    const sketch = new Sketch(length);
    for (const record of this.records()) sketch.add(hashOf(record).item);
    return sketch.symbols;
  }

  /**
   * True if our own record says that we are dead, and we have not refuted that yet. While it is true, we declare no
   * other member failed.
   */
  get isDeclaredFailed(): boolean {
    return this.own.status !== "live";
  }

  /** Our own record. */
  get own(): MemberRecord {
    const entry = this.get(this.#own);
    if (entry === undefined) throw new Error("a table always holds its owner");
    return entry.record;
  }

  get(address: string): TableEntry | undefined {
    const held = this.#entries.get(address);
    if (held !== undefined) return held;
    return this.#overridden.has(address) ? undefined : this.#base?.entries.get(address);
  }

  /**
   * True if we hold no live record for this address. If another peer then reports a live member there, that member may
   * not exist, so the report needs extra checks.
   */
  isNew(address: string): boolean {
    const entry = this.get(address);
    return entry === undefined || entry.record.status !== "live";
  }

  /** Returns the member's entry if the member is live and not marked unreachable, and otherwise undefined. */
  live(address: string): TableEntry | undefined {
    const entry = this.get(address);
    return entry !== undefined && isListed(entry) ? entry : undefined;
  }

  /**
   * All entries of the table. Anti-entropy exchanges call this method when two lists differ, so it must be fast. It
   * returns the map's own iterator, and uses a slower generator only if the table is built on a shared list of initial
   * members (`#base`).
   */
  entries(): Iterable<TableEntry> {
    return this.#base === undefined ? this.#entries.values() : this.#withBase(this.#base);
  }

  *#withBase(base: SharedMembers): Generator<TableEntry> {
    for (const entry of base.entries.values()) {
      if (!this.#overridden.has(entry.address)) yield entry;
    }
    yield* this.#entries.values();
  }

  /** All records, tombstones included. */
  records(): MemberRecord[] {
    const records: MemberRecord[] = [];
    for (const { record } of this.entries()) records.push(record);
    return records;
  }

  /** The addresses of failed and unreachable members, which may come back. */
  failed(): string[] {
    const failed = [...this.#unreachable];
    for (const address of this.#dead.addresses) {
      if (this.get(address)?.record.status === "failed") failed.push(address);
    }
    return failed;
  }

  /**
   * Merges a record into the table, and returns the resulting record if the table changed. Returns undefined if the
   * record contained nothing newer, or if a limit prevents storing it. `isDoubted` means that the record declares the
   * member failed, but the member's watchers did not agree on that.
   */
  merge(record: MemberRecord, reason = "", isDoubted = false): MemberRecord | undefined {
    const entry = this.get(record.address);
    if (entry === undefined) {
      if (record.status === "live" && this.isFull) return undefined;
      if (record.status !== "live" && this.#isExcess(record)) return undefined;
      this.#replace(undefined, record, isDoubted, reason);
      return record;
    }
    const merged = mergeRecords(entry.record, record);
    if (sameMemberRecord(merged, entry.record)) return undefined;
    const isBack = merged.status === "live" && entry.record.status !== "live";
    if (isBack && this.isFull && record.address !== this.#own) return undefined;
    this.#replace(entry, merged, isDoubted, reason);
    return merged;
  }

  /** True when no more live members can be listed. */
  get isFull(): boolean {
    return this.#liveCount >= this.#limits.maxMembers;
  }

  /**
   * Whether this record's metadata fits within `maxMetadataOfAllBytes` if it replaces the stored record. Half of that
   * budget is shared, first come, first served. The other half is divided into `maxMembers` equal parts, one reserved
   * for each member.
   */
  hasRoomForMetadata(record: MemberRecord): boolean {
    if (record.metadata.size === 0) return true;
    const held = this.get(record.address)?.record;
    // A record that contains nothing newer than ours changes nothing, so accept it early and avoid hashing it. Many
    // peers send us such duplicates.
    if (held !== undefined && mergeRecords(held, record) === held) return true;
    const { maxMembers, maxMetadataOfAllBytes } = this.#limits;
    const { payloadBytes: metadataBytes } = hashOf(record);
    const shared = maxMetadataOfAllBytes / 2;
    if (metadataBytes <= shared / maxMembers) return true;
    const growth = metadataBytes - (held === undefined ? 0 : hashOf(held).payloadBytes);
    return growth <= 0 || this.payloadBytes + growth <= shared;
  }

  /**
   * Marks a member as unreachable, which removes it from our list, or clears that mark. The change is local, and no
   * other peer is notified.
   */
  setUnreachable(address: string, isUnreachable: boolean, reason = ""): void {
    const entry = this.get(address);
    if (entry === undefined || entry.isUnreachable === isUnreachable) return;
    // Ignore a dead member. It is already unlisted and is redialled as a dead member, so it needs no unreachable mark.
    if (entry.record.status !== "live") return;
    const wasListed = isListed(entry);
    const own = this.#changeable(entry);
    own.isUnreachable = isUnreachable;
    if (isUnreachable) this.#unreachable.add(address);
    else this.#unreachable.delete(address);
    this.#onListed(own, wasListed, own.record, reason);
  }

  /** Relists a member that has answered. A one-off peer assumes that an outage has ended, and relists all members. */
  onReached(address: string): void {
    if (!this.#unreachable.has(address)) return;
    if (this.isWitness(this.#own)) this.setUnreachable(address, false);
    else this.setAllReachable();
  }

  /** Relists all unreachable members. */
  setAllReachable(): void {
    for (const address of this.#unreachable) this.setUnreachable(address, false);
  }

  setSuspected(address: string, isSuspected: boolean): void {
    const entry = this.get(address);
    if (entry === undefined || entry.isSuspected === isSuspected) return;
    this.#changeable(entry).isSuspected = isSuspected;
    this.#neighbours = undefined;
    this.listVersion += 1;
  }

  /**
   * Marks a member as known only from other peers' reports, with no direct contact yet, or clears that mark. See
   * `newcomers.ts`.
   */
  setUnproven(address: string, isUnproven: boolean): void {
    const entry = this.get(address);
    if (entry === undefined || entry.isUnproven === isUnproven) return;
    this.#changeable(entry).isUnproven = isUnproven;
    const isMatter = isUnproven ? this.#neighbours?.has(address) : this.#isNeighbourUnproven;
    if (isMatter !== true) return;
    this.#neighbours = undefined;
    this.listVersion += 1;
  }

  /** Forgets the tombstones that have expired by `nowMinutes`. */
  forgetExpired(nowMinutes: number): void {
    for (const { address } of this.#dead.expiredBy(nowMinutes)) {
      const entry = this.get(address);
      if (entry !== undefined) this.#forget(entry);
    }
  }

  /** Forgets all other members whose record matches, and returns their addresses. */
  forgetWhere(isForgotten: (record: MemberRecord) => boolean, reason: string): string[] {
    const addresses = Array.from(this.entries())
      .filter(({ address, record }) => address !== this.#own && isForgotten(record))
      .map(({ address }) => address);
    for (const address of addresses) {
      this.setUnreachable(address, true, reason);
      const entry = this.get(address);
      if (entry !== undefined) this.#forget(entry);
    }
    return addresses;
  }

  /**
   * Overwrites our own record, bypassing the merge rules, so the new record may have a lower generation or version.
   * Used when the current record's generation is so far in the future that no peer would accept it.
   */
  restate(record: MemberRecord): void {
    this.#replace(this.get(this.#own), record, false);
  }

  /** Forgets the tombstones beyond the limit, earliest expiry first. */
  forgetExcess(): void {
    while (this.#dead.size > this.#limits.maxDeadMembers) {
      const entry = this.get(this.#dead.first?.address ?? "");
      if (entry === undefined) return;
      this.#forget(entry);
    }
  }

  /**
   * Whether a new tombstone would be evicted immediately because `maxDeadMembers` is reached. If so, `merge` rejects
   * it. The answer must not depend on earlier evictions, or peers with different histories would never agree on the set
   * of tombstones.
   */
  #isExcess(record: MemberRecord): boolean {
    return this.#dead.size >= this.#limits.maxDeadMembers && this.#dead.isBeforeAll(record);
  }

  /** True if the member is listed and not suspected, so that it may be a neighbour. */
  isEligible(address: string): boolean {
    const entry = this.get(address);
    return entry !== undefined && isEligible(entry);
  }

  /**
   * The members that we link to: our nearest unsuspected members on each hash ring, or all unsuspected members in a
   * full mesh. A neighbour that has never answered us may not exist. In that case the set also includes the neighbours
   * that we would have without such members.
   */
  neighbours(): ReadonlySet<string> {
    const own = this.get(this.#own);
    if (own === undefined) return new Set();
    this.#neighbours ??= this.#neighboursOfOurs(own);
    return this.#neighbours;
  }

  /**
   * The overlay graph according to our member list: maps each live, unsuspected member to its neighbours on the rings.
   */
  overlay(): ReadonlyMap<string, Iterable<string>> {
    return overlayOf(Array.from(this.entries()).filter(isEligible));
  }

  #neighboursOfOurs(own: TableEntry): Set<string> {
    const neighbours = this.neighboursOf(own);
    const isUnproven = (address: string) => this.get(address)?.isUnproven === true;
    this.#isNeighbourUnproven = [...neighbours].some(isUnproven);
    if (!this.#isNeighbourUnproven) return neighbours;
    for (const address of this.#provenNeighbours(own)) neighbours.add(address);
    return neighbours;
  }

  /** The neighbours that we would have if we ignored the members that are known only from other peers' reports. */
  #provenNeighbours(own: TableEntry): Iterable<string> {
    const isProven = (entry: TableEntry) => isEligible(entry) && !entry.isUnproven;
    const few: string[] = [];
    for (const entry of this.entries()) {
      if (isProven(entry) && entry !== own) few.push(entry.address);
      if (few.length >= FULL_MESH_MEMBERS) return this.#nearest(own, isProven);
    }
    return few;
  }

  /** The neighbours of a member, which are also its watchers. The member itself need not be listed as live. */
  neighboursOf(around: TableEntry): Set<string> {
    if (this.#liveCount <= FULL_MESH_MEMBERS) return this.#allBut(around.address);
    return this.#nearest(around, isEligible);
  }

  /** A member's watchers, except this peer, suspected members, and members that are not witnesses. */
  otherWatchersOf(address: string): Set<string> {
    const entry = this.get(address);
    const watchers = entry === undefined ? new Set<string>() : this.neighboursOf(entry);
    watchers.delete(this.#own);
    for (const bystander of this.#bystanders) watchers.delete(bystander);
    return watchers;
  }

  #nearest(around: TableEntry, isOffered: (entry: TableEntry) => boolean): Set<string> {
    const search = new NeighbourSearch(around);
    this.#base?.offerNearest(search, around, (entry) => {
      return !this.#overridden.has(entry.address) && isOffered(entry);
    });
    for (const entry of this.#entries.values()) if (isOffered(entry)) search.offer(entry);
    return search.addresses;
  }

  #allBut(address: string): Set<string> {
    const addresses = new Set<string>();
    for (const entry of this.entries()) if (isEligible(entry)) addresses.add(entry.address);
    addresses.delete(address);
    return addresses;
  }

  #replace(
    held: TableEntry | undefined,
    record: MemberRecord,
    isDoubted: boolean,
    reason = "",
  ): void {
    const before = held?.record;
    const wasListed = held !== undefined && isListed(held);
    const entry = held === undefined ? newEntry(record) : this.#changeable(held);
    if (held === undefined) this.#entries.set(record.address, entry);
    if (record.status === "live") entry.lastMetadata = undefined;
    else if (before?.status === "live" && hashOf(before).payloadBytes <= MAX_LAST_METADATA_BYTES) {
      entry.lastMetadata = before.metadata;
    }
    entry.record = record;
    entry.isDoubted = isDoubted;
    // A newer record proves that some peer has reached the member, so stop treating the member as unreachable.
    entry.isUnreachable = false;
    this.#unreachable.delete(record.address);
    if (before !== undefined) this.#digest.subtract(before);
    this.#digest.add(record);
    // Our own record is never a tombstone: a peer does not forget itself.
    const isOwn = record.address === this.#own;
    if (record.status === "live" || isOwn) this.#dead.delete(record.address);
    else this.#dead.set(record);
    this.#onListed(entry, wasListed, before, reason);
  }

  #forget(entry: TableEntry): void {
    this.#changeable(entry);
    this.#entries.delete(entry.address);
    this.#dead.delete(entry.address);
    this.#unreachable.delete(entry.address);
    this.#digest.subtract(entry.record);
    const { address, record: before } = entry;
    this.#onChange({
      address,
      before,
      after: undefined,
      wasListed: false,
      isListed: false,
      reason: "",
    });
  }

  #onListed(
    entry: TableEntry,
    wasListed: boolean,
    before: MemberRecord | undefined,
    reason: string,
  ): void {
    const listed = isListed(entry);
    if (listed !== wasListed) {
      this.#liveCount += listed ? 1 : -1;
      this.#updateNeighbours(entry, listed);
    }
    const { address, record: after } = entry;
    if (listed && !isWitness(after) && address !== this.#own) this.#bystanders.add(address);
    else this.#bystanders.delete(address);
    this.#onChange({ address, before, after, wasListed, isListed: listed, reason });
  }

  /**
   * Invalidates the cached neighbours if necessary: if a new member is nearer than a current neighbour, or a removed
   * member was a neighbour.
   */
  #updateNeighbours(entry: TableEntry, listed: boolean): void {
    const neighbours = this.#neighbours;
    if (neighbours === undefined) return;
    const isMatter = listed
      ? this.#comesBetween(entry, neighbours)
      : // In a full mesh every member is a neighbour, so any removal matters.
        this.#liveCount <= FULL_MESH_MEMBERS || neighbours.has(entry.address);
    if (!isMatter) return;
    this.#neighbours = undefined;
    this.listVersion += 1;
  }

  #comesBetween(entry: TableEntry, neighbours: ReadonlySet<string>): boolean {
    if (this.#liveCount <= FULL_MESH_MEMBERS + 1) return true;
    const own = this.get(this.#own);
    if (own === undefined) return false;
    if (this.#between?.neighbours !== neighbours) {
      this.#between = { neighbours, search: new NeighbourSearch(own) };
      for (const address of neighbours) this.#between.search.offer(this.get(address) ?? own);
    }
    return this.#between.search.offer(entry);
  }

  /** Returns an entry that this table may modify. An entry from the shared list of initial members is copied first. */
  #changeable(entry: TableEntry): TableEntry {
    if (this.#base?.entries.get(entry.address) !== entry) return entry;
    const copy = { ...entry };
    this.#overridden.add(entry.address);
    this.#entries.set(entry.address, copy);
    return copy;
  }
}

function isListed(entry: TableEntry): boolean {
  return entry.record.status === "live" && !entry.isUnreachable;
}

function isEligible(entry: TableEntry): boolean {
  return isListed(entry) && !entry.isSuspected;
}
