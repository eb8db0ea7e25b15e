// Detects disputes over a member's name and metadata: another peer keeps claiming other values, and the member keeps
// refuting them. Records are unsigned, so this pattern is the only sign of a forged record.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RecentCounts } from "../../../base/core/collections/recent-counts.js";
import { DISPUTE_MS, REVERT_WINDOW_MS } from "../../../base/core/timing/native-timing.js";
import { compareContent } from "../table/info-order.js";
import type { MemberRecord } from "../table/member-record.js";

/**
 * A member's name or metadata counts as disputed after changes to it were reverted this many times within `DISPUTE_MS`.
 * Fewer reverts may come from the application itself.
 */
const OFTEN = 3;
/**
 * The maximum number of members for which we track the last change of name or metadata, and how often changes were
 * reverted.
 */
const MAX_REMEMBERED = 256;

interface Change {
  readonly before: MemberRecord;
  readonly atMs: number;
}

/**
 * Tracks the members whose name or metadata is disputed, meaning that changes keep being reverted. This pattern
 * suggests that another peer is forging the member's record.
 */
export class DisputedInfo {
  /** Each member's last change. */
  readonly #changes = new Map<string, Change>();
  readonly #takenBack = new RecentCounts({
    often: OFTEN,
    withinMs: DISPUTE_MS,
    maxSubjects: MAX_REMEMBERED,
  });

  /**
   * Records a change of a member's record. If the change promptly undoes the previous change of the member's name or
   * metadata, it is counted as a revert.
   */
  onChanged(before: MemberRecord, after: MemberRecord, now: number): void {
    const { address } = after;
    if (compareContent(before, after) === 0) return;
    const last = this.#changes.get(address);
    setLatest(this.#changes, address, { before, atMs: now }, MAX_REMEMBERED);
    if (last === undefined || now - last.atMs >= REVERT_WINDOW_MS) return;
    if (compareContent(last.before, after) === 0) this.onReverted(address, now);
  }

  /**
   * Counts one revert of a member's name or metadata: the member has contradicted the values that another peer claimed
   * for it.
   */
  onReverted(address: string, now: number): void {
    this.#takenBack.add(address, now);
  }

  has(address: string, now: number): boolean {
    return this.#takenBack.isOften(address, now);
  }
}
