// Backoff for dialling members to which a link could not be opened.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { LINK_BACKOFF } from "../../../base/core/timing/native-timing.js";

/** Tracks failed dials and the resulting backoff for each member. */
export class LinkBackoff {
  readonly #failures = new Map<string, { attempts: number; untilMs: number }>();
  readonly #limit: number;
  readonly #random: Random;

  /** `limit` is the maximum number of members whose failed dials are remembered. */
  constructor(limit: number, random: Random) {
    this.#limit = limit;
    this.#random = random;
  }

  /** The earliest time at which the member may be dialled again. */
  untilMs(address: string): number {
    return this.#failures.get(address)?.untilMs ?? Number.NEGATIVE_INFINITY;
  }

  onFailed(address: string, now: number): void {
    const attempts = (this.#failures.get(address)?.attempts ?? 0) + 1;
    const untilMs = now + backoffMs(attempts, LINK_BACKOFF, this.#random);
    setLatest(this.#failures, address, { attempts, untilMs }, this.#limit);
  }

  /** Clears the member's backoff, so that it can be dialled immediately. */
  reset(address: string): void {
    this.#failures.delete(address);
  }
}
