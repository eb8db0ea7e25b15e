// Delays reports about a member for a grace period, in which the member is notified and can refute them. This applies,
// for example, to:
// - failure declarations that most of the member's watchers have not confirmed;
// - failure declarations that arrived in an exchange of member lists;
// - reports that a member has failed or left although it still answers us;
// - disputed names and metadata.
//
// As a result, a single peer with a bad network cannot remove anybody, and the two halves of a split keep their members
// when they reconnect.

import type { MemberRecord } from "../table/member-record.js";
import { compareInfo, compareLiveness } from "../table/merge.js";

/**
 * A report about a member, usually that it has failed. The report takes effect only after a grace period, so that the
 * member can refute it. It may come from another peer or from this peer.
 */
export interface FailureReport {
  readonly record: MemberRecord;
  /** The address of the peer that sent the report; undefined for our own declaration. */
  readonly from: string | undefined;
  /**
   * True if this is a failure declaration that its sender did not pass on as confirmed by most of the member's
   * watchers.
   */
  readonly isDoubted: boolean;
  /** Why the member was reported, as human-readable text. */
  readonly reason: string;
  dueAtMs: number;
}

const NONE: readonly FailureReport[] = [];

/** The pending failure reports, one per member. */
export class FailureReports {
  readonly #graceMs: number;
  readonly #limit: number;
  readonly #waiting = new Map<string, FailureReport>();
  /** The number of pending reports from each reporter. */
  readonly #counts = new Map<string, number>();

  /** `graceMs` is how long a member has to refute a report. At most `limit` reports from one peer may be pending. */
  constructor(graceMs: number, limit: number) {
    this.#graceMs = graceMs;
    this.#limit = limit;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /**
   * Queues a failure report, and starts the grace period in which the reported member may refute it. Returns `known` if
   * an equal or newer report is already pending, and `too-many` if the sender has too many pending reports.
   *
   * A duplicate of a pending report can shorten the grace period, if most of the member's watchers have confirmed the
   * duplicate (`isDoubted` is false).
   */
  hold(
    failureReport: Omit<FailureReport, "dueAtMs">,
    now: number,
    graceMs: number = this.#graceMs,
  ): "held" | "known" | "too-many" {
    const { record, from } = failureReport;
    const held = this.#waiting.get(record.address);
    if (held !== undefined && !isNewer(record, held.record)) {
      const isSame = !isNewer(held.record, record);
      if (isSame && !failureReport.isDoubted) this.hasten(held, now + graceMs);
      return "known";
    }
    if (from !== undefined && (this.#counts.get(from) ?? 0) >= this.#limit) return "too-many";
    if (held !== undefined) this.#end(held);
    // If both reports only change a live member's name or metadata, keep the earlier deadline. Otherwise constant
    // changes would postpone the deadline forever, and no change would be applied.
    const isWord = record.status === "live" && held?.record.status === "live";
    const dueAtMs = isWord ? held.dueAtMs : now + graceMs;
    this.#waiting.set(record.address, { ...failureReport, dueAtMs });
    if (from !== undefined) this.#counts.set(from, (this.#counts.get(from) ?? 0) + 1);
    return "held";
  }

  /** Removes and returns the reports whose grace period is over. */
  takeDue(now: number): readonly FailureReport[] {
    if (this.#waiting.size === 0) return NONE;
    const due = Array.from(this.#waiting.values()).filter(({ dueAtMs }) => dueAtMs <= now);
    for (const failureReport of due) this.#end(failureReport);
    return due;
  }

  /**
   * Called when the table has stored `record`. Removes the pending report about the same member and returns its record,
   * unless that report is newer than `record`.
   */
  settle(record: MemberRecord): MemberRecord | undefined {
    const waiting = this.#waiting.get(record.address);
    if (waiting === undefined || isNewer(waiting.record, record)) return undefined;
    this.#end(waiting);
    return waiting.record;
  }

  of(address: string): FailureReport | undefined {
    return this.#waiting.get(address);
  }

  /** Ends the report's grace period at `atMs`, unless it ends earlier. */
  hasten(failureReport: FailureReport, atMs: number): void {
    failureReport.dueAtMs = Math.min(failureReport.dueAtMs, atMs);
  }

  nextAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const { dueAtMs } of this.#waiting.values()) nextAtMs = Math.min(nextAtMs, dueAtMs);
    return nextAtMs;
  }

  /** Extends the grace periods by the length of a stall. */
  delayBy(durationMs: number): void {
    for (const failureReport of this.#waiting.values()) failureReport.dueAtMs += durationMs;
  }

  #end({ record, from }: FailureReport): void {
    this.#waiting.delete(record.address);
    if (from === undefined) return;
    const count = (this.#counts.get(from) ?? 1) - 1;
    if (count > 0) this.#counts.set(from, count);
    else this.#counts.delete(from);
  }
}

/**
 * Whether a report supersedes the pending report. A different tombstone expiry alone does not, so it does not restart
 * the grace period.
 */
function isNewer(record: MemberRecord, held: MemberRecord): boolean {
  if (record.generation !== held.generation) return record.generation > held.generation;
  const life = compareLiveness(record, { ...held, expiresAt: record.expiresAt });
  return life > 0 || (life === 0 && record.status === "live" && compareInfo(record, held) > 0);
}
