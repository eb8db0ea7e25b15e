// Handles what others say about peers, this one included. Such a record is only a claim: it can update a live
// member or trigger a dial, and nothing else.

import type { PeerRecord } from "../base/record.js";
import { judgeRelayed } from "./acceptance-rule.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { LegacyState } from "./legacy-state.js";
import { mergeClaims } from "./precedence.js";

/** Takes in relayed records. */
export class ThirdPartyRecords {
  readonly #state: LegacyState;
  /** What was relayed of the addresses in the dial queue that are no members. */
  readonly #candidates = new Map<string, PeerRecord>();

  constructor(state: LegacyState) {
    this.#state = state;
  }

  /** What was relayed of an address that waits for its dial. */
  candidate(address: string): PeerRecord | undefined {
    return this.#candidates.get(address);
  }

  /** The dial of that address has ended. */
  forgetCandidate(address: string): void {
    this.#candidates.delete(address);
  }

  /** Takes in a record that someone other than its owner may have sent. */
  learn(record: PeerRecord, now: number): void {
    const { own, members, natives, rejections } = this.#state;
    if (record.address === own.record.address) return this.#onSaidOfSelf(record);
    // They tell of themselves, and better.
    if (natives?.lists(record.address)) return;
    const entry = members.get(record.address);
    if (entry?.status === "live") this.#onLive(entry, record, now);
    else if (record.deleted) return;
    else if (entry === undefined && members.isFull) rejections.add("members-full", record.address);
    // Of one that is dead too: where nobody answers, that record is out of date, and who holds it is told.
    else this.#dialWith(record, now);
  }

  /** There is a reason to dial that address. */
  suggestDial(address: string, now: number): void {
    const evicted = this.#state.dials.suggest(address, now);
    if (evicted === undefined) return;
    this.#candidates.delete(evicted);
    this.#state.rejections.add("candidates-full", evicted);
  }

  /** We raise our version above what is said of us. */
  #onSaidOfSelf(record: PeerRecord): void {
    const { own, counters } = this.#state;
    this.#rejectIfOutOfRange(record);
    if (own.refute(record)) counters.refutations += 1;
  }

  /** An address that is no live member: it is listed only after it has answered us. */
  #dialWith(record: PeerRecord, now: number): void {
    const { dials } = this.#state;
    const isOutOfRange = this.#rejectIfOutOfRange(record);
    this.suggestDial(record.address, now);
    // Not remembered when absurd: an address that answers a ping only is listed as remembered here.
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
