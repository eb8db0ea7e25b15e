// A lock with a fencing token, on any store that supports compare-and-set. The store needs no clock: a contender takes
// a lease over when it has seen the same revision for the holder's full duration, measured on its own monotonic clock.

import { pause, withTimeout } from "../base/time/timeouts.js";
import { DEFAULT_DURATION_MS, type Lease, type StoredLease } from "../leases/lease.js";
import type { Environment } from "../transport/host/environment.js";

/**
 * The fraction of the lease's duration after which a holder that could not renew treats the lease as lost. The
 * remaining time is a margin for clock drift, and for the singleton's function to end.
 */
const VALID_SHARE = 0.8;
const RENEWAL_SHARE = 0.25;
const POLL_SHARE = 0.1;

export interface TenureContext {
  readonly lease: Lease;
  readonly name: string;
  /**
   * The holder id that this member writes into the lease record. Each singleton `Runner` has its own id, and never has
   * two acquisitions of the lease at the same time.
   */
  readonly holder: string;
  /**
   * The fencing token from the previous time that this member held the lease, so that tokens keep increasing even if
   * the lease record was deleted.
   */
  readonly lastToken: number;
  readonly environment: Pick<Environment, "now" | "setTimer">;
  onFault(what: string, cause?: unknown): void;
  /**
   * Called when the lease store has been failing for so long that another member should try to acquire the lease
   * instead.
   */
  onUnreachable(): void;
}

/** One acquisition of a lease, with its renewals and its release. */
export class Tenure {
  readonly #context: TenureContext;
  readonly #durationMs: number;
  #token = 0;
  #revision: string | undefined;
  #validUntilMs = Number.NEGATIVE_INFINITY;
  #isFailing = false;

  constructor(context: TenureContext) {
    this.#context = context;
    this.#durationMs = context.lease.durationMs ?? DEFAULT_DURATION_MS;
  }

  get token(): number {
    return this.#token;
  }

  /** Resolves once the lease is ours, or the signal is aborted. */
  async acquire(signal: AbortSignal): Promise<void> {
    const { environment, holder, lastToken } = this.#context;
    let reachedAtMs = environment.now();
    let seen: { revision: string | undefined; atMs: number } | undefined;
    while (!signal.aborted) {
      await this.#attempt("the lease cannot be acquired", signal, async (each) => {
        const stored = await this.#read(each);
        const now = environment.now();
        if (seen === undefined || seen.revision !== stored?.revision)
          seen = { revision: stored?.revision, atMs: now };
        // A record with our own holder id does not block us. It remains from an earlier acquisition, or from a write
        // that succeeded but whose response was lost.
        const isHeld = stored !== undefined && stored.holder !== "" && stored.holder !== holder;
        if (isHeld && now - seen.atMs < stored.durationMs) return;
        // Set the token before the write, which may succeed even if its response is lost. `release` clears the lease
        // record only if the token is not 0.
        this.#token = Math.max(stored?.token ?? 0, lastToken) + 1;
        await this.#write(holder, stored?.revision, each);
      });
      const now = environment.now();
      if (now < this.#validUntilMs) return;
      if (!this.#isFailing) reachedAtMs = now;
      else if (now - reachedAtMs >= this.#durationMs * RENEWAL_SHARE) this.#context.onUnreachable();
      await pause(environment, this.#durationMs * POLL_SHARE, signal);
    }
  }

  /**
   * Keeps renewing the lease until the signal is aborted or another member takes the lease. If the lease expires by
   * this member's clock, `onLost` is called immediately, even while a renewal is still pending.
   */
  async keep(signal: AbortSignal, onLost: (cause: string) => void): Promise<void> {
    const { environment, holder } = this.#context;
    let cancelDeadline = (): void => {};
    let isTaken = false;
    while (!signal.aborted && !isTaken) {
      cancelDeadline();
      const leftMs = Math.max(0, this.#validUntilMs - environment.now());
      cancelDeadline = environment.setTimer(
        () => onLost("it could not be renewed in time"),
        leftMs,
      );
      await pause(
        environment,
        this.#durationMs * (this.#isFailing ? POLL_SHARE : RENEWAL_SHARE),
        signal,
      );
      if (signal.aborted) break;
      await this.#attempt("the lease cannot be renewed", signal, async (each) => {
        isTaken = !(await this.#rewrite(holder, each));
      });
    }
    cancelDeadline();
    if (isTaken) onLost("another member has taken it");
  }

  /** Releases the lease, so that a successor can start immediately. If this fails, the lease simply expires. */
  async release(stopped: AbortSignal): Promise<void> {
    if (this.#token === 0) return;
    await this.#attempt("the lease cannot be released", stopped, (signal) =>
      this.#rewrite("", signal),
    );
  }

  /**
   * Rewrites our lease record with compare-and-set, and returns false if another holder has taken the lease. If the
   * comparison fails, it rereads the record and retries, because the revision may have been changed by our own earlier
   * write whose response was lost.
   */
  async #rewrite(holder: string, signal: AbortSignal): Promise<boolean> {
    while (!(await this.#write(holder, this.#revision, signal))) {
      const stored = await this.#read(signal);
      if (stored?.holder !== this.#context.holder) return false;
      if (stored.revision === this.#revision)
        throw new Error("the store refuses the revision that it returns");
      this.#revision = stored.revision;
    }
    return true;
  }

  async #read(signal: AbortSignal): Promise<StoredLease | undefined> {
    const stored = await this.#context.lease.read(this.#context.name, signal);
    signal.throwIfAborted();
    if (stored === undefined || (Number.isSafeInteger(stored.token) && stored.durationMs >= 0))
      return stored;
    throw new Error("the store returned a record without a numeric token and durationMs");
  }

  async #write(
    holder: string,
    revision: string | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { lease, name, environment } = this.#context;
    const [token, durationMs] = [this.#token, this.#durationMs];
    // Measure validity from before the write, because a contender may see the record before we receive the response.
    const sentAtMs = environment.now();
    const written = await lease.write(name, { holder, token, durationMs }, revision, signal);
    signal.throwIfAborted();
    if (written === undefined) return false;
    this.#revision = written;
    this.#validUntilMs = sentAtMs + durationMs * VALID_SHARE;
    return true;
  }

  /** Runs a store operation with a timeout. Of consecutive failures, only the first is reported. */
  async #attempt(
    what: string,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<unknown>,
  ): Promise<void> {
    const { environment, onFault } = this.#context;
    try {
      await withTimeout(environment, this.#durationMs * RENEWAL_SHARE, signal, work);
      this.#isFailing = false;
    } catch (cause) {
      if (!this.#isFailing && !signal.aborted) onFault(what, cause);
      this.#isFailing = true;
    }
  }
}
