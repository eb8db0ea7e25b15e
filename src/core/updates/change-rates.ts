// Limits how fast a member may change long metadata, since every peer must hash and forward each change.
// Changes that come too fast wait, and only the latest is applied.

import { setLatest } from "../base/latest-entries.js";
import { RateLimit } from "../base/rate-limit.js";
import type { MemberRecord } from "../membership/member-record.js";
import { mostBytesOf } from "../membership/record-size.js";

/** Shorter records change as often as their member likes. */
const SHORT_BYTES = 4_096;
/** Of one member, in a second. */
const CHANGED_BYTES_PER_SECOND = 262_144;
/** Members that are counted; the one that changed last is counted for longest. */
const MAX_COUNTED = 256;

/** What each member has changed lately. */
export class ChangeRates {
  readonly #rates = new Map<string, RateLimit>();

  /** Whether a member may say that now; then it counts. */
  allows(record: MemberRecord, now: number): boolean {
    const bytes = mostBytesOf(record);
    if (bytes <= SHORT_BYTES) return true;
    const { address } = record;
    const rate = this.#rates.get(address) ?? new RateLimit(CHANGED_BYTES_PER_SECOND, now);
    setLatest(this.#rates, address, rate, MAX_COUNTED);
    return rate.take(now, bytes);
  }
}
