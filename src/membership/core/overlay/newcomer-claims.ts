// Counts recent claims by reporter, so that no reporter can introduce more members than its share.

interface Claim {
  readonly reporter: string;
  readonly untilMs: number;
}

const NONE: readonly string[] = [];

/** Holds at most one claim per address. All claims have the same lifetime. */
export class NewcomerClaims {
  readonly #lastingMs: number;
  /** In order of expiry. */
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

  /** The number of active claims of a reporter. */
  of(reporter: string): number {
    return this.#counts.get(reporter) ?? 0;
  }

  /** Records a reporter's claim about an address, replacing any earlier one. */
  add(address: string, reporter: string, now: number): void {
    this.delete(address);
    this.#claims.set(address, { reporter, untilMs: now + this.#lastingMs });
    this.#counts.set(reporter, this.of(reporter) + 1);
  }

  /** Removes the claim about an address. */
  delete(address: string): boolean {
    const claim = this.#claims.get(address);
    if (claim === undefined) return false;
    this.#claims.delete(address);
    const count = this.of(claim.reporter) - 1;
    if (count > 0) this.#counts.set(claim.reporter, count);
    else this.#counts.delete(claim.reporter);
    return true;
  }

  /** Removes the expired claims, and returns their addresses. */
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
