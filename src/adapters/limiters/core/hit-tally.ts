// One process's count of one client, for a rate limiter with a tolerance.
//
// Invariant: in any window of the store, the hits that this process has admitted and the store lacks fit into one
// allowance. No hit is sent twice, and only a recent answer of the store refuses a client.

/** A reset or a refund at another process takes effect within this time. */
export const REFUSAL_MS = 500;

/** The hits in a window, and the milliseconds until it ends. */
export interface Hits {
  readonly current: number;
  readonly ttl: number;
}

/** What applies to one hit. Limiters that share a key may differ in it. */
export interface HitRule {
  readonly limit: number;
  readonly windowMs: number;
  /** The number of hits that this process may admit by itself. */
  readonly allowance: number;
  /** A refusal that starts a block must come from the store, or it could renew a block that has just ended. */
  readonly isBlocking: boolean;
}

/** The share of one process; 0 for a limit that is no finite number. */
export function allowanceOf(limit: number, tolerance: number, memberCount: number): number {
  const allowance = Math.floor((limit * tolerance) / memberCount);
  return allowance > 0 && allowance < Infinity ? allowance : 0;
}

/** Between `startCall` and the end of that call, it must count no hit. */
export class HitTally {
  /** The store's count at its last answer; undefined if it has given none in this window. */
  #stored: number | undefined;
  #askedAtMs = 0;
  #endsAtMs = -Infinity;
  #unsent = 0;
  /** When every window of the store that may contain the unsent hits has ended. */
  #unsentMatterUntilMs = -Infinity;
  #sending = 0;
  /** They are never sent, because they would undo a reset. */
  #refused = 0;
  /** Admitted hits that have expired here, or whose call has failed. They still take up the allowance. */
  #dropped = 0;
  #droppedMatterUntilMs = -Infinity;

  /** Counts a hit, or returns undefined if the store must count it. */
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

  /** Returns the number of unsent hits, which the call must add. */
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

  /** The write may have happened, so its hits are not sent again. */
  onFailure(now: number): void {
    this.#askedAtMs = -Infinity;
    this.#drop(this.#sending, now);
  }

  /** Takes a hit back, or returns false if the store must do that. */
  refund(now: number): boolean {
    this.#expire(now);
    const isLocal = this.#refused + this.#unsent > 0;
    if (this.#refused > 0) this.#refused -= 1;
    else if (this.#unsent > 0) this.#unsent -= 1;
    else if (this.#stored) this.#stored -= 1;
    return isLocal;
  }

  /** Adds the unsent hits to a read of the store, or else to its last answer. */
  estimate(now: number, read?: Hits): Hits {
    this.#expire(now);
    if (read !== undefined && this.#unsent === 0) return read;
    const stored = read?.current ?? (this.#stored ?? 0) + this.#refused;
    return { current: stored + this.#unsent, ttl: read?.ttl || this.#ttlAt(now) };
  }

  /** Whether a new tally would do the same. */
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
