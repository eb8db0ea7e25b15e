// The blocks that a process has just read, so that a blocked client's flood costs few calls.

import type { Clock } from "../../base/clock.js";
import { type Hits, REFUSAL_MS } from "./core/hit-tally.js";

/** Shares the reads in flight and those that found a block. It forgets all after `REFUSAL_MS`, which bounds its size. */
export class RecentBlocks {
  readonly #clock: Clock;
  readonly #read: (key: string) => Promise<Hits>;
  /** When each block ends; undefined if there is none. */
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
    // Another block may have followed one that has ended.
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
