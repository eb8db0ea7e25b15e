// Limits the requests per second on one link. A request costs its sender a few bytes, but makes us probe a member or
// scan the whole membership table.

import { RateLimit } from "../../../base/core/throttling/rate-limit.js";

/** For the rate limit, scanning this many records counts as much as one request to probe a member. */
const RECORDS_EACH = 100;

/** Holds the request rate limit of each link. */
export class RequestRates {
  readonly #perSecond: number;
  readonly #rates = new Map<number, RateLimit>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /**
   * Deducts a request from the link's rate limit. The cost grows with `records`, the number of member records that the
   * request makes us scan. Returns false if the link has exceeded its limit.
   */
  take(linkId: number, records: number, now: number): boolean {
    let rate = this.#rates.get(linkId);
    if (rate === undefined) {
      rate = new RateLimit(this.#perSecond, now);
      this.#rates.set(linkId, rate);
    }
    return rate.take(now, Math.max(1, records / RECORDS_EACH));
  }

  delete(linkId: number): void {
    this.#rates.delete(linkId);
  }
}
