// The queue of addresses to dial in addition to the periodic probes. Examples are newly reported addresses, failed
// members, and members about which a conflicting report has arrived. The peer verifies such a report by dialling the
// address.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RandomSet } from "../../../base/core/collections/random-set.js";
import type { Limits } from "../../../base/core/limits.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import type { BackoffRange } from "../../../base/core/timing/shared-timing.js";

/** The backoff state of an address: its number of consecutive attempts, and when its backoff ends. */
interface AddressBackoff {
  readonly attempts: number;
  readonly untilMs: number;
}

/**
 * Limits how many dials are queued, run concurrently, and start per second. After a dial, the address backs off for
 * longer with each consecutive attempt.
 */
export class DialQueue {
  readonly #limits: Limits;
  readonly #random: Random;
  readonly #rate: RateLimit;
  readonly #waiting = new RandomSet();
  readonly #underWay = new Set<string>();
  /**
   * The addresses that must be dialled again when their current dial finishes, because a peer may have started there
   * after that dial began.
   */
  readonly #again = new Set<string>();
  /** The backoff of each address, in the order of their last dials. The oldest is evicted first. */
  readonly #backoffs = new Map<string, AddressBackoff>();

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
    const rest = this.#backoffs.get(address);
    if (rest !== undefined && now < rest.untilMs) return undefined;
    let evicted: string | undefined;
    if (this.#waiting.size >= this.#limits.maxCandidates) {
      evicted = this.#waiting.pick(this.#random);
      if (evicted !== undefined) this.#waiting.delete(evicted);
    }
    this.#waiting.add(address);
    return evicted;
  }

  /**
   * Returns an address to dial now, or undefined if none is queued or a limit is reached. The choice is random, so that
   * no address is starved by a flood.
   */
  take(now: number): string | undefined {
    if (this.#waiting.size === 0 || this.#underWay.size >= this.#limits.maxDials) return undefined;
    if (!this.#rate.take(now)) return undefined;
    const address = this.#waiting.pick(this.#random);
    if (address === undefined) return undefined;
    this.#waiting.delete(address);
    this.#underWay.add(address);
    return address;
  }

  /**
   * The earliest time at which {@link take} can return an address. Undefined if the queue is empty, or if the maximum
   * number of dials is in flight.
   */
  nextAtMs(now: number): number | undefined {
    if (this.#waiting.size === 0 || this.#underWay.size >= this.#limits.maxDials) return undefined;
    return this.#rate.nextAtMs(now);
  }

  /** Marks the dial of an address as finished, and queues it again if a repeat was requested. */
  end(address: string): void {
    this.#underWay.delete(address);
    if (this.#again.delete(address)) this.#waiting.add(address);
  }

  /** Starts an address's backoff, which grows with each consecutive attempt. */
  rest(address: string, range: BackoffRange, now: number): void {
    const last = this.#backoffs.get(address);
    // Reset the attempt count if the last backoff ended more than `maxMs` ago.
    const isInARow = last !== undefined && now <= last.untilMs + range.maxMs;
    const attempts = isInARow ? last.attempts + 1 : 1;
    const untilMs = now + backoffMs(attempts, range, this.#random);
    // Remember twice as many backoffs as the queue holds addresses. Otherwise a flood of addresses would evict the
    // backoffs of failed dials.
    setLatest(this.#backoffs, address, { attempts, untilMs }, 2 * this.#limits.maxCandidates);
  }

  /**
   * Cancels an address's backoff, because a peer may just have started there. The attempt count is kept, and a dial in
   * flight is repeated.
   */
  cancelBackoff(address: string, now: number): void {
    const rest = this.#backoffs.get(address);
    if (rest !== undefined) this.#backoffs.set(address, { ...rest, untilMs: now });
    if (this.#underWay.has(address)) this.#again.add(address);
  }

  /** Removes an address that no longer needs a dial from the queue. Its backoff is kept. */
  giveUp(address: string): void {
    this.#again.delete(address);
    this.#waiting.delete(address);
  }

  /** Drops an address and its backoff, so that its next dial counts as the first. */
  forget(address: string): void {
    this.#again.delete(address);
    this.#waiting.delete(address);
    this.#backoffs.delete(address);
  }
}
