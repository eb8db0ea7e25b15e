// Briefly caches which clients a rate limiter has blocked, so that a flood from a blocked client causes few store
// calls.

import type { Clock } from "../../base/time/clock.js";
import { type Hits, REFUSAL_MS } from "./core/hit-tally.js";

/**
 * Reads from the store whether a client is blocked. Concurrent reads of a key share one store call, and a result is
 * cached only if the client is blocked. A read clears the whole cache if it was last cleared at least `REFUSAL_MS` ago,
 * which bounds its size.
 */
export class RecentBlocks {
  readonly #clock: Clock;
  readonly #read: (key: string) => Promise<Hits>;
  /**
   * For each key, the time at which the rate limiter stops blocking it. The promise resolves with undefined if the key
   * is not blocked.
   */
  readonly #ends = new Map<string, Promise<number | undefined>>();
  #clearedAtMs = -Infinity;

  constructor(clock: Clock, read: (key: string) => Promise<Hits>) {
    this.#clock = clock;
    this.#read = read;
  }

  async read(key: string): Promise<Hits> {
    const now = this.#clock.now();
    if (now - this.#clearedAtMs >= REFUSAL_MS) {
      this.#ends.clear();
      this.#clearedAtMs = now;
    }
    const end = this.#ends.get(key) ?? this.#readEnd(key);
    this.#ends.set(key, end);
    const endsAtMs = await end;
    if (endsAtMs === undefined) return { current: 0, ttl: 0 };
    const ttl = Math.round(endsAtMs - this.#clock.now());
    // If the client's cached rate-limit block has expired, read the store again, because the client may have been
    // blocked again.
    return ttl > 0 ? { current: 1, ttl } : await this.#read(key);
  }

  async #readEnd(key: string): Promise<number | undefined> {
    let endsAtMs: number | undefined;
    try {
      const { current, ttl } = await this.#read(key);
      if (current > 0) endsAtMs = this.#clock.now() + ttl;
      return endsAtMs;
    } finally {
      if (endsAtMs === undefined) this.#ends.delete(key);
    }
  }
}
