// `getOrSet`: the calls of this process take turns at a key, and ask the holder for a token to load it. One runs at a
// time until a loader fails: no other call may get that error, so each must then run its own.

import { GossipError, stopped } from "../base/core/errors.js";
import { LinkedQueue } from "../base/core/linked-queue.js";
import { keepContext } from "../base/empty-context.js";
import { pause, withTimeout } from "../base/timeouts.js";
import type { Environment } from "../transport/host/environment.js";
import { parallelLoadsAfter, TOKEN_MARGIN_MS } from "./core/holder/key-tokens.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import type { StoreCaller } from "./store-caller.js";
import type { StoreState } from "./store-state.js";

/** While another member loads, the holder is asked again after this share of the time so far. */
const ASK_AGAIN = { share: 0.2, leastMs: 2, mostMs: 100 };
/** A call waits for this many loads of others that hang. */
const AWAITED_LOADS = 3;

/** One call of `getOrSet` that has missed. */
export interface Load {
  /** The key, and the lifetime of its value. */
  readonly operation: Operation;
  readonly timeoutMs: number;
  /** Gives the value as the store keeps it. */
  run(signal: AbortSignal): Promise<string>;
}

interface Waiter extends Load {
  /** Rises with each call. */
  readonly id: number;
  readonly givesUpAtMs: number;
  /** Its turn may come within another call, but its loader and its traces need its own async context. */
  ask(): Promise<boolean>;
  resolve(text: string): void;
  reject(error: unknown): void;
}

/** The calls to one key. */
interface KeyCalls {
  readonly key: string;
  /** The calls that neither ask nor load, the oldest first. */
  readonly waiters: LinkedQueue<Waiter>;
  isAsking: boolean;
  runningLoads: number;
  /** Since the latest load that succeeded with no other running. */
  failures: number;
}

type LoadingStore = StoreState & { readonly caller: StoreCaller };

/** The loads of one store in this process. */
export class StoreLoads {
  readonly #environment: Environment;
  readonly #store: LoadingStore;
  readonly #calls = new Map<string, KeyCalls>();
  readonly #stopped = new AbortController();
  #lastId = 0;

  constructor(environment: Environment, store: LoadingStore) {
    this.#environment = environment;
    this.#store = store;
  }

  add(load: Load): Promise<string> {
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
      const waiter: Waiter = { ...load, id: this.#lastId, givesUpAtMs, ask, resolve, reject };
      calls.waiters.push(waiter);
      void this.#serve(calls);
    });
  }

  stop(): void {
    this.#stopped.abort(stopped());
  }

  /** More calls ask at once while the holder refuses none, so that its distance does not limit their rate. */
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

  /** Ends the call, or starts its load. Returns false if it must wait. */
  async #ask(waiter: Waiter, calls: KeyCalls): Promise<boolean> {
    try {
      if (this.#environment.now() >= waiter.givesUpAtMs)
        throw this.#timedOut("other calls have been loading the key for too long");
      const lastId = this.#lastId;
      const [answer, write] = await this.#reserve(waiter);
      if (answer?.value !== undefined) shareValue(answer.value, waiter, calls, lastId);
      else if (answer?.outcome === "absent") void this.#load(waiter, calls, write);
      else return false;
    } catch (error) {
      waiter.reject(error);
    }
    return true;
  }

  /** The holder's answer, and the write that would store the loaded value. */
  async #reserve({ operation, timeoutMs }: Waiter): Promise<[Answer | undefined, Operation]> {
    const fill = { ...operation, name: "fill", ifVersion: this.#environment.uniqueId() } as const;
    const ttlMs = timeoutMs + TOKEN_MARGIN_MS;
    const answer = await this.#send({ ...fill, name: "reserve", ttlMs });
    if (answer !== undefined) return [answer, fill];
    // Holders of release 0.3.0 have no tokens.
    return [await this.#send(operation), { ...operation, name: "set", ifVersion: 0 }];
  }

  async #load(waiter: Waiter, calls: KeyCalls, write: Operation): Promise<void> {
    calls.runningLoads += 1;
    try {
      const lastIdBefore = this.#lastId;
      const value = await this.#run(waiter);
      const lastIdAfter = this.#lastId;
      const answer = await this.#send({ ...write, value }).catch((error: unknown) => {
        // The calls that would have shared the value need not load it only to be refused too.
        if (error instanceof GossipError && error.code === "STORE_FULL")
          for (const other of takeUpTo(calls, lastIdAfter)) other.reject(error);
        throw error;
      });
      // Loads that still run may hang, and would then take up the only turn.
      if (calls.runningLoads === 1) calls.failures = 0;
      // A value that a write has overtaken goes only to the calls that began before its load.
      shareValue(value, waiter, calls, answer?.outcome === "done" ? lastIdAfter : lastIdBefore);
    } catch (error) {
      // Gives the token back. If that fails too, the token runs out.
      if (write.name === "fill") this.#send(write).catch(() => {});
      calls.failures += 1;
      waiter.reject(error);
    }
    calls.runningLoads -= 1;
    void this.#serve(calls);
  }

  async #run({ run, timeoutMs }: Waiter): Promise<string> {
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

  /** Undefined if a holder does not know the operation. */
  async #send(operation: Operation): Promise<Answer | undefined> {
    try {
      return await this.#store.caller.call(
        () => operation,
        (answer) => answer,
      );
    } catch (error) {
      if (error instanceof GossipError && error.reason === "unsupported") return undefined;
      throw error;
    }
  }

  #timedOut(cause: string): GossipError {
    this.#store.caller.figures.onFailed("timeout-load");
    const message = `${this.#store.subject}: getOrSet failed, because ${cause}. Check what the loader waits for, or raise loadTimeoutMs`;
    return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
  }
}

/** Removes the oldest waiters, as far as their loads could start. */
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

/** `lastId` is the last call that began before the value was known to be current. */
function shareValue(text: string, waiter: Waiter, calls: KeyCalls, lastId: number): void {
  waiter.resolve(text);
  for (const other of takeUpTo(calls, lastId)) other.resolve(text);
}
