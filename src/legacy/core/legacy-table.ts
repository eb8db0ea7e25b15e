// The table of legacy members, excluding this peer. Live members have all answered this peer directly. Dead members are
// remembered for a while. Every change goes through this table, which emits the member events.

import type { Limits } from "../../base/core/limits.js";
import { type Fingerprint, RecordSum } from "../../base/core/members/fingerprint.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import { type Random, randomIndex } from "../../base/core/random.js";
import { AWAY_MS } from "../../base/core/timing/shared-timing.js";
import type { Member, MemberEvent } from "../../membership/core/table/member.js";
import { memberUpdated } from "../../membership/core/table/member.js";
import { legacyMemberOf, type MemberEntry, newEntry } from "./legacy-entry.js";
import { type Claim, comparePrecedence } from "./precedence.js";
import { Rotation } from "./rotation.js";
import type { SharedPeers } from "./shared-peers.js";

/** A change of one member's record, as reported to `onRecordChange`. */
export interface RecordChange {
  readonly address: string;
  /** The previous record; undefined if the member was not live. */
  readonly before: PeerRecord | undefined;
  /** The new record; undefined if the member is no longer live. */
  readonly after: PeerRecord | undefined;
  /** True if the member was listed as dead when the table applied this update. */
  readonly wasDead: boolean;
}

export interface LegacyTableOptions {
  /** Our own address, which is never in the table. */
  readonly own: string;
  readonly limits: Limits;
  readonly onEvent: (event: MemberEvent) => void;
  /** Called for every change of a record, including changes that emit no member event. */
  readonly onRecordChange?: ((change: RecordChange) => void) | undefined;
  /** An initial member list that is shared with other tables. This table stores only its differences from that list. */
  readonly base?: SharedPeers | undefined;
}

export class LegacyTable {
  readonly rotation: Rotation;
  readonly #own: string;
  readonly #limits: Limits;
  readonly #onEvent: (event: MemberEvent) => void;
  readonly #onRecordChange: ((change: RecordChange) => void) | undefined;
  readonly #base: SharedPeers | undefined;
  /**
   * The addresses for which the initial list shared between tables (`#base`) must be ignored: members that this table
   * has changed or removed, and this peer itself.
   */
  readonly #overridden = new Set<string>();
  /**
   * The live members that are not in the initial list shared between tables (`#base`), or that differ from their entry
   * there.
   */
  readonly #live = new Map<string, MemberEntry>();
  /** The failed and left members, in the order in which they died. */
  readonly #dead = new Map<string, MemberEntry>();
  /**
   * Live members that have not answered since this machine slept or stalled. Their records are not sent to other peers,
   * because they may have died during that time and been forgotten by the rest of the cluster.
   */
  readonly #unconfirmedAfterSleep = new Set<string>();
  readonly #sum = new RecordSum();

  constructor({ own, limits, onEvent, onRecordChange, base }: LegacyTableOptions) {
    this.#own = own;
    this.#limits = limits;
    this.#onEvent = onEvent;
    this.#onRecordChange = onRecordChange;
    this.#base = base;
    this.rotation = new Rotation(base, own);
    if (base === undefined) return;
    this.#sum.addSum(base.sum);
    const ownInBase = base.entries.get(own);
    if (ownInBase === undefined) return;
    this.#overridden.add(own);
    this.#sum.subtract(ownInBase.claim.record);
  }

  get liveCount(): number {
    const inBase = this.#base === undefined ? 0 : this.#base.entries.size - this.#overridden.size;
    return inBase + this.#live.size;
  }

  /** Whether the number of live members, including this peer, has reached `maxMembers`. */
  get isFull(): boolean {
    return this.liveCount + 1 >= this.#limits.maxMembers;
  }

  get deadCount(): number {
    return this.#dead.size;
  }

  /** The fingerprint of the live members' records together with our own. */
  fingerprint(own: PeerRecord): Fingerprint {
    return this.#sum.fingerprintWith(own);
  }

  get(address: string): MemberEntry | undefined {
    return this.live(address) ?? this.#dead.get(address);
  }

  live(address: string): MemberEntry | undefined {
    const shared = this.#base?.entries.get(address);
    if (shared !== undefined && !this.#overridden.has(address)) return shared;
    return this.#live.get(address);
  }

  liveAddresses(): string[] {
    return Array.from(this.#liveEntries(), (entry) => entry.address);
  }

  /** Yields a snapshot of each live member, and with "all" of each dead member too. */
  *snapshots(include: "live" | "all"): Generator<Member> {
    for (const entry of this.#liveEntries()) yield legacyMemberOf(entry);
    if (include === "all") for (const entry of this.#dead.values()) yield legacyMemberOf(entry);
  }

  /** Appends the live members' records to `records`, except those for which `isWithheld` returns true. */
  appendRecords(records: PeerRecord[], isWithheld: (record: PeerRecord) => boolean): void {
    for (const record of this.#base?.records ?? []) {
      if (!this.#overridden.has(record.address) && !isWithheld(record)) records.push(record);
    }
    for (const { claim } of this.#live.values()) {
      if (!isWithheld(claim.record)) records.push(claim.record);
    }
  }

  /** Records that the member has answered our call, which moves it to the end of the round-robin order of exchanges. */
  touch(address: string, now: number): void {
    if (this.live(address) === undefined) return;
    this.#unconfirmedAfterSleep.delete(address);
    this.rotation.touch(address, now);
  }

  /**
   * Called after this machine slept or stalled for `forMs`. After a long pause, we stop sending the records of members
   * that have not answered since `sinceMs`, until those members answer again. They may have died during the pause, and
   * a legacy peer that receives a dead member's record lists that member for ever.
   */
  onAway(forMs: number, sinceMs: number): void {
    if (forMs < AWAY_MS) return;
    for (const address of this.liveAddresses()) {
      const heardAtMs = this.rotation.lastContactMs(address) ?? Number.NEGATIVE_INFINITY;
      if (heardAtMs < sinceMs) this.#unconfirmedAfterSleep.add(address);
    }
  }

  withoutUnheard(records: readonly PeerRecord[]): readonly PeerRecord[] {
    if (this.#unconfirmedAfterSleep.size === 0) return records;
    return records.filter(({ address }) => !this.#unconfirmedAfterSleep.has(address));
  }

  /** Picks a dead member uniformly at random. */
  pickDead(random: Random): string | undefined {
    if (this.#dead.size === 0) return undefined;
    const index = randomIndex(this.#dead.size, random);
    return Array.from(this.#dead.keys())[index];
  }

  /**
   * Adds a new or returning member that has answered us. Returns false if the table is full, or if the address is our
   * own.
   */
  join(address: string, claim: Claim): boolean {
    if (this.isFull || address === this.#own) return false;
    const dead = this.#dead.get(address);
    this.#dead.delete(address);
    const entry = newEntry(address, claim);
    if (dead !== undefined) entry.ceiling = raisedCeiling(dead, claim.record);
    this.#live.set(address, entry);
    this.#sum.add(claim.record);
    const wasDead = dead !== undefined;
    this.#onRecordChange?.({ address, before: undefined, after: claim.record, wasDead });
    this.rotation.addUntouched(address);
    this.#onEvent({ type: "member-joined", member: legacyMemberOf(entry) });
    return true;
  }

  /**
   * Stores the record that a live member sent about itself, even if its version is lower than the stored version. In
   * that case the stored version becomes the entry's `ceiling`: we distrust records of this member that other peers
   * relay, up to that version.
   *
   * Exception: a delayed answer does not replace a newer record that arrived during the call. `askedVersion` is the
   * version that we had stored when the call began. An answer counts as delayed if its version is at least
   * `askedVersion`, but below the stored version.
   */
  adoptFirstHand(held: MemberEntry, record: PeerRecord, askedVersion: number): void {
    const claim: Claim = { record, source: "first-hand" };
    if (comparePrecedence(claim, held.claim) === 0) return;
    const isOvertaken =
      record.version < held.claim.record.version && record.version >= askedVersion;
    if (isOvertaken) return;
    const entry = this.#writable(held);
    entry.ceiling = raisedCeiling(entry, record);
    this.#setClaim(entry, claim);
  }

  /** Stores a relayed record that `judgeRelayed` accepted. */
  acceptRelayed(held: MemberEntry, record: PeerRecord): void {
    this.#setClaim(this.#writable(held), { record, source: "relayed" });
  }

  /**
   * Records whether the member was reported to be leaving. A member with this flag is marked as left, and not as
   * failed, when it stops answering.
   */
  setSaidToLeave(held: MemberEntry, saidToLeave: boolean): void {
    if (held.saidToLeave !== saidToLeave) this.#writable(held).saidToLeave = saidToLeave;
  }

  /** Marks a live member as failed, or as left if its leave was announced. */
  remove(address: string, reason: string, now: number): void {
    const held = this.live(address);
    if (held === undefined) return;
    const entry = this.#writable(held);
    const before = entry.claim.record;
    this.#live.delete(address);
    this.#sum.subtract(before);
    this.#onRecordChange?.({ address, before, after: undefined, wasDead: false });
    this.rotation.remove(address);
    this.#unconfirmedAfterSleep.delete(address);
    entry.status = entry.saidToLeave ? "left" : "failed";
    entry.deadAtMs = now;
    this.#dead.set(address, entry);
    const member = legacyMemberOf(entry);
    this.#onEvent(
      entry.status === "left"
        ? { type: "member-left", member }
        : { type: "member-failed", member, reason },
    );
    this.#forgetDead((_, count) => count > this.#limits.maxDeadMembers);
  }

  /** Forgets the members that died before `beforeMs`. */
  forgetDeadBefore(beforeMs: number): void {
    this.#forgetDead((entry) => entry.deadAtMs < beforeMs);
  }

  *failed(): Generator<Readonly<MemberEntry>> {
    for (const entry of this.#dead.values()) if (entry.status === "failed") yield entry;
  }

  forget(address: string): void {
    this.#dead.delete(address);
  }

  *#liveEntries(): Generator<MemberEntry> {
    for (const entry of this.#base?.entries.values() ?? []) {
      if (!this.#overridden.has(entry.address)) yield entry;
    }
    yield* this.#live.values();
  }

  /**
   * Returns an entry that may be modified. An entry from the initial list that several tables share is first replaced
   * by a private copy (copy on write).
   */
  #writable(entry: MemberEntry): MemberEntry {
    if (this.#base?.entries.get(entry.address) !== entry) return entry;
    const copy = { ...entry };
    this.#overridden.add(entry.address);
    this.#live.set(entry.address, copy);
    return copy;
  }

  #setClaim(entry: MemberEntry, claim: Claim): void {
    const [before, after] = [entry.claim.record, claim.record];
    const previous = before.name === after.name ? undefined : legacyMemberOf(entry);
    this.#sum.subtract(before);
    this.#sum.add(after);
    this.#onRecordChange?.({ address: entry.address, before, after, wasDead: false });
    entry.claim = claim;
    if (previous !== undefined) this.#onEvent(memberUpdated(previous, legacyMemberOf(entry)));
  }

  #forgetDead(isExpired: (oldest: MemberEntry, count: number) => boolean): void {
    for (const entry of this.#dead.values()) {
      if (!isExpired(entry, this.#dead.size)) return;
      this.#dead.delete(entry.address);
    }
  }
}

/**
 * Computes an entry's new `ceiling` after a member has sent us its own `record`. Records of that member that other
 * peers relay are distrusted up to the ceiling's version. If `record` is older than the stored record or conflicts with
 * it, the ceiling rises to the stored version. If `record` is above the ceiling, the ceiling is reset to -1.
 */
function raisedCeiling(entry: MemberEntry, record: PeerRecord): number {
  const held = entry.claim.record;
  const fell =
    record.version < held.version || (record.version === held.version && record.name !== held.name);
  const ceiling = fell ? Math.max(entry.ceiling, held.version) : entry.ceiling;
  return record.version > ceiling ? -1 : ceiling;
}
