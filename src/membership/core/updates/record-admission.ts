// Decides whether another member's record may be merged. Its times must be plausible, and the table must have capacity
// for it.

import type { RejectionReason } from "../../../base/core/rejection.js";
import { OWN_WORD_SLACK_MS } from "../../../base/core/timing/native-timing.js";
import type { ModuleContext } from "../links/module.js";
import type { Newcomers } from "../overlay/newcomers.js";
import type { MemberRecord } from "../table/member-record.js";

export interface RecordAdmissionContext
  extends ModuleContext<"table" | "wallClock" | "history" | "warnings"> {
  readonly newcomers: Newcomers;
}

/** Checks each record that another peer sends. */
export class RecordAdmission {
  readonly #context: RecordAdmissionContext;

  constructor(context: RecordAdmissionContext) {
    this.#context = context;
  }

  admits(record: MemberRecord, from: string, now: number): boolean {
    const { table, newcomers, rejections, wallClock } = this.#context;
    const { address } = record;
    // If the member sent the record itself, allow its generation (start time) to lie a little further in the future. To
    // refute a false record whose generation was just within the limit, the member has to use a higher generation. That
    // refutation must be accepted.
    let fault = wallClock.faultOf(record, now + (from === address ? OWN_WORD_SLACK_MS : 0));
    if (fault === undefined) {
      if (record.status !== "live" && record.expiresAt <= wallClock.minutes(now)) return false;
      const isNew = record.status === "live" && table.isNew(address);
      if (isNew && table.isFull) fault = "members-full";
      else if (!table.hasRoomForMetadata(record)) fault = "metadata-full";
      else return !isNew || newcomers.admits(record, from, now);
    }
    rejections.add(fault, address);
    this.#onRefused(record, fault, from, now);
    return false;
  }

  /**
   * Handles the rejection of a live record. It may add the rejection to the member's history, where `explain` shows it,
   * and may warn about the metadata limit or a wrong clock.
   */
  #onRefused(record: MemberRecord, fault: RejectionReason, from: string, now: number): void {
    const { address, status } = record;
    if (status !== "live") return;
    const reason = this.#rejectionOf(record, fault, now);
    const isFirstHand = from === address;
    // Add the rejection to the member's history only if the member sent the record itself, because a relayed record may
    // be forged. The exception is a relayed record that exceeded the metadata limit and describes a member that is
    // already listed.
    const isKept =
      isFirstHand || (fault === "metadata-full" && this.#context.table.live(address) !== undefined);
    if (isKept && this.#context.history.of(address).at(-1)?.type !== "rejected") {
      this.#context.history.add(address, { type: "rejected", reason, by: from }, now);
    }
    if (fault === "metadata-full") {
      const message = `${reason}: members that exceed their share are not listed, and changes that need more are rejected`;
      this.#context.warnings.raise("metadata-full", "", message, now);
    }
    // Warn about a wrong clock only if the member sent its record directly.
    if (fault !== "generation-out-of-range" || !isFirstHand) return;
    const message = `${address} is not listed, since ${reason}`;
    this.#context.warnings.raise("clock-wrong", address, message, now);
  }

  #rejectionOf({ generation }: MemberRecord, fault: RejectionReason, now: number): string {
    const { maxMetadataOfAllBytes, maxMembers } = this.#context.limits;
    switch (fault) {
      case "generation-out-of-range": {
        const leadMs = generation - this.#context.wallClock.wallMs(now);
        const hours = (leadMs / 3_600_000).toFixed(1);
        return `its start time lies ${hours} h in the future: set the clock of its machine, and restart it`;
      }
      case "metadata-full":
        return `the metadata of all members has reached its limit (limits.maxMetadataOfAllBytes, ${maxMetadataOfAllBytes})`;
      case "members-full":
        return `the member list is full (limits.maxMembers, ${maxMembers})`;
      default:
        return `its record is invalid (${fault})`;
    }
  }
}
