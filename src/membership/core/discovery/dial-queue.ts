// Addresses to dial outside the rotation: newly heard of, dead but reported live, or live but reported
// otherwise. The peer believes no such claim before it has dialled.

import { setLatest } from "../../../base/core/latest-entries.js";
import type { Limits } from "../../../base/core/limits.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { RandomSet } from "../../../base/core/random-set.js";
import { RateLimit } from "../../../base/core/rate-limit.js";
import type { BackoffRange } from "../../../base/core/shared-timing.js";

/** An address's consecutive dials, and the end of its backoff. */
interface Rest {
  readonly attempts: number;
  readonly untilMs: number;
}

/**
 * Limits how many of these dials wait, run, and start per second. After a dial the address backs off, longer with each
 * consecutive attempt.
 */
export class DialQueue {
  readonly #limits: Limits;
  readonly #random: Random;
  readonly #rate: RateLimit;
  readonly #waiting = new RandomSet();
  readonly #underWay = new Set<string>();
  /** Running dials to repeat, because a peer may have started at the address since they began. */
  readonly #again = new Set<string>();
  /** In the order of their last dial; the oldest is forgotten first. */
  readonly #resting = new Map<string, Rest>();

  constructor(limits: Limits, random: Random, now: number) {
    this.#limits = limits;
    this.#random = random;
    this.#rate = new RateLimit(limits.maxDialsPerSecond, now);
  }

  /** How many addresses wait for their dial. */
  get waiting(): number {
    return this.#waiting.size;
  }

  get isIdle(): boolean {
    return this.#waiting.size + this.#underWay.size === 0;
  }

  /** True if the address is queued or being dialled. */
  has(address: string): boolean {
    return this.#waiting.has(address) || this.#underWay.has(address);
  }

  /**
   * Queues an address, unless it is already queued or in backoff. If the queue is full, a random address is evicted and
   * returned.
   */
  suggest(address: string, now: number): string | undefined {
    if (this.has(address)) return undefined;
    const rest = this.#resting.get(address);
    if (rest !== undefined && now < rest.untilMs) return undefined;
    let evicted: string | undefined;
    if (this.#waiting.size >= this.#limits.maxCandidates) {
      evicted = this.#waiting.pick(this.#random);
      if (evicted !== undefined) this.#waiting.delete(evicted);
    }
    this.#waiting.add(address);
    return evicted;
  }

  /** Takes an address to dial now, at random so that none waits behind a flood. */
  take(now: number): string | undefined {
    if (this.#waiting.size === 0 || this.#underWay.size >= this.#limits.maxDials) return undefined;
    if (!this.#rate.take(now)) return undefined;
    const address = this.#waiting.pick(this.#random);
    if (address === undefined) return undefined;
    this.#waiting.delete(address);
    this.#underWay.add(address);
    return address;
  }

  /** When {@link take} can next return an address; undefined if none waits, or a dial must end first. */
  nextAtMs(now: number): number | undefined {
    if (this.#waiting.size === 0 || this.#underWay.size >= this.#limits.maxDials) return undefined;
    return this.#rate.nextAtMs(now);
  }

  /** Ends a dial. */
  end(address: string): void {
    this.#underWay.delete(address);
    if (this.#again.delete(address)) this.#waiting.add(address);
  }

  /** Starts an address's backoff, which grows with each consecutive attempt. */
  rest(address: string, range: BackoffRange, now: number): void {
    const last = this.#resting.get(address);
    // The count restarts after a pause longer than the maximum backoff.
    const isInARow = last !== undefined && now <= last.untilMs + range.maxMs;
    const attempts = isInARow ? last.attempts + 1 : 1;
    const untilMs = now + backoffMs(attempts, range, this.#random);
    // Twice the queue's size, or a flood of addresses would evict the record of failed dials.
    setLatest(this.#resting, address, { attempts, untilMs }, 2 * this.#limits.maxCandidates);
  }

  /** A peer may just have started at the address. Ends its backoff, but keeps the count of attempts. */
  endRest(address: string, now: number): void {
    const rest = this.#resting.get(address);
    if (rest !== undefined) this.#resting.set(address, { ...rest, untilMs: now });
    if (this.#underWay.has(address)) this.#again.add(address);
  }

  /** Drops an address that no longer needs a dial. */
  giveUp(address: string): void {
    this.#again.delete(address);
    this.#waiting.delete(address);
  }

  /** Drops an address and its backoff, so that its next dial counts as the first. */
  forget(address: string): void {
    this.#again.delete(address);
    this.#waiting.delete(address);
    this.#resting.delete(address);
  }
}
