// Handles the first-hand information in an answer: what the dialled peer reports about itself. An address becomes a
// member only after it has answered us, and its own record overrides the record that we held.

import { otherNamesOf } from "../../base/core/members/address.js";
import { isUnwritten } from "../../base/core/members/legacy-versions.js";
import type { PeerRecord } from "../../base/core/members/record.js";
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

  /** Handles an exchange answer that contains the record of the dialled address. */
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
   * Handles an exchange answer that has no record for the dialled address. That address may be an alias, such as a
   * seed's DNS name. If the address is already a member, it stays listed, because a legacy peer omits its own record
   * after it has received a tombstone for itself.
   */
  onUnnamed({ address, purpose }: PendingCall, now: number): void {
    const { members, rejections } = this.#state;
    members.touch(address, now);
    if (purpose.type === "dial" && members.live(address) === undefined) {
      rejections.add("alias", address);
    }
  }

  /**
   * Handles the answer to a ping. If we dialled an address that is not a live member yet, the address is added as a
   * member. A ping's answer carries no member record, so we use our stored record, or else a record that another peer
   * relayed.
   */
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

  /**
   * Clears a third party's report that the member left, because the member has just answered our call. This applies
   * only if the call began after the report arrived: the answer to an earlier call may predate the leave.
   */
  #clearLeaveRumor(entry: MemberEntry, call: PendingCall): void {
    if (call.saidToLeave) this.#state.members.setSaidToLeave(entry, false);
  }

  #join(address: string, claim: Claim, now: number): void {
    const { members, dials, rejections } = this.#state;
    if (this.#leave.isBegun) return;
    // The address answered, so reset its dial backoff.
    dials.forget(address);
    if (this.#isAlias(address, claim.record, now)) return rejections.add("alias", address);
    if (!members.join(address, claim)) rejections.add("members-full", address);
  }

  /**
   * Returns true if `address` is only an alias of an existing member. A legacy peer also lists itself under the names
   * by which others dialled it, such as localhost for 127.0.0.1. Its record under such an alias is a placeholder with
   * version 0 and no name, which identifies the alias. If the existing member turns out to be the alias, it is removed.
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
