// Decides whether to apply another peer's (the reporter's) failure declarations immediately. Records are unsigned, so
// an invented declaration looks the same as one that most watchers confirmed. But a live member refutes a false
// declaration, so we judge each reporter by how often its declarations were refuted.
//
// Only prompt refutations count. A late refutation means that the member really was unreachable, as in a split, so
// waiting for a grace period would have changed nothing.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RecentCounts } from "../../../base/core/collections/recent-counts.js";
import {
  type NativeTiming,
  REPORTER_TRUST_MEMORY_MS,
} from "../../../base/core/timing/native-timing.js";
import type { MemberRecord } from "../table/member-record.js";

/**
 * The size limit of both `#believed` (the failure declarations that we applied immediately) and `#wrong` (the counts of
 * refuted declarations per sender).
 */
const MAX_REMEMBERED = 1_024;

type TrustTiming = Pick<NativeTiming, "graceMs" | "maxSuspicionMs">;

interface Believed {
  readonly from: string;
  readonly generation: number;
  readonly incarnation: number;
  readonly atMs: number;
}

/**
 * Tracks which peers sent us failure declarations that were later refuted. The further declarations of such a peer
 * must wait for a grace period before we apply them.
 */
export class ReporterTrust {
  /** The declarations that we applied immediately, by the address of the member that was declared dead. */
  readonly #believed = new Map<string, Believed>();
  /**
   * Counts of refuted failure declarations, both for each peer that sent them, and for each pair of sending peer and
   * accused member.
   */
  readonly #wrong: RecentCounts;
  readonly #timing: TrustTiming;
  #missedAtMs = Number.NEGATIVE_INFINITY;

  /**
   * Once `limit` of a peer's recent failure declarations have been promptly refuted, its further declarations must wait
   * for a grace period.
   */
  constructor(limit: number, timing: TrustTiming) {
    this.#timing = timing;
    this.#wrong = new RecentCounts({
      often: limit,
      withinMs: REPORTER_TRUST_MEMORY_MS,
      maxSubjects: MAX_REMEMBERED,
    });
  }

  /** A probe of ours was not answered. */
  onMissed(now: number): void {
    this.#missedAtMs = now;
  }

  /** Records that we immediately applied a declaration from the peer `from` that a member is dead. */
  onBelieved({ address, generation, incarnation }: MemberRecord, from: string, atMs: number): void {
    setLatest(this.#believed, address, { from, generation, incarnation, atMs }, MAX_REMEMBERED);
  }

  /**
   * Handles a record that shows a member as live. If the record promptly refutes a failure declaration that we applied,
   * the mistake counts against the peer that sent the declaration.
   */
  onLive({ address, generation, incarnation }: MemberRecord, now: number): void {
    const believed = this.#believed.get(address);
    if (believed === undefined) return;
    const isSameBoot = generation === believed.generation;
    if (isSameBoot ? incarnation <= believed.incarnation : generation < believed.generation) return;
    this.#believed.delete(address);
    if (!isSameBoot || now - believed.atMs > this.#timing.graceMs) return;
    this.#wrong.add(`${believed.from} ${address}`, now);
    // The refutation has already reduced our trust in the reporter's declarations about this one member. Let it affect
    // all of the reporter's declarations only if none of our own probes went unanswered recently. If some did, a split
    // may just have healed, and the declaration may have been honest.
    if (now - this.#missedAtMs > this.#timing.maxSuspicionMs) this.#wrong.add(believed.from, now);
  }

  /**
   * True if too many recent failure declarations from the peer `from` were refuted, either in total or about the member
   * at `address`.
   */
  isSpent(from: string, address: string, now: number): boolean {
    return this.#wrong.isOften(from, now) || this.#wrong.isOften(`${from} ${address}`, now);
  }
}
