// Turns changes of the table, and suspicions, into events for the application.

import { compareContent } from "./info-order.js";
import type { MemberEvent } from "./member.js";
import type { MemberRecord, RecordStatus } from "./member-record.js";
import { memberOf } from "./member-views.js";
import type { TableChange } from "./membership-table.js";

/** Tells what happens to members. */
export class MemberEvents {
  readonly #emit: (event: MemberEvent) => void;
  /**
   * Of whom it was told that they are suspected, and not yet what came of it. A member that was declared
   * failed, but not by most, is suspected until that takes effect or is refuted.
   */
  readonly #suspected = new Set<string>();
  /** Of whom it was told that they failed: should they have left, that is told too. */
  readonly #failed = new Set<string>();

  constructor(emit: (event: MemberEvent) => void) {
    this.#emit = emit;
  }

  /** What is held of a member changed. */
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
      // It had told others that it goes, and we took it for dead.
      this.#emit({ type: "member-left", member: memberOf(after, "left") });
    } else if (isListed && before !== undefined && compareContent(before, after) !== 0) {
      this.#emit({ type: "member-updated", member: memberOf(after, "live") });
    }
  }

  /** `listed`: as it was listed, since what is held from now on has no metadata. */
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

  /** This peer refutes a declaration; `own` is its record before that. */
  onRefuted(own: MemberRecord, incarnation: number): void {
    this.#emit({ type: "self-refuted", member: memberOf(own, "live"), incarnation });
  }

  onCleared(record: MemberRecord, reason: string): void {
    if (!this.#suspected.delete(record.address)) return;
    this.#emit({ type: "suspicion-cleared", member: memberOf(record, "live"), reason });
  }
}

/** True when the member rose above what was said of it. */
function isRisen(before: MemberRecord | undefined, after: MemberRecord): boolean {
  if (before === undefined || before.generation !== after.generation) return before !== undefined;
  return after.incarnation > before.incarnation;
}
