// Limits how fast a member may change large metadata, because every peer must hash and forward each change. Changes
// above the rate are deferred, and only the latest is applied.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import { maxBytesOf } from "../replication/frame-batches.js";
import type { MemberRecord } from "../table/member-record.js";

/** Records up to this size may change at any rate. */
const SHORT_BYTES = 4_096;
/** How many bytes of large records each member may change per second. */
const CHANGED_BYTES_PER_SECOND = 262_144;
/** The maximum number of members tracked. The least recently changed member is evicted first. */
const MAX_COUNTED = 256;

/** Holds each member's rate limit for metadata changes. */
export class ChangeRates {
  readonly #rates = new Map<string, RateLimit>();

  /** Returns whether the member may make this change now, and if so deducts it from the member's budget. */
  allows(record: MemberRecord, now: number): boolean {
    const bytes = maxBytesOf(record);
    if (bytes <= SHORT_BYTES) return true;
    const { address } = record;
    const rate = this.#rates.get(address) ?? new RateLimit(CHANGED_BYTES_PER_SECOND, now);
    setLatest(this.#rates, address, rate, MAX_COUNTED);
    return rate.take(now, bytes);
  }
}
