// Limits how fast a member may change long metadata, since every peer must hash and forward each change.
// Changes that come too fast wait, and only the latest is applied.

import { setLatest } from "../../../base/core/latest-entries.js";
import { RateLimit } from "../../../base/core/rate-limit.js";
import { mostBytesOf } from "../replication/frame-batches.js";
import type { MemberRecord } from "../table/member-record.js";

/** Records up to this size may change at any rate. */
const SHORT_BYTES = 4_096;
/** Per member. */
const CHANGED_BYTES_PER_SECOND = 262_144;
/** Maximum number of members tracked. The one that changed least recently is evicted first. */
const MAX_COUNTED = 256;

/** What each member has changed lately. */
export class ChangeRates {
  readonly #rates = new Map<string, RateLimit>();

  /** Whether the member may make this change now. If so, charges for it. */
  allows(record: MemberRecord, now: number): boolean {
    const bytes = mostBytesOf(record);
    if (bytes <= SHORT_BYTES) return true;
    const { address } = record;
    const rate = this.#rates.get(address) ?? new RateLimit(CHANGED_BYTES_PER_SECOND, now);
    setLatest(this.#rates, address, rate, MAX_COUNTED);
    return rate.take(now, bytes);
  }
}
