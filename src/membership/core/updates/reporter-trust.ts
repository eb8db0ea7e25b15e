// Decides whether to believe a reporter's declarations at once. Records are unsigned, so an invented
// declaration looks like one that most watchers confirmed. But a live member refutes it, so we judge each
// reporter by how often its declarations were refuted.

import { setLatest } from "../../../base/core/latest-entries.js";
import { REPORTER_TRUST_MEMORY_MS } from "../../../base/core/native-timing.js";
import { RecentCounts } from "../../../base/core/recent-counts.js";
import type { MemberRecord } from "../table/member-record.js";

/** Maximum number of believed declarations, and of wrong reporters, to remember. */
const MAX_REMEMBERED = 1_024;

interface Believed {
  readonly from: string;
  readonly generation: number;
  readonly incarnation: number;
}

/** The reporters of declarations that were refuted. */
export class ReporterTrust {
  /** By the member that was declared dead. */
  readonly #believed = new Map<string, Believed>();
  /** Reporters whose declarations were contradicted. */
  readonly #wrong: RecentCounts;

  /** Once `limit` of a reporter's declarations were refuted, it is no longer believed at once. */
  constructor(limit: number) {
    this.#wrong = new RecentCounts({
      often: limit,
      withinMs: REPORTER_TRUST_MEMORY_MS,
      maxSubjects: MAX_REMEMBERED,
    });
  }

  /** A declaration was believed at once. */
  onBelieved({ address, generation, incarnation }: MemberRecord, from: string): void {
    setLatest(this.#believed, address, { from, generation, incarnation }, MAX_REMEMBERED);
  }

  /** A member says that it is live, so the reporter that declared this boot dead was wrong. */
  onLive({ address, generation, incarnation }: MemberRecord, now: number): void {
    const believed = this.#believed.get(address);
    if (believed === undefined) return;
    const isSameBoot = generation === believed.generation;
    if (isSameBoot ? incarnation <= believed.incarnation : generation < believed.generation) return;
    this.#believed.delete(address);
    if (isSameBoot) this.#wrong.add(believed.from, now);
  }

  /** True if the reporter was wrong too often recently. */
  isSpent(from: string, now: number): boolean {
    return this.#wrong.isOften(from, now);
  }
}
