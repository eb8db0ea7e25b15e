// Records which peer (the reporter) introduced each new member, and counts the recent introductions of each reporter.
// The counts are used to limit how many unverified members one peer can add to our list.

interface Claim {
  readonly reporter: string;
  readonly untilMs: number;
}

const NONE: readonly string[] = [];

/**
 * Maps the address of each recently introduced member to the peer that reported it. Each such entry, called a claim
 * here, expires after the same fixed time.
 */
export class NewcomerClaims {
  readonly #lastingMs: number;
  /** The peer that introduced each new member, by the member's address, in order of expiry. */
  readonly #claims = new Map<string, Claim>();
  readonly #counts = new Map<string, number>();

  constructor(lastingMs: number) {
    this.#lastingMs = lastingMs;
  }

  get size(): number {
    return this.#claims.size;
  }

  has(address: string): boolean {
    return this.#claims.has(address);
  }

  /**
   * Returns how many members the peer `reporter` has recently introduced, that is, how many of its entries have not
   * expired.
   */
  of(reporter: string): number {
    return this.#counts.get(reporter) ?? 0;
  }

  /**
   * Records that the peer `reporter` introduced the member at `address`, replacing any earlier entry for that address.
   */
  add(address: string, reporter: string, now: number): void {
    this.delete(address);
    this.#claims.set(address, { reporter, untilMs: now + this.#lastingMs });
    this.#counts.set(reporter, this.of(reporter) + 1);
  }

  /**
   * Removes the entry that records which peer introduced the member at `address`. Returns whether there was such an
   * entry.
   */
  delete(address: string): boolean {
    const claim = this.#claims.get(address);
    if (claim === undefined) return false;
    this.#claims.delete(address);
    const count = this.of(claim.reporter) - 1;
    if (count > 0) this.#counts.set(claim.reporter, count);
    else this.#counts.delete(claim.reporter);
    return true;
  }

  /** Removes the expired entries, and returns the addresses of their members. */
  takeDue(now: number): readonly string[] {
    if (this.#claims.size === 0) return NONE;
    const due: string[] = [];
    for (const [address, { untilMs }] of this.#claims) {
      if (untilMs > now) break;
      due.push(address);
    }
    for (const address of due) this.delete(address);
    return due;
  }
}
