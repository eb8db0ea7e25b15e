// Handles what an answer says about its sender. We list an address once it has answered us. What a peer that we
// dialled says about itself overrides what we held.

import { otherNamesOf } from "../base/address.js";
import { isUnwritten } from "../base/legacy-versions.js";
import type { PeerRecord } from "../base/record.js";
import type { PendingCall } from "./calls.js";
import type { FarewellCalls } from "./leave-calls.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { LegacyState } from "./legacy-state.js";
import type { Claim } from "./precedence.js";
import type { ThirdPartyRecords } from "./third-party-records.js";

/** Takes in what the addresses that we called say of themselves. */
export class FirstHandRecords {
  readonly #state: LegacyState;
  readonly #thirdParty: ThirdPartyRecords;
  readonly #farewell: FarewellCalls;

  constructor(state: LegacyState, thirdParty: ThirdPartyRecords, farewell: FarewellCalls) {
    this.#state = state;
    this.#thirdParty = thirdParty;
    this.#farewell = farewell;
  }

  /** It answered an exchange with its own record. */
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
      this.#onOutlived(entry, call);
      members.adoptFirstHand(entry, record, call.heldVersion);
    }
    members.touch(address, now);
  }

  /**
   * It answered an exchange, but not under the address that we dialled: a member under another name, such
   * as an alias that a seed was given by. One that is listed stays so: it may be a legacy peer that was
   * told that it is deleted.
   */
  onUnnamed({ address, purpose }: PendingCall, now: number): void {
    const { members, rejections } = this.#state;
    members.touch(address, now);
    if (purpose.type === "dial" && members.live(address) === undefined) {
      rejections.add("alias", address);
    }
  }

  /** It answered a ping: somebody is there, of whom we know what was held or relayed. */
  onPong(call: PendingCall, now: number): void {
    const { members } = this.#state;
    const { address } = call;
    if (members.live(address) === undefined && call.purpose.type === "dial") {
      const record = members.get(address)?.claim.record ?? this.#thirdParty.candidate(address);
      if (record !== undefined) this.#join(address, { record, source: "relayed" }, now);
    }
    const entry = members.live(address);
    if (entry !== undefined) this.#onOutlived(entry, call);
    members.touch(address, now);
  }

  /**
   * A member that was said to leave has answered, so that it has not; unless it was called before
   * that was said, and may have answered before it left.
   */
  #onOutlived(entry: MemberEntry, call: PendingCall): void {
    if (call.saidToLeave) this.#state.members.setSaidToLeave(entry, false);
  }

  #join(address: string, claim: Claim, now: number): void {
    const { members, dials, rejections } = this.#state;
    if (this.#farewell.isBegun) return;
    // What it rested for is settled; whether it fails from now on is another matter.
    dials.forget(address);
    if (this.#isOtherName(address, claim.record, now)) return rejections.add("alias", address);
    if (!members.join(address, claim)) rejections.add("members-full", address);
  }

  /**
   * A legacy peer lists itself also by what others dialled, as localhost for 127.0.0.1. Of two such
   * addresses that one is the member that somebody wrote a record for. True for the other one.
   */
  #isOtherName(address: string, record: PeerRecord, now: number): boolean {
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
