// Decides which callers of `getOrSet` may run their loader for one absent key. A token is the permission to run the
// loader.
//
// Invariant: the key has at most one token, unless a loader hangs or loaders have been failing for some time.

/**
 * Limits how many `getOrSet` loaders may run in parallel for one key, to protect a database that is already struggling.
 */
const MAX_PARALLEL_LOADS = 100;
/**
 * Loader failures normally let more `getOrSet` loaders run in parallel for a key. Failures within this time of the
 * start of the key's first loader do not count, because during a brief outage parallel loaders would fail all waiting
 * calls at once.
 */
const BRIEF_OUTAGE_MS = 2_000;
/**
 * A member's permission to run a key's `getOrSet` loader lasts this much longer than the loader's timeout, so that a
 * value that arrives just in time is still stored.
 */
export const TOKEN_MARGIN_MS = 500;
/**
 * How long a waiting member's turn to run a key's `getOrSet` loader stays reserved for it. A waiting member polls again
 * within this time.
 */
const RESERVATION_MS = 250;
/** A key's loader failures are forgotten when no loader is running and the last failure is this old. */
const FAILURES_KEPT_MS = 1_000;

export interface Token {
  /**
   * Identifies this permission to run a `getOrSet` loader. The caller chooses the id, so that a retried call finds the
   * permission that it was already granted.
   */
  readonly id: number | undefined;
  readonly address: string;
  readonly generation: number;
  readonly endsAtMs: number;
}

/**
 * Returns how many `getOrSet` loaders may run at once for one key. The number doubles with each failure, up to
 * `MAX_PARALLEL_LOADS`.
 */
export function parallelLoadsAfter(failures: number): number {
  return Math.min(MAX_PARALLEL_LOADS, 1 << Math.min(failures, 30));
}

/** Tracks the running and the failed `getOrSet` loaders of one key, and decides who may run the next loader. */
export class KeyTokens {
  running: readonly Token[] = [];
  readonly #failedMembers = new Set<string>();
  readonly #firstLoadAtMs: number;
  /** The number of failed loads, excluding those during the initial `BRIEF_OUTAGE_MS`. */
  #failures = 0;
  #failedAtMs = 0;
  /**
   * The waiting member that may run the key's next `getOrSet` loader, and when that reservation expires. It is the
   * waiting member with the fewest running loaders. Without the reservation, a member whose loader has just ended would
   * always ask first and win.
   */
  #next: { readonly address: string; readonly untilMs: number } | undefined;

  constructor(now: number) {
    this.#firstLoadAtMs = now;
  }

  find(id: number | undefined): Token | undefined {
    return this.running.find((token) => token.id === id);
  }

  /** Tries to grant a caller permission to run its loader. Returns false if the caller must wait. */
  add(token: Token, now: number): boolean {
    const { address } = token;
    if (this.#next?.address === address || now >= (this.#next?.untilMs ?? 0))
      this.#next = undefined;
    const yields =
      this.#next !== undefined && this.#countOf(this.#next.address) <= this.#countOf(address);
    // The first failure does not increase parallelism. It only lets another caller try.
    const free = parallelLoadsAfter(Math.max(0, this.#failures - 1)) - this.running.length;
    const mayLoad = free > (yields ? 1 : 0) || this.#isOnlyHealthy(address);
    if (mayLoad) this.running = [...this.running, token];
    else if (!yields) this.#next = { address, untilMs: now + RESERVATION_MS };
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

  /**
   * Whether the member at `address` may run its `getOrSet` loader immediately, regardless of the limit on parallel
   * loaders. It may if none of its own loaders has failed, and all running loaders belong to members with a failure. A
   * healthy member therefore never waits for members whose loaders hang or keep failing.
   */
  #isOnlyHealthy(address: string): boolean {
    const failed = this.#failedMembers;
    if (failed.has(address) || this.running.length === 0) return false;
    return this.running.every((token) => failed.has(token.address));
  }

  #countOf(address: string): number {
    return this.running.filter((token) => token.address === address).length;
  }
}
