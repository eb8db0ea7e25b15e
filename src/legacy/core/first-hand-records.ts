// Handles what an answer says about its sender. We list an address once it has answered us. What a peer that we
// dialled says about itself overrides what we held.

import { otherNamesOf } from "../../base/core/address.js";
import { isUnwritten } from "../../base/core/legacy-versions.js";
import type { PeerRecord } from "../../base/core/record.js";
import type { PendingCall } from "./calls.js";
import type { LeaveCalls } from "./leave-calls.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { LegacyState } from "./legacy-state.js";
import type { Claim } from "./precedence.js";
import type { ThirdPartyRecords } from "./third-party-records.js";

export class FirstHandRecords {
  readonly #state: LegacyState;
  readonly #thirdParty: ThirdPartyRecords;
  readonly #leave: LeaveCalls;

  constructor(state: LegacyState, thirdParty: ThirdPartyRecords, leave: LeaveCalls) {
    this.#state = state;
    this.#thirdParty = thirdParty;
    this.#leave = leave;
  }

  /** The answer to an exchange holds the record of the address that we dialled. */
  onRecord(call: PendingCall, record: PeerRecord, now: number): void {
    const { members } = this.#state;
    const { address } = call;
    const entry = members.live(address);
    if (record.deleted) {
      if (entry !== undefined) this.#removeLeft(entry, "said that it leaves", now);
      return;
    }
    if (entry === undefined) {
      this.#join(address, { record, source: "first-hand" }, now);
    } else {
      this.#clearLeaveRumor(entry, call);
      members.adoptFirstHand(entry, record, call.heldVersion);
    }
    members.touch(address, now);
  }

  /**
   * The answer has no record for the address that we dialled, which may be an alias, such as a seed's name. A listed
   * member stays listed: it may be a legacy peer that was told that it is deleted.
   */
  onUnnamed({ address, purpose }: PendingCall, now: number): void {
    const { members, rejections } = this.#state;
    members.touch(address, now);
    if (purpose.type === "dial" && members.live(address) === undefined) {
      rejections.add("alias", address);
    }
  }

  /** A pong carries no record, so a dialled address joins with the record that we held or that was relayed. */
  onPong(call: PendingCall, now: number): void {
    const { members } = this.#state;
    const { address } = call;
    if (members.live(address) === undefined && call.purpose.type === "dial") {
      const record = members.get(address)?.claim.record ?? this.#thirdParty.candidate(address);
      if (record !== undefined) this.#join(address, { record, source: "relayed" }, now);
    }
    const entry = members.live(address);
    if (entry !== undefined) this.#clearLeaveRumor(entry, call);
    members.touch(address, now);
  }

  /** An answer refutes a rumored leave, unless the call began before the rumor: the member may have left since. */
  #clearLeaveRumor(entry: MemberEntry, call: PendingCall): void {
    if (call.saidToLeave) this.#state.members.setSaidToLeave(entry, false);
  }

  #join(address: string, claim: Claim, now: number): void {
    const { members, dials, rejections } = this.#state;
    if (this.#leave.isBegun) return;
    // The address answered, so its backoff no longer applies.
    dials.forget(address);
    if (this.#isAlias(address, claim.record, now)) return rejections.add("alias", address);
    if (!members.join(address, claim)) rejections.add("members-full", address);
  }

  /**
   * A legacy peer also lists itself under the names that others dialled, such as localhost for 127.0.0.1. Of two such
   * addresses, the one with a written record is the member. Returns true if `address` is the alias.
   */
  #isAlias(address: string, record: PeerRecord, now: number): boolean {
    const { members } = this.#state;
    for (const other of otherNamesOf(address)) {
      const held = members.live(other);
      if (held === undefined) continue;
      if (isUnwritten(record)) return true;
      if (!isUnwritten(held.claim.record)) continue;
      this.#removeLeft(held, `it is ${address}`, now);
      members.forget(other);
    }
    return false;
  }

  #removeLeft(entry: MemberEntry, reason: string, now: number): void {
    this.#state.members.setSaidToLeave(entry, true);
    this.#state.members.remove(entry.address, reason, now);
  }
}
