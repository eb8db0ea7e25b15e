// Decides whether to apply a reporter's failure declarations immediately. Records are unsigned, so an invented
// declaration looks like one that most watchers confirmed. A live member refutes it, however, so we judge each reporter
// by how often its declarations were refuted. A late refutation does not count against the reporter: the member really
// was unreachable, as in a split, and a grace period would have changed nothing.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RecentCounts } from "../../../base/core/collections/recent-counts.js";
import {
  type NativeTiming,
  REPORTER_TRUST_MEMORY_MS,
} from "../../../base/core/timing/native-timing.js";
import type { MemberRecord } from "../table/member-record.js";

/** The maximum number of applied declarations, and of mistaken reporters, to remember. */
const MAX_REMEMBERED = 1_024;

type TrustTiming = Pick<NativeTiming, "graceMs" | "maxSuspicionMs">;

interface Believed {
  readonly from: string;
  readonly generation: number;
  readonly incarnation: number;
  readonly atMs: number;
}

/** Tracks which reporters made declarations that were later refuted. */
export class ReporterTrust {
  /** The declarations that we applied immediately, by the address of the member that was declared dead. */
  readonly #believed = new Map<string, Believed>();
  /** Counts of refuted declarations, both per reporter and per pair of reporter and member. */
  readonly #wrong: RecentCounts;
  readonly #timing: TrustTiming;
  #missedAtMs = Number.NEGATIVE_INFINITY;

  /**
   * After `limit` of a reporter's declarations were refuted promptly, its declarations stop being applied immediately.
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

  /** Records a declaration from `from` that we applied immediately. */
  onBelieved({ address, generation, incarnation }: MemberRecord, from: string, atMs: number): void {
    setLatest(this.#believed, address, { from, generation, incarnation, atMs }, MAX_REMEMBERED);
  }

  /**
   * Handles a live record. If it promptly refutes a declaration that we applied, that counts against the declaration's
   * reporter.
   */
  onLive({ address, generation, incarnation }: MemberRecord, now: number): void {
    const believed = this.#believed.get(address);
    if (believed === undefined) return;
    const isSameBoot = generation === believed.generation;
    if (isSameBoot ? incarnation <= believed.incarnation : generation < believed.generation) return;
    this.#believed.delete(address);
    if (!isSameBoot || now - believed.atMs > this.#timing.graceMs) return;
    this.#wrong.add(`${believed.from} ${address}`, now);
    // If we missed acks recently too, a split may just have healed. In that case we keep trusting the reporter about
    // other members.
    if (now - this.#missedAtMs > this.#timing.maxSuspicionMs) this.#wrong.add(believed.from, now);
  }

  /** True if the reporter was wrong too often recently, in general or about this member. */
  isSpent(from: string, address: string, now: number): boolean {
    return this.#wrong.isOften(from, now) || this.#wrong.isOften(`${from} ${address}`, now);
  }
}
