// Singletons: a function that runs at one member. A singleton is implemented as a shard set with one shard and no
// requests, optionally guarded by a lease.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError } from "../base/core/errors.js";
import { backoffMs } from "../base/core/random.js";
import { loggedText } from "../base/core/thrown.js";
import { keepContext } from "../base/empty-context.js";
import { knownOptions } from "../base/input/call-options.js";
import { pause } from "../base/time/timeouts.js";
import { checkedLease, type Lease } from "../leases/lease.js";
import type { Environment } from "../transport/host/environment.js";
import {
  checkFunction,
  DEFAULT_TIMEOUT_MS,
  type HoldingOptions,
  type ShardGroups,
} from "./shard-groups.js";
import type { ShardHost } from "./shard-host.js";
import { Tenure } from "./tenure.js";

const RESTART_BACKOFF = { baseMs: 100, maxMs: 30_000 };
/**
 * When a singleton's function fails, its error is published to the cluster. The error is cleared once the restarted
 * function has run for this long.
 */
const STEADY_MS = 5_000;

/** The argument of a singleton's function. */
export interface SingletonContext {
  /** Aborted when the function must end, because the singleton is moving or stopping, or has lost its lease. */
  readonly signal: AbortSignal;
  /**
   * The fencing token. It is higher than the token of every earlier run of the function under the same lease, and 0
   * without a lease.
   */
  readonly token: number;
}

/**
 * The function that a singleton runs. If it throws, it is restarted with backoff, and if it keeps throwing, the
 * singleton moves to another member. If it returns, this member keeps the singleton and does not restart the function.
 * It runs again only after its signal has been aborted, for example when the singleton moves.
 */
export type SingletonFunction = (context: SingletonContext) => unknown;

/** Options of {@link Peer.singleton}. */
export interface SingletonOptions extends HoldingOptions {
  /**
   * A lease store that prevents a second member from running the function, even for the first seconds of a network
   * split. All members that start this singleton must use the same store. Default none.
   */
  readonly lease?: Lease | undefined;
}

/** A handle for this peer's participation in a singleton, as returned by `Peer.singleton`. */
export interface Singleton extends AsyncDisposable {
  /** Whether the function has started at this member, and its signal has not been aborted. */
  readonly isRunning: boolean;
  /**
   * Aborts the singleton's function if it is running at this member, and lets another member take the singleton over.
   * Never rejects.
   */
  stop(): Promise<void>;
}

/**
 * Implements `Peer.singleton`: validates the arguments, and registers this peer as a member that can run the singleton.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function startSingleton(
  groups: ShardGroups,
  name: string,
  work: SingletonFunction,
  options: SingletonOptions,
): Singleton {
  const group = groups.groupOf("singleton", name);
  checkFunction("a singleton's second argument", work);
  const { lease, timeoutMs = DEFAULT_TIMEOUT_MS } = knownOptions("singleton", options, [
    "lease",
    "timeoutMs",
    "onError",
  ]);
  if (lease !== undefined) checkedLease(lease);
  const { address, environment } = groups.context;
  const run = keepContext(work);
  let runner: Runner | undefined;
  let isReplaced = false;
  const host: ShardHost<Runner> = groups.host<Runner>(group, 1, options, {
    // Preserve the caller's async context, because `open` and `close` call application code: the lease store and the
    // signal's listeners.
    open: keepContext((): Runner => {
      const parts = { name, work: run, lease, address, environment, timeoutMs, host };
      runner = new Runner({ ...parts, stopped: groups.stopped });
      return runner;
    }),
    close: keepContext((closed) => closed.end()),
    hasLease: lease !== undefined,
    onReplaced: () => {
      isReplaced = true;
    },
  });
  const stop = (): Promise<void> => (isReplaced ? Promise.resolve() : groups.end(group, host));
  return {
    get isRunning() {
      return runner?.isRunning === true;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

interface RunnerParts {
  readonly name: string;
  readonly work: SingletonFunction;
  readonly lease: Lease | undefined;
  readonly address: string;
  readonly environment: Environment;
  readonly timeoutMs: number;
  readonly host: Pick<ShardHost, "faults" | "onRunFailed" | "setRunFault" | "stepAside">;
  /** Aborted when the peer stops. */
  readonly stopped: AbortSignal;
}

/** Runs the function while this member holds the singleton, and restarts it after a failure or a lost lease. */
class Runner {
  readonly #parts: RunnerParts;
  readonly #ending = new AbortController();
  /**
   * The id that this runner writes into the lease record. It stays the same when the runner acquires the lease again,
   * so that the runner need not wait for its own earlier record to expire.
   */
  readonly #holder: string;
  readonly #ended: Promise<void>;
  #signal: AbortSignal | undefined;
  #lastToken = 0;
  #hasFault = false;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
    this.#holder = `${parts.address} ${parts.environment.uniqueId().toString(36)}`;
    this.#ended = this.#runUntilEnd();
  }

  get isRunning(): boolean {
    return this.#signal?.aborted === false;
  }

  end(): Promise<void> {
    this.#ending.abort();
    return this.#ended;
  }

  async #runUntilEnd(): Promise<void> {
    const { environment } = this.#parts;
    const { signal } = this.#ending;
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      const startedAtMs = environment.now();
      const tenure = this.#newTenure();
      if (tenure !== undefined) await tenure.acquire(signal);
      if (!signal.aborted) await this.#runOnce(tenure);
      await tenure?.release(this.#parts.stopped);
      if (environment.now() - startedAtMs > RESTART_BACKOFF.maxMs) attempt = 1;
      await pause(environment, backoffMs(attempt, RESTART_BACKOFF), signal);
    }
  }

  /**
   * Runs the function one time. The lease is renewed until the function has ended, so that a function that is slow to
   * end does not overlap with its successor.
   */
  async #runOnce(tenure: Tenure | undefined): Promise<void> {
    const { work, host, stopped, environment, timeoutMs } = this.#parts;
    const { faults } = host;
    const startedAtMs = environment.now();
    const [run, renewals] = [new AbortController(), new AbortController()];
    const { signal } = run;
    const aborted = new Promise<void>((resolve) => onAbort(signal, resolve));
    const listeners = [
      onAbort(this.#ending.signal, () => run.abort()),
      onAbort(stopped, () => renewals.abort()),
    ];
    const kept = tenure?.keep(renewals.signal, (cause) => {
      if (renewals.signal.aborted) return;
      renewals.abort();
      faults.add("LEASE_FAILED", `the lease is lost, because ${cause}`);
      run.abort(new GossipError("LEASE_FAILED", `the lease is lost, because ${cause}`));
    });
    // If the function has not ended `timeoutMs` after its signal was aborted, stop renewing the lease and let another
    // member take over.
    const ended = new AbortController();
    listeners.push(onAbort(stopped, () => ended.abort()));
    void aborted.then(async () => {
      await pause(environment, timeoutMs, ended.signal);
      renewals.abort();
      if (!ended.signal.aborted && !this.#ending.signal.aborted) host.stepAside();
    });
    this.#signal = signal;
    if (this.#hasFault) listeners.push(environment.setTimer(() => this.#setFault(), STEADY_MS));
    this.#lastToken = tenure?.token ?? 0;
    try {
      await work({ signal, token: this.#lastToken });
      await aborted;
    } catch (cause) {
      if (!signal.aborted) {
        faults.add("SHARD_FAILED", "the function failed, and starts again", 0, cause);
        this.#setFault(`the function failed: ${loggedText(cause)}`);
        host.onRunFailed(
          cause,
          startedAtMs,
          environment.now() - startedAtMs > RESTART_BACKOFF.maxMs,
        );
      } else if (!isAbort(cause, signal))
        faults.add("SHARD_FAILED", "the function failed as it ended", 0, cause);
    }
    ended.abort();
    run.abort();
    renewals.abort();
    for (const stopListening of listeners) stopListening();
    await kept;
  }

  #setFault(fault?: string): void {
    this.#hasFault = fault !== undefined;
    if (!this.#ending.signal.aborted) this.#parts.host.setRunFault(fault);
  }

  #newTenure(): Tenure | undefined {
    const { lease, name, environment, host } = this.#parts;
    if (lease === undefined) return undefined;
    const onFault = (what: string, cause: unknown): void => {
      host.faults.add("LEASE_FAILED", what, 0, cause);
      if (!this.isRunning) this.#setFault(`${what}: ${loggedText(cause)}`);
    };
    const onUnreachable = (): void => host.stepAside();
    const [holder, lastToken] = [this.#holder, this.#lastToken];
    return new Tenure({ lease, name, holder, lastToken, environment, onFault, onUnreachable });
  }
}

function isAbort(thrown: unknown, signal: AbortSignal): boolean {
  return thrown === signal.reason || (thrown as Error | undefined)?.name === "AbortError";
}
