// The tallies of one peer for one store, and their calls. A key has one call at a time, which its further hits wait for.

import type { Clock } from "../../base/clock.js";
import type { Store } from "../../store/store.js";
import { type HitRule, type Hits, HitTally } from "./core/hit-tally.js";

const MAX_TALLIES = 50_000;
/** Each new client checks this number of tallies for their end, so the table needs no timer. */
const SWEEP_STEPS = 2;

interface WaitingHit {
  readonly rule: HitRule;
  resolve(hits: Hits): void;
  reject(error: unknown): void;
}

/** The hits that one process counts by itself. */
export class LocalCounts {
  readonly #clock: Clock;
  readonly #tallies = new Map<string, HitTally>();
  /** The hits behind each call in flight. */
  readonly #waiting = new Map<HitTally, WaitingHit[]>();
  #sweep = this.#tallies.entries();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns undefined for a client that must be counted exactly. */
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

  /** Returns undefined if the store must take the hit back. */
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

  /** Adds a batch and the unsent hits in one call. The waiting hits that the tally cannot count form the next batch. */
  async #send(store: Store, key: string, tally: HitTally, batch: WaitingHit[]): Promise<void> {
    const [first] = batch;
    if (first === undefined) return;
    const waiting: WaitingHit[] = [];
    this.#waiting.set(tally, waiting);
    try {
      // A window that began at the first local hit could overlap the previous one, and grant the limit again.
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

  /** Returns the hits that are left for the store. */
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
