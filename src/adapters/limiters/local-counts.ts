// Keeps one peer's per-client hit counts for the rate limiters of one store, and writes them to that store. Each key
// has at most one store call in flight, and further hits on that key wait for the call.

import type { Clock } from "../../base/time/clock.js";
import type { Store } from "../../store/store.js";
import { type HitRule, type Hits, HitTally } from "./core/hit-tally.js";

const MAX_TALLIES = 50_000;
/**
 * Each time a client is added, this many existing clients' hit counts are checked for expiry. Expired counts are thus
 * removed without a timer.
 */
const SWEEP_STEPS = 2;

interface WaitingHit {
  readonly rule: HitRule;
  resolve(hits: Hits): void;
  reject(error: unknown): void;
}

/** Counts hits in this process, and writes them to the store in batches. */
export class LocalCounts {
  readonly #clock: Clock;
  readonly #tallies = new Map<string, HitTally>();
  /** The hits that are queued behind a store call in flight, keyed by the client's `HitTally`. */
  readonly #waiting = new Map<HitTally, WaitingHit[]>();
  #sweep = this.#tallies.entries();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Adds a hit. Returns undefined if the client is not counted locally and cannot be, because the table is full or
   * `rule.allowance` is 0. The caller must then count the hit in the store.
   */
  hit(store: Store, key: string, rule: HitRule): Promise<Hits> | undefined {
    const now = this.#clock.now();
    const tally = this.#tallies.get(key) ?? (rule.allowance > 0 ? this.#open(key, now) : undefined);
    if (tally === undefined) return undefined;
    const waiting = this.#waiting.get(tally);
    const hits = waiting === undefined ? tally.count(rule, now) : undefined;
    if (hits !== undefined) return Promise.resolve(hits);
    return new Promise((resolve, reject) => {
      const hit = { rule, resolve, reject };
      if (waiting === undefined) void this.#send(store, key, tally, [hit]);
      else waiting.push(hit);
    });
  }

  /** Refunds a hit locally. Returns undefined if the refund must go to the store. */
  refund(key: string): Hits | undefined {
    const now = this.#clock.now();
    const tally = this.#tallies.get(key);
    return tally?.refund(now) ? tally.estimate(now) : undefined;
  }

  withUnsent(key: string, read: Hits): Hits {
    return this.#tallies.get(key)?.estimate(this.#clock.now(), read) ?? read;
  }

  forget(key: string): void {
    this.#tallies.delete(key);
  }

  forgetAll(prefix: string): void {
    for (const key of this.#tallies.keys()) if (key.startsWith(prefix)) this.forget(key);
  }

  #open(key: string, now: number): HitTally | undefined {
    for (let step = 0; step < SWEEP_STEPS; step += 1) this.#sweepOne(now);
    if (this.#tallies.size >= MAX_TALLIES) return undefined;
    const tally = new HitTally();
    this.#tallies.set(key, tally);
    return tally;
  }

  #sweepOne(now: number): void {
    const next = this.#sweep.next();
    if (next.done) {
      this.#sweep = this.#tallies.entries();
      return;
    }
    const [key, tally] = next.value;
    if (!this.#waiting.has(tally) && tally.isOver(now)) this.forget(key);
  }

  /**
   * Adds one client's hits to its counter in the store, in a single call. That includes the hits in `batch` and the
   * hits that this process has already admitted locally. Hits that arrive during the call and cannot be counted locally
   * are sent in the next call.
   */
  async #send(store: Store, key: string, tally: HitTally, batch: WaitingHit[]): Promise<void> {
    const [first] = batch;
    if (first === undefined) return;
    const waiting: WaitingHit[] = [];
    this.#waiting.set(tally, waiting);
    try {
      // Give a new counter the full window length as its lifetime, so that the rate-limit window starts now. Backdating
      // the window to the first locally counted hit could make it overlap the previous window, and a client could then
      // use its limit twice.
      const ttlMs = first.rule.windowMs;
      const by = tally.startCall(this.#clock.now()) + batch.length;
      const { value, expiresAt } = await store.increment(key, by, { ttlMs });
      const ttl = expiresAt ? Math.max(0, expiresAt - this.#clock.wallClockMs()) : ttlMs;
      tally.onAnswer({ current: value, ttl }, this.#clock.now());
      for (const [index, hit] of batch.entries())
        hit.resolve({ current: value - batch.length + index + 1, ttl });
    } catch (error) {
      tally.onFailure(this.#clock.now());
      for (const hit of batch) hit.reject(error);
    }
    this.#waiting.delete(tally);
    void this.#send(store, key, tally, this.#countWaiting(tally, waiting));
  }

  /**
   * Counts as many of a client's queued rate-limit hits in this process as is allowed. Returns the remaining hits,
   * which must be counted in the store.
   */
  #countWaiting(tally: HitTally, waiting: WaitingHit[]): WaitingHit[] {
    const now = this.#clock.now();
    for (const [index, hit] of waiting.entries()) {
      const hits = tally.count(hit.rule, now);
      if (hits === undefined) return waiting.slice(index);
      hit.resolve(hits);
    }
    return [];
  }
}
