// Whether a record may be merged at all: its times have to be plausible, and the table needs room for it.

import { OWN_WORD_SLACK_MS } from "../base/native-timing.js";
import type { RejectionCounter, RejectionReason } from "../base/rejection.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { ClaimKind } from "../self/refutation.js";
import type { WallClock } from "../self/wall-clock.js";
import type { Newcomers } from "./newcomers.js";

/** The dependencies of {@link RecordAdmission}. */
export interface RecordAdmissionContext {
  readonly table: MembershipTable;
  readonly newcomers: Newcomers;
  readonly rejections: RejectionCounter;
  readonly wallClock: WallClock;
  readonly selfCorrection: {
    warnOfFuture(record: MemberRecord, from: string, now: number): void;
    riseAboveFormer(record: MemberRecord, now: number): void;
    onClaim(record: MemberRecord, claimKind: ClaimKind, from: string, now: number): void;
    onRefused(record: MemberRecord, fault: RejectionReason, from: string, now: number): void;
  };
}

/** Checks each record that another peer sends. */
export class RecordAdmission {
  readonly #context: RecordAdmissionContext;

  constructor(context: RecordAdmissionContext) {
    this.#context = context;
  }

  /** Whether a record of another member may be merged. Claims about this peer go to self-correction instead. */
  admits(record: MemberRecord, from: string, claimKind: ClaimKind, now: number): boolean {
    const { table, newcomers, rejections, wallClock, selfCorrection } = this.#context;
    const { address } = record;
    const isOwn = address === table.own.address;
    // This applies even if the clock check below fails.
    if (isOwn) {
      selfCorrection.warnOfFuture(record, from, now);
      selfCorrection.riseAboveFormer(record, now);
    }
    // Be a little more lenient with a member's own record, so that we accept any generation that it rises to.
    const slackMs = from === address ? OWN_WORD_SLACK_MS : 0;
    const fault = isOwn
      ? wallClock.ownFaultOf(record, now)
      : wallClock.faultOf(record, now + slackMs);
    if (fault !== undefined) {
      rejections.add(fault, address);
      if (!isOwn) selfCorrection.onRefused(record, fault, from, now);
      return false;
    }
    if (isOwn) {
      selfCorrection.onClaim(record, claimKind, from, now);
      return false;
    }
    if (record.status !== "live" && record.expiresAt <= wallClock.minutes(now)) return false;
    const isNew = record.status === "live" && table.isNew(address);
    if (isNew && table.isFull) {
      rejections.add("members-full", address);
      selfCorrection.onRefused(record, "members-full", from, now);
      return false;
    }
    if (!table.hasRoomForMetadata(record)) {
      rejections.add("metadata-full", address);
      selfCorrection.onRefused(record, "metadata-full", from, now);
      return false;
    }
    return !isNew || newcomers.admits(record, from, now);
  }
}
