// How far the verdicts of others are believed at once. Nobody signs what it says, and a verdict of
// most watchers looks like one that a single member made up. But a member that lives contradicts, and
// so whoever tells of it is known by how often that happened.

import { CREDIT_MEMORY_MS } from "../base/detection-timing.js";
import { setLatest } from "../base/latest-entries.js";
import { Recurrence } from "../base/recent-counts.js";
import type { MemberRecord } from "../membership/member-record.js";

/** Verdicts that are remembered until they are contradicted, and tellers that were wrong. */
const MAX_REMEMBERED = 1_024;

interface Believed {
  readonly from: string;
  readonly generation: number;
  readonly incarnation: number;
}

/** Who told us of verdicts that were contradicted. */
export class ReporterTrust {
  /** By the member that was said to be gone. */
  readonly #believed = new Map<string, Believed>();
  /** Tellers whose verdicts were contradicted. */
  readonly #wrong: Recurrence;

  /** Once `limit` verdicts of a teller were contradicted, it is believed no longer at once. */
  constructor(limit: number) {
    this.#wrong = new Recurrence({
      often: limit,
      withinMs: CREDIT_MEMORY_MS,
      maxSubjects: MAX_REMEMBERED,
    });
  }

  /** A verdict was believed at once. */
  onBelieved({ address, generation, incarnation }: MemberRecord, from: string): void {
    setLatest(this.#believed, address, { from, generation, incarnation }, MAX_REMEMBERED);
  }

  /** A member says that it lives: whoever said otherwise of that boot of it was wrong. */
  onLive({ address, generation, incarnation }: MemberRecord, now: number): void {
    const believed = this.#believed.get(address);
    if (believed === undefined) return;
    const isSameBoot = generation === believed.generation;
    if (isSameBoot ? incarnation <= believed.incarnation : generation < believed.generation) return;
    this.#believed.delete(address);
    if (isSameBoot) this.#wrong.add(believed.from, now);
  }

  /** True when that teller was wrong too often in the last while. */
  isSpent(from: string, now: number): boolean {
    return this.#wrong.isOften(from, now);
  }
}
