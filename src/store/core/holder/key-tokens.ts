// Whose turn it is to load one absent key.
//
// Invariant: until a load fails, the key has at most one token.

/** Spares a database that is in trouble. */
const MAX_PARALLEL_LOADS = 100;
/** A member that waits asks again within this time. */
const TURN_KEPT_MS = 250;
/** After this long without a load, a key counts as healthy again. */
const FAILURES_KEPT_MS = 1_000;

export interface Token {
  /** Its caller draws it, so that a repeated call finds its own. */
  readonly id: number | undefined;
  readonly address: string;
  readonly generation: number;
  readonly endsAtMs: number;
}

/** The number of loads of one key that may run at once. It doubles with each failure. */
export function parallelLoadsAfter(failures: number): number {
  return Math.min(MAX_PARALLEL_LOADS, 1 << Math.min(failures, 30));
}

/** The running and the failed loads of one key. */
export class KeyTokens {
  running: readonly Token[] = [];
  readonly #failedMembers = new Set<string>();
  #failures = 0;
  #failedAtMs = 0;
  /** The waiting member with the fewest tokens. One is kept for it, because a member whose load ends asks first. */
  #next: { readonly address: string; readonly untilMs: number } | undefined;

  find(id: number | undefined): Token | undefined {
    return this.running.find((token) => token.id === id);
  }

  /** Returns false if the caller must wait. */
  add(token: Token, now: number): boolean {
    const { address } = token;
    if (this.#next?.address === address || now >= (this.#next?.untilMs ?? 0))
      this.#next = undefined;
    const yields =
      this.#next !== undefined && this.#countOf(this.#next.address) <= this.#countOf(address);
    // The first failure only passes the turn on.
    const free = parallelLoadsAfter(Math.max(0, this.#failures - 1)) - this.running.length;
    const mayLoad = free > (yields ? 1 : 0) || this.#isOnlyHealthy(address);
    if (mayLoad) this.running = [...this.running, token];
    else if (!yields) this.#next = { address, untilMs: now + TURN_KEPT_MS };
    return mayLoad;
  }

  onFailed(token: Token, now: number): void {
    this.running = this.running.filter((each) => each !== token);
    this.#failedMembers.add(token.address);
    this.#failures += 1;
    this.#failedAtMs = now;
  }

  isIdle(now: number): boolean {
    return this.running.length === 0 && now >= this.#failedAtMs + FAILURES_KEPT_MS;
  }

  /** A member whose loads have not failed never waits for those whose loads have. */
  #isOnlyHealthy(address: string): boolean {
    const failed = this.#failedMembers;
    return !failed.has(address) && this.running.every((token) => failed.has(token.address));
  }

  #countOf(address: string): number {
    return this.running.filter((token) => token.address === address).length;
  }
}
