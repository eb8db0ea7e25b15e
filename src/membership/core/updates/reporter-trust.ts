// Decides whether to believe a reporter's declarations at once. Records are unsigned, so an invented
// declaration looks like one that most watchers confirmed. But a live member refutes it, so we judge each
// reporter by how often its declarations were refuted. A late refutation does not count: the member was really out of
// reach, as in a split, and waiting for it would have changed nothing.

import { setLatest } from "../../../base/core/latest-entries.js";
import { type NativeTiming, REPORTER_TRUST_MEMORY_MS } from "../../../base/core/native-timing.js";
import { RecentCounts } from "../../../base/core/recent-counts.js";
import type { MemberRecord } from "../table/member-record.js";

/** Maximum number of believed declarations, and of wrong reporters, to remember. */
const MAX_REMEMBERED = 1_024;

type TrustTiming = Pick<NativeTiming, "graceMs" | "maxSuspicionMs">;

interface Believed {
  readonly from: string;
  readonly generation: number;
  readonly incarnation: number;
  readonly atMs: number;
}

/** The reporters of declarations that were refuted. */
export class ReporterTrust {
  /** By the member that was declared dead. */
  readonly #believed = new Map<string, Believed>();
  /** Refuted declarations, by reporter, and by reporter and member. */
  readonly #wrong: RecentCounts;
  readonly #timing: TrustTiming;
  #missedAtMs = Number.NEGATIVE_INFINITY;

  /** Once `limit` of a reporter's declarations were refuted promptly, it is no longer believed at once. */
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

  /** A declaration was believed at once. */
  onBelieved({ address, generation, incarnation }: MemberRecord, from: string, atMs: number): void {
    setLatest(this.#believed, address, { from, generation, incarnation, atMs }, MAX_REMEMBERED);
  }

  /** A member says that it is live, so the reporter that declared this boot dead was wrong. */
  onLive({ address, generation, incarnation }: MemberRecord, now: number): void {
    const believed = this.#believed.get(address);
    if (believed === undefined) return;
    const isSameBoot = generation === believed.generation;
    if (isSameBoot ? incarnation <= believed.incarnation : generation < believed.generation) return;
    this.#believed.delete(address);
    if (!isSameBoot || now - believed.atMs > this.#timing.graceMs) return;
    this.#wrong.add(`${believed.from} ${address}`, now);
    // If we missed acks too, a split may just have healed. Then the reporter keeps our trust for other members.
    if (now - this.#missedAtMs > this.#timing.maxSuspicionMs) this.#wrong.add(believed.from, now);
  }

  /** True if the reporter was wrong too often recently, in general or about this member. */
  isSpent(from: string, address: string, now: number): boolean {
    return this.#wrong.isOften(from, now) || this.#wrong.isOften(`${from} ${address}`, now);
  }
}
