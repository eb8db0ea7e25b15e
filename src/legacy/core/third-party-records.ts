// Handles relayed records: what other peers report about a third peer, or about this peer. Such a record is unverified,
// so it never adds or removes a member. It can only update a live member, trigger a dial, or be refuted.

import type { PeerRecord } from "../../base/core/members/record.js";
import { judgeRelayed } from "./acceptance-rule.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { LegacyState } from "./legacy-state.js";
import { mergeClaims } from "./precedence.js";

export class ThirdPartyRecords {
  readonly #state: LegacyState;
  /**
   * Records that other peers have relayed about addresses that are not live members yet, and that we have queued for a
   * dial. Only the newest record of each address is kept.
   */
  readonly #candidates = new Map<string, PeerRecord>();

  constructor(state: LegacyState) {
    this.#state = state;
  }

  candidate(address: string): PeerRecord | undefined {
    return this.#candidates.get(address);
  }

  forgetCandidate(address: string): void {
    this.#candidates.delete(address);
  }

  learn(record: PeerRecord, now: number): void {
    const { own, members, natives, rejections } = this.#state;
    if (record.address === own.record.address) return this.#onOwnRecord(record);
    // Ignore the legacy record if its member is live and speaks the native protocol, which gives us more reliable
    // information about that member.
    if (natives?.lists(record.address)) return;
    const entry = members.get(record.address);
    if (entry?.status === "live") this.#onLive(entry, record, now);
    else if (record.deleted) return;
    else if (entry === undefined && members.isFull) rejections.add("members-full", record.address);
    // Dial the address even if our table lists the member as dead. If the dial fails, the received record was stale.
    // For a native member, we then send a tombstone to the legacy peers that still list it.
    else this.#addCandidate(record, now);
  }

  suggestDial(address: string, now: number): void {
    const evicted = this.#state.dials.suggest(address, now);
    if (evicted === undefined) return;
    this.#candidates.delete(evicted);
    this.#state.rejections.add("candidates-full", evicted);
  }

  /**
   * Handles a record about this peer that another peer has relayed. If necessary, refutes the record by raising our own
   * version.
   */
  #onOwnRecord(record: PeerRecord): void {
    const { own, counters } = this.#state;
    this.#rejectIfOutOfRange(record);
    if (own.refute(record)) counters.refutations += 1;
  }

  /** Queues a dial to a reported address. The address becomes a member only after it has answered us. */
  #addCandidate(record: PeerRecord, now: number): void {
    const { dials } = this.#state;
    const isOutOfRange = this.#rejectIfOutOfRange(record);
    this.suggestDial(record.address, now);
    // Do not store a record whose version is out of range. Otherwise the address could become a member with that bad
    // record, because the stored record is used when the address answers only a ping.
    if (isOutOfRange || !dials.has(record.address)) return;
    const held = this.#candidates.get(record.address);
    this.#candidates.set(record.address, held === undefined ? record : newer(held, record));
  }

  #onLive(entry: MemberEntry, record: PeerRecord, now: number): void {
    const { limits, members, rejections } = this.#state;
    const heldVersion = entry.claim.record.version;
    if (record.deleted) {
      if (record.version <= heldVersion) return;
      if (!this.#rejectIfOutOfRange(record)) members.setSaidToLeave(entry, true);
      this.suggestDial(record.address, now);
      return;
    }
    const acceptance = judgeRelayed(entry, record, limits);
    if (acceptance === "ignore") return;
    if (acceptance === "accept") return members.acceptRelayed(entry, record);
    const isOutOfRange = this.#rejectIfOutOfRange(record);
    const isJump = record.version > heldVersion + limits.maxVersionJump;
    if (isJump && !isOutOfRange) rejections.add("version-jump", record.address);
    this.suggestDial(record.address, now);
  }

  #rejectIfOutOfRange(record: PeerRecord): boolean {
    const isOutOfRange = record.version > this.#state.limits.maxVersion;
    if (isOutOfRange) this.#state.rejections.add("version-out-of-range", record.address);
    return isOutOfRange;
  }
}

function newer(a: PeerRecord, b: PeerRecord): PeerRecord {
  return mergeClaims({ record: a, source: "relayed" }, { record: b, source: "relayed" }).record;
}
