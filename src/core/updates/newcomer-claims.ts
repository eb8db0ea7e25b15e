// Counts recent claims by reporter, so that no reporter can introduce more members than its share.

interface Claim {
  readonly reporter: string;
  readonly untilMs: number;
}

const NONE: readonly string[] = [];

/** Claims about addresses, one an address, each for the same time. */
export class Claims {
  readonly #lastingMs: number;
  /** In the order of their end. */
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

  /** How many of that reporter count. */
  of(reporter: string): number {
    return this.#counts.get(reporter) ?? 0;
  }

  /** That reporter told of an address; from now on it counts anew. */
  add(address: string, reporter: string, now: number): void {
    this.delete(address);
    this.#claims.set(address, { reporter, untilMs: now + this.#lastingMs });
    this.#counts.set(reporter, this.of(reporter) + 1);
  }

  /** What was told of that address counts no longer. */
  delete(address: string): boolean {
    const claim = this.#claims.get(address);
    if (claim === undefined) return false;
    this.#claims.delete(address);
    const count = this.of(claim.reporter) - 1;
    if (count > 0) this.#counts.set(claim.reporter, count);
    else this.#counts.delete(claim.reporter);
    return true;
  }

  /** Ends those whose time is over; gives their addresses. */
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
