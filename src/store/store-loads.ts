// Implements `getOrSet`. Concurrent calls for the same key wait in a queue. Before a call runs its loader, it must get
// permission (a token) from the key's holder. Normally only one loader runs at a time, but more may run after a loader
// has failed. A loader's error is not shared with the waiting calls: they run their own loaders instead.

import { LinkedQueue } from "../base/core/collections/linked-queue.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { keepContext } from "../base/empty-context.js";
import { pause, withTimeout } from "../base/time/timeouts.js";
import type { Environment } from "../transport/host/environment.js";
import { parallelLoadsAfter, TOKEN_MARGIN_MS } from "./core/holder/key-tokens.js";
import type { Operation } from "./core/model/operation.js";
import { type Answer, hashOf, shardOf } from "./core/model/store-frames.js";
import type { StoreCaller } from "./store-caller.js";
import type { StoreState } from "./store-state.js";
import type { StoreValues } from "./store-values.js";

/**
 * How often a `getOrSet` call polls the key's holder while another member loads the key. The delay is `leastMs` plus
 * the fraction `share` of the time waited so far, and at most `mostMs`.
 */
const ASK_AGAIN = { share: 0.2, leastMs: 2, mostMs: 100 };
/**
 * Limits how long a `getOrSet` call waits for other calls' loaders. The limit is this number times the call's load
 * timeout, plus the store's call timeout.
 */
const AWAITED_LOADS = 3;

/** The result of a loader. */
export interface Loaded {
  /** The value, encoded as the store keeps it. */
  readonly text: string;
  /** Overrides the lifetime given in the operation. */
  readonly ttlMs?: number | undefined;
}

/** The result of a `getOrSet` call. */
export interface LoadResult {
  /** The encoded value, or undefined if there is none. */
  readonly text: string | undefined;
  /** Whether the call's own loader ran, and its value was stored. */
  readonly isStored: boolean;
}

/** A `getOrSet` call that did not find a value. */
export interface Load {
  /** The store operation that carries the key, and the lifetime to give the loaded value. */
  readonly operation: Operation;
  readonly timeoutMs: number;
  /** The caller's schema and codec. */
  readonly values: StoreValues;
  /**
   * Whether the call's loader is allowed to return no value. If another call's loader finds nothing, that result is
   * shared with this call only if this is true.
   */
  readonly mayFindNothing?: boolean;
  run(signal: AbortSignal): Promise<Loaded | undefined>;
}

interface Waiter extends Load {
  /** The call's sequence number. Only `getOrSet` calls that found no stored value are numbered. */
  readonly id: number;
  readonly deadlineMs: number;
  /**
   * Asks the holder for the key's value, or for permission to load the key. The function is bound to this call's async
   * context, so that the call's loader and traces run in that context even when another call triggers the request.
   */
  ask(): Promise<boolean>;
  resolve(result: LoadResult): void;
  reject(error: unknown): void;
}

/** The pending `getOrSet` calls for one key. */
interface KeyCalls {
  readonly key: string;
  /** The calls that are neither asking the holder nor loading, oldest first. */
  readonly waiters: LinkedQueue<Waiter>;
  isAsking: boolean;
  runningLoads: number;
  /** The number of failed loads since the last load that succeeded while no other load was running. */
  failures: number;
}

/** A call's permission to load, with the operations that complete the load. */
interface LoadPermit {
  /** The operation that stores the loaded value. */
  readonly write: Operation;
  /**
   * The operation that tells the key's holder that this call gives up its permission to load the key. It is a `fill`
   * without a value.
   */
  readonly release: Operation;
  /**
   * True if `write` replaces an entry that failed validation. Such a write does not release this call's permission to
   * load the key, so `release` must be sent too.
   */
  readonly isReplacing: boolean;
}

type LoadingStore = StoreState & { readonly caller: StoreCaller };

/** Runs this process's `getOrSet` calls for one store, and lets concurrent calls for a key share a loader's result. */
export class StoreLoads {
  readonly #environment: Environment;
  readonly #store: LoadingStore;
  readonly #calls = new Map<string, KeyCalls>();
  readonly #stopped = new AbortController();
  #lastId = 0;
  #hasReportedInvalid = false;

  constructor(environment: Environment, store: LoadingStore) {
    this.#environment = environment;
    this.#store = store;
  }

  /**
   * Whether `getOrSet` reloads and replaces a stored entry that fails validation. That is safe only if the store is a
   * cache, that is, if all its holders evict entries. In any other store, an entry that this member cannot decode may
   * be the only copy of the data.
   */
  get replacesInvalid(): boolean {
    return this.#store.core.shortage.evicts;
  }

  add(load: Load): Promise<LoadResult> {
    const { key } = load.operation;
    const waitMs = AWAITED_LOADS * load.timeoutMs + this.#store.rules.timeoutMs;
    const givesUpAtMs = this.#environment.now() + waitMs;
    return new Promise((resolve, reject) => {
      const calls = this.#calls.get(key) ?? {
        key,
        waiters: new LinkedQueue(),
        isAsking: false,
        runningLoads: 0,
        failures: 0,
      };
      this.#calls.set(key, calls);
      this.#lastId += 1;
      const ask = keepContext(() => this.#ask(waiter, calls));
      const waiter: Waiter = {
        ...load,
        id: this.#lastId,
        deadlineMs: givesUpAtMs,
        ask,
        resolve,
        reject,
      };
      calls.waiters.push(waiter);
      void this.#serve(calls);
    });
  }

  stop(): void {
    this.#stopped.abort(stopped());
  }

  /**
   * Serves the `getOrSet` calls that wait for one key, in batches. The calls of a batch query the key's holder in
   * parallel. The batch size starts at 1 and doubles, so that the round-trip time does not limit throughput. It never
   * exceeds the number of further loaders that may run, and drops back to 1 when the holder tells a call to wait.
   */
  async #serve(calls: KeyCalls): Promise<void> {
    if (calls.isAsking) return;
    calls.isAsking = true;
    let servedAtMs = this.#environment.now();
    let askers = takeAskers(calls, 1);
    while (askers.length > 0) {
      const isServed = await Promise.all(askers.map((waiter) => waiter.ask()));
      const refused = askers.filter((_, index) => !isServed[index]);
      for (const waiter of refused.toReversed()) calls.waiters.unshift(waiter);
      if (refused.length < askers.length) servedAtMs = this.#environment.now();
      if (refused.length > 0) await this.#pause(servedAtMs);
      askers = takeAskers(calls, refused.length > 0 ? 1 : 2 * askers.length);
    }
    calls.isAsking = false;
    if (calls.runningLoads === 0) this.#calls.delete(calls.key);
  }

  #pause(sinceMs: number): Promise<void> {
    const { share, leastMs, mostMs } = ASK_AGAIN;
    const pauseMs = Math.min(mostMs, leastMs + share * (this.#environment.now() - sinceMs));
    return pause(this.#environment, pauseMs, this.#stopped.signal);
  }

  /**
   * Asks the key's holder on behalf of one `getOrSet` call, and then either completes the call or starts its loader.
   * Returns false if the call must keep waiting.
   */
  async #ask(waiter: Waiter, calls: KeyCalls): Promise<boolean> {
    try {
      if (this.#environment.now() >= waiter.deadlineMs)
        throw this.#timedOut("other calls have been loading the key for too long");
      const lastId = this.#lastId;
      const next = await this.#reserve(waiter);
      if (next === undefined) return false;
      if (typeof next === "string")
        this.#share({ text: next, isStored: false }, waiter, calls, lastId);
      else void this.#load(waiter, calls, next);
    } catch (error) {
      waiter.reject(error);
    }
    return true;
  }

  /**
   * Asks the key's holder for the value. Returns the value if there is one, or else the permission to run this call's
   * loader. Returns undefined if the holder does not grant that permission yet, so that the call must ask again.
   */
  async #reserve(waiter: Waiter): Promise<string | LoadPermit | undefined> {
    const { operation } = waiter;
    const [reserved, release] = await this.#askForToken(operation, waiter.timeoutMs);
    const { value, version, outcome } = reserved;
    if (value !== undefined)
      return this.#accepts(waiter, value) ? value : await this.#reserveInvalid(waiter, version);
    if (outcome !== "absent") return undefined;
    return { write: release, release, isReplacing: false };
  }

  /**
   * Like `#reserve`, but for a key whose stored entry fails validation. The entry is not deleted before the loader
   * succeeds, because other members may be able to decode it. Holders grant permission to load only for absent keys, so
   * the members compete for that permission on a placeholder key that is never written.
   */
  async #reserveInvalid(waiter: Waiter, version: number): Promise<string | LoadPermit | undefined> {
    const { operation } = waiter;
    const key = `gossip/replace/${operation.hash}/${version}`;
    const hash = hashOf(key);
    const standIn = { ...operation, key, hash, shard: shardOf(hash, this.#store.shardCount) };
    const [reserved, release] = await this.#askForToken(standIn, waiter.timeoutMs);
    if (reserved.outcome === "loading-elsewhere") return undefined;
    // Read the key again, because the member that last had permission to load it may have just replaced the entry.
    const found = await this.#call(operation);
    if (found.value === undefined || this.#accepts(waiter, found.value)) {
      this.#release(release);
      return found.value;
    }
    const write = { ...operation, name: "set", ifVersion: found.version } as const;
    return { write, release, isReplacing: true };
  }

  /**
   * Asks the key's holder for a token, which permits this call to load the key. Returns the holder's answer, and the
   * `fill` operation with which the token can be released.
   */
  async #askForToken(operation: Operation, timeoutMs: number): Promise<[Answer, Operation]> {
    const fill = { ...operation, name: "fill", ifVersion: this.#environment.uniqueId() } as const;
    const ttlMs = timeoutMs + TOKEN_MARGIN_MS;
    return [await this.#call({ ...fill, name: "reserve", ttlMs }), fill];
  }

  /**
   * Tells the key's holder that this member gives up its permission to load the key. Errors are ignored, because the
   * permission expires anyway.
   */
  #release(fill: Operation): void {
    this.#call(fill).catch(() => {});
  }

  /**
   * Returns false if the stored value fails the `getOrSet` call's validation and should be reloaded. In a store that
   * does not reload invalid entries, this always returns true, and the call later rejects on an invalid value.
   */
  #accepts({ values }: Waiter, text: string): boolean {
    return !this.replacesInvalid || values.decodeQuietly(text).type === "set";
  }

  /**
   * Resolves the `getOrSet` call `waiter`, and shares the result with the other waiting calls that accept it and whose
   * id is at most `lastId`. Calls with a higher id started after the value was last known to be current, so the value
   * might be stale for them.
   */
  #share(result: LoadResult, waiter: Waiter, calls: KeyCalls, lastId: number): void {
    const { text } = result;
    const isServed = (other: Waiter): boolean =>
      text === undefined
        ? other.mayFindNothing === true
        : other.values === waiter.values || this.#accepts(other, text);
    waiter.resolve(result);
    const unserved: Waiter[] = [];
    for (const other of takeUpTo(calls, lastId)) {
      if (isServed(other)) other.resolve({ text, isStored: false });
      else unserved.push(other);
    }
    for (const other of unserved.toReversed()) calls.waiters.unshift(other);
  }

  #reportInvalidOnce(): void {
    if (this.#hasReportedInvalid) return;
    this.#hasReportedInvalid = true;
    this.#store.faults.report(
      "INVALID_VALUE",
      "getOrSet found an entry that does not match the schema or the codec, and loaded it again. That is expected after a change of the schema. Otherwise check that all members have the same one",
    );
  }

  async #load(waiter: Waiter, calls: KeyCalls, turn: LoadPermit): Promise<void> {
    const { write, release, isReplacing } = turn;
    calls.runningLoads += 1;
    try {
      const lastIdBefore = this.#lastId;
      const loaded = await this.#run(waiter);
      const lastIdAfter = this.#lastId;
      if (loaded === undefined) this.#release(release);
      const isStored = loaded !== undefined && (await this.#write(write, loaded, calls));
      // Reset the failure count only if no other loader is running for this key. With a count of 0, only one loader may
      // run at a time. If the other loader then hung, it would block all waiting calls.
      if (calls.runningLoads === 1) calls.failures = 0;
      // Share the loaded value with the other waiting calls. If it was not stored, for example because of a concurrent
      // write, share it only with the calls that started before the load.
      this.#share(
        { text: loaded?.text, isStored },
        waiter,
        calls,
        isStored ? lastIdAfter : lastIdBefore,
      );
      if (isReplacing) {
        this.#release(release);
        this.#reportInvalidOnce();
      }
    } catch (error) {
      this.#release(release);
      calls.failures += 1;
      waiter.reject(error);
    }
    calls.runningLoads -= 1;
    void this.#serve(calls);
  }

  /** Stores a loaded value. Returns false if a concurrent write has invalidated the load. */
  async #write(write: Operation, loaded: Loaded, calls: KeyCalls): Promise<boolean> {
    const { text, ttlMs = write.ttlMs } = loaded;
    const lastId = this.#lastId;
    try {
      return (await this.#call({ ...write, value: text, ttlMs })).outcome === "done";
    } catch (error) {
      // If the store is full, also reject the other `getOrSet` calls that were waiting for this value. Otherwise each
      // would run its own loader, and the store would refuse that value too.
      if (error instanceof GossipError && error.code === "STORE_FULL")
        for (const other of takeUpTo(calls, lastId)) other.reject(error);
      throw error;
    }
  }

  async #run({ run, timeoutMs }: Waiter): Promise<Loaded | undefined> {
    let signal: AbortSignal | undefined;
    try {
      return await withTimeout(this.#environment, timeoutMs, this.#stopped.signal, (given) => {
        signal = given;
        return run(given);
      });
    } catch (error) {
      const isLate = signal?.aborted === true && !this.#stopped.signal.aborted;
      throw isLate ? this.#timedOut(`the loader took longer than ${timeoutMs} ms`) : error;
    }
  }

  #call(operation: Operation): Promise<Answer> {
    return this.#store.caller.call(
      () => operation,
      (answer) => answer,
    );
  }

  #timedOut(cause: string): GossipError {
    this.#store.caller.figures.onFailed("timeout-load");
    const message = `${this.#store.subject}: getOrSet failed, because ${cause}. Check what the loader waits for, or raise loadTimeoutMs`;
    return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
  }
}

/**
 * Removes the oldest waiting `getOrSet` calls from a key's queue, and returns them. Their number is limited by `most`,
 * and by how many more loaders may run concurrently for the key.
 */
function takeAskers({ waiters, failures, runningLoads }: KeyCalls, most: number): Waiter[] {
  const length = Math.min(most, parallelLoadsAfter(failures) - runningLoads);
  return Array.from({ length }).flatMap(() => waiters.shift() ?? []);
}

function* takeUpTo({ waiters }: KeyCalls, lastId: number): Generator<Waiter> {
  for (let first = waiters.first; first && first.id <= lastId; first = waiters.first) {
    waiters.shift();
    yield first;
  }
}
