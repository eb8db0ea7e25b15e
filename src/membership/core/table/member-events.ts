// Turns changes of the member table, and suspicions of members, into events for the application.

import { compareContent } from "./info-order.js";
import { type MemberEvent, memberUpdated } from "./member.js";
import type { MemberRecord, RecordStatus } from "./member-record.js";
import { memberOf } from "./member-views.js";
import type { TableChange } from "./membership-table.js";

export class MemberEvents {
  readonly #emit: (event: MemberEvent) => void;
  /**
   * The members for which `member-suspected` was emitted, but not yet `suspicion-cleared`, `member-failed` or
   * `member-left`. A member that was declared failed without a majority of its watchers stays suspected until the
   * declaration takes effect or is refuted.
   */
  readonly #suspected = new Set<string>();
  /**
   * The members that were reported as failed. If such a member turns out to have left, `member-left` is emitted too.
   */
  readonly #failed = new Set<string>();

  constructor(emit: (event: MemberEvent) => void) {
    this.#emit = emit;
  }

  /** A member's table entry changed. */
  onChange({ address, before, after, wasListed, isListed, reason }: TableChange): void {
    if (!isListed) this.#suspected.delete(address);
    if (after === undefined || isListed) this.#failed.delete(address);
    if (after === undefined) return;
    if (isListed && wasListed && isRisen(before, after)) {
      this.onCleared(after, "it refuted what was said of it");
    }
    if (isListed && !wasListed) {
      this.#emit({ type: "member-joined", member: memberOf(after, "live") });
    } else if (wasListed && !isListed) {
      this.#onUnlisted(before ?? after, after.status, reason);
    } else if (!isListed && after.status === "left" && this.#failed.delete(address)) {
      // The member had announced its leave to others, but we had already reported it as failed.
      this.#emit({ type: "member-left", member: memberOf(after, "left") });
    } else if (isListed && before !== undefined && isUpdate(before, after)) {
      this.#emit(memberUpdated(memberOf(before, "live"), memberOf(after, "live")));
    }
  }

  /**
   * Emits `member-left` or `member-failed`. The event uses `listed`, the member's last live record, because the
   * tombstone has no metadata.
   */
  #onUnlisted(listed: MemberRecord, status: RecordStatus, reason: string): void {
    if (status === "left") {
      this.#emit({ type: "member-left", member: memberOf(listed, "left") });
      return;
    }
    this.#failed.add(listed.address);
    this.#emit({ type: "member-failed", member: memberOf(listed, "failed"), reason });
  }

  onSuspected(record: MemberRecord, reason: string): void {
    if (this.#suspected.has(record.address)) return;
    this.#suspected.add(record.address);
    this.#emit({ type: "member-suspected", member: memberOf(record, "live"), reason });
  }

  /**
   * Emits `self-refuted` when this peer refutes a declaration that it is dead. `own` is its record before the
   * refutation.
   */
  onRefuted(own: MemberRecord, incarnation: number): void {
    this.#emit({ type: "self-refuted", member: memberOf(own, "live"), incarnation });
  }

  onCleared(record: MemberRecord, reason: string): void {
    if (!this.#suspected.delete(record.address)) return;
    this.#emit({ type: "suspicion-cleared", member: memberOf(record, "live"), reason });
  }
}

function isUpdate(before: MemberRecord, after: MemberRecord): boolean {
  return before.generation !== after.generation || compareContent(before, after) !== 0;
}

/** True if the member restarted, or raised its incarnation number to refute a suspicion or a failure report. */
function isRisen(before: MemberRecord | undefined, after: MemberRecord): boolean {
  if (before === undefined || before.generation !== after.generation) return before !== undefined;
  return after.incarnation > before.incarnation;
}
