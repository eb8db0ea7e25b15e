// Counts one client's hits in one process, for a rate limiter with the `tolerance` option. The allowance is the number
// of hits that the process may admit without writing them to the store.
//
// Invariant: in any rate-limit window, the hits that this process has admitted but not written to the store do not
// exceed the allowance. No hit is sent twice, and a client is rejected only on the basis of a recent count from the
// store.

/**
 * How long a count from the store may be used to reject hits locally. A reset or refund at another process therefore
 * takes effect within this time.
 */
export const REFUSAL_MS = 500;

/** The number of hits in a rate-limit window, and the milliseconds until that window ends. */
export interface Hits {
  readonly current: number;
  readonly ttl: number;
}

/** The limiter settings for one hit. Limiters that share a key may have different settings. */
export interface HitRule {
  readonly limit: number;
  readonly windowMs: number;
  /** The number of hits that this process may admit without a call to the store. */
  readonly allowance: number;
  /**
   * Whether a client that exceeds the limit is blocked for some time. If so, hits are never rejected locally, because a
   * stale count could block the client again just after its block has ended.
   */
  readonly isBlocking: boolean;
}

/**
 * Returns how many hits of one client a process may admit without calling the store: `limit * tolerance`, divided among
 * the members. Returns 0 if the limit is not a finite number.
 */
export function allowanceOf(limit: number, tolerance: number, memberCount: number): number {
  const allowance = Math.floor((limit * tolerance) / memberCount);
  return allowance > 0 && allowance < Infinity ? allowance : 0;
}

/**
 * The local hit count of one client. Do not call `count` between `startCall` and the matching `onAnswer` or
 * `onFailure`.
 */
export class HitTally {
  /** The count in the store's last reply; undefined if there has been no reply in this window. */
  #stored: number | undefined;
  #askedAtMs = 0;
  #endsAtMs = -Infinity;
  #unsent = 0;
  /**
   * The latest possible end of the rate-limit window to which the unsent hits belong. Until then, those hits reduce the
   * number of hits that this process may admit without a store call, even if they are never sent.
   */
  #unsentMatterUntilMs = -Infinity;
  #sending = 0;
  /**
   * The number of hits that were rejected locally. They are never sent to the store, because adding them after the
   * store's counter was reset would undo that reset.
   */
  #refused = 0;
  /**
   * The number of admitted hits that may be missing from the store, because their window ended before they were sent or
   * their store call failed. They still count against the hits that this process may admit locally.
   */
  #dropped = 0;
  #droppedMatterUntilMs = -Infinity;

  /** Counts a hit locally, or returns undefined if the store must count it. */
  count({ limit, windowMs, allowance, isBlocking }: HitRule, now: number): Hits | undefined {
    this.#expire(now);
    if (allowance === 0) return undefined;
    if (now >= this.#endsAtMs) this.#endsAtMs = now + windowMs;
    const stored = this.#stored ?? 0;
    const ttl = this.#ttlAt(now);
    if (stored >= limit && !isBlocking && now - this.#askedAtMs < REFUSAL_MS) {
      this.#refused += 1;
      return { current: stored + this.#refused, ttl };
    }
    const current = stored + this.#unsent + 1;
    if (current > limit || this.#unsent + this.#dropped >= allowance) return undefined;
    this.#unsent += 1;
    this.#unsentMatterUntilMs = this.#stored === undefined ? now + windowMs : this.#endsAtMs;
    return { current, ttl };
  }

  /** Starts a store call. Returns the number of unsent hits, which the call must add to the counter. */
  startCall(now: number): number {
    this.#askedAtMs = now;
    this.#sending = this.#unsent;
    this.#unsent = 0;
    return this.#sending;
  }

  onAnswer({ current, ttl }: Hits, now: number): void {
    const isReset = current < (this.#stored ?? 0);
    if (isReset) this.#refused = 0;
    this.#stored = current;
    this.#endsAtMs = now + ttl;
  }

  /** Handles a failed store call. The write may have been applied, so its hits are not sent again. */
  onFailure(now: number): void {
    this.#askedAtMs = -Infinity;
    this.#drop(this.#sending, now);
  }

  /** Refunds a hit locally. Returns false if there is no local hit, so the refund must go to the store. */
  refund(now: number): boolean {
    this.#expire(now);
    const isLocal = this.#refused + this.#unsent > 0;
    if (this.#refused > 0) this.#refused -= 1;
    else if (this.#unsent > 0) this.#unsent -= 1;
    else if (this.#stored) this.#stored -= 1;
    return isLocal;
  }

  /**
   * Estimates the client's total hits, as the store's count plus the hits not yet sent to the store. `read` is a count
   * that was just read from the store. Without `read`, the estimate uses the store's last reply, plus the hits that
   * were rejected locally.
   */
  estimate(now: number, read?: Hits): Hits {
    this.#expire(now);
    if (read !== undefined && this.#unsent === 0) return read;
    const stored = read?.current ?? (this.#stored ?? 0) + this.#refused;
    return { current: stored + this.#unsent, ttl: read?.ttl || this.#ttlAt(now) };
  }

  /** Whether all hits that this object counts have expired, so that the object can be discarded. */
  isOver(now: number): boolean {
    this.#expire(now);
    return now >= this.#endsAtMs && this.#dropped === 0;
  }

  #ttlAt(now: number): number {
    return Math.max(0, Math.round(this.#endsAtMs - now));
  }

  #expire(now: number): void {
    if (now >= this.#droppedMatterUntilMs) this.#dropped = 0;
    if (now < this.#endsAtMs) return;
    this.#drop(this.#unsent, now);
    this.#stored = undefined;
    this.#unsent = 0;
    this.#refused = 0;
  }

  #drop(count: number, now: number): void {
    if (count === 0 || now >= this.#unsentMatterUntilMs) return;
    this.#dropped += count;
    this.#droppedMatterUntilMs = Math.max(this.#droppedMatterUntilMs, this.#unsentMatterUntilMs);
  }
}
