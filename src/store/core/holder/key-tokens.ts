// Whose turn it is to load one absent key.
//
// Invariant: until a load hangs or the failures have lasted, the key has at most one token.

/** Spares a database that is in trouble. */
const MAX_PARALLEL_LOADS = 100;
/** Parallel loads would fail all waiting calls, so these first wait this long for a brief outage to end. */
const BRIEF_OUTAGE_MS = 2_000;
/** A token outlasts its load by this, so that a value that is just in time is stored. */
export const TOKEN_MARGIN_MS = 500;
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
  readonly #firstLoadAtMs: number;
  /** Without those of a brief outage. */
  #failures = 0;
  #failedAtMs = 0;
  /** The waiting member with the fewest tokens. One is kept for it, because a member whose load ends asks first. */
  #next: { readonly address: string; readonly untilMs: number } | undefined;

  constructor(now: number) {
    this.#firstLoadAtMs = now;
  }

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
    const hasLasted = now >= this.#firstLoadAtMs + BRIEF_OUTAGE_MS;
    const hasHung = now >= token.endsAtMs - TOKEN_MARGIN_MS;
    if (hasLasted || hasHung) this.#failedMembers.add(token.address);
    if (hasLasted) this.#failures += 1;
    this.#failedAtMs = now;
  }

  isIdle(now: number): boolean {
    return this.running.length === 0 && now >= this.#failedAtMs + FAILURES_KEPT_MS;
  }

  /** A healthy member never waits for those whose loads hang or keep failing. */
  #isOnlyHealthy(address: string): boolean {
    const failed = this.#failedMembers;
    if (failed.has(address) || this.running.length === 0) return false;
    return this.running.every((token) => failed.has(token.address));
  }

  #countOf(address: string): number {
    return this.running.filter((token) => token.address === address).length;
  }
}
