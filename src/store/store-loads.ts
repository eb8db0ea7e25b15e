// `getOrSet`: the calls of this process take turns at a key, and one of them at a time asks the holder for its token.

import { GossipError, stopped } from "../base/core/errors.js";
import { LinkedQueue } from "../base/core/linked-queue.js";
import { pause, withTimeout } from "../base/timeouts.js";
import type { Environment } from "../transport/host/environment.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import type { StoreCaller } from "./store-caller.js";
import type { StoreState } from "./store-state.js";

/** While another member loads, the holder is asked again after this share of the time so far. */
const ASK_AGAIN = { share: 0.2, leastMs: 2, mostMs: 100 };
/** A token outlasts its load by this, so that a value that is just in time is stored. */
const TOKEN_MARGIN_MS = 500;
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
  readonly givesUpAtMs: number;
  resolve(text: string): void;
  reject(error: unknown): void;
}

/** A value, and the number of waiters that began before it was known to be current. */
type Result = readonly [text: string, waiterCount: number];

type LoadingStore = StoreState & { readonly caller: StoreCaller };

/** The loads of one store in this process. */
export class StoreLoads {
  readonly #environment: Environment;
  readonly #store: LoadingStore;
  readonly #waiters = new Map<string, LinkedQueue<Waiter>>();
  readonly #stopped = new AbortController();

  constructor(environment: Environment, store: LoadingStore) {
    this.#environment = environment;
    this.#store = store;
  }

  add(load: Load): Promise<string> {
    const { key } = load.operation;
    const waitMs = AWAITED_LOADS * load.timeoutMs + this.#store.rules.timeoutMs;
    const givesUpAtMs = this.#environment.now() + waitMs;
    return new Promise((resolve, reject) => {
      const waiters = this.#waiters.get(key) ?? new LinkedQueue();
      waiters.push({ ...load, givesUpAtMs, resolve, reject });
      if (!this.#waiters.has(key)) void this.#serve(key, waiters);
    });
  }

  stop(): void {
    this.#stopped.abort(stopped());
  }

  async #serve(key: string, waiters: LinkedQueue<Waiter>): Promise<void> {
    this.#waiters.set(key, waiters);
    for (let first = waiters.first; first !== undefined; first = waiters.first) {
      try {
        const [text, count] = await this.#getOrLoad(first, waiters);
        for (let left = count; left > 0; left -= 1) waiters.shift()?.resolve(text);
      } catch (error) {
        waiters.shift()?.reject(error);
      }
    }
    this.#waiters.delete(key);
  }

  async #getOrLoad(waiter: Waiter, waiters: LinkedQueue<Waiter>): Promise<Result> {
    const environment = this.#environment;
    const startMs = environment.now();
    const fill = { ...waiter.operation, name: "fill", ifVersion: environment.uniqueId() } as const;
    const reserve = {
      ...fill,
      name: "reserve",
      ttlMs: waiter.timeoutMs + TOKEN_MARGIN_MS,
    } as const;
    while (environment.now() < waiter.givesUpAtMs) {
      const { size } = waiters;
      const answer = await this.#send(reserve);
      if (answer === undefined) return await this.#loadWithoutToken(waiter, waiters);
      if (answer.value !== undefined) return [answer.value, size];
      if (answer.outcome === "absent") return await this.#load(waiter, waiters, fill);
      const { share, leastMs, mostMs } = ASK_AGAIN;
      const pauseMs = Math.min(mostMs, leastMs + share * (environment.now() - startMs));
      await pause(environment, pauseMs, this.#stopped.signal);
    }
    throw this.#timedOut("other calls have been loading the key for too long");
  }

  /** Holders of release 0.3.0 have no tokens. */
  async #loadWithoutToken(waiter: Waiter, waiters: LinkedQueue<Waiter>): Promise<Result> {
    const { size } = waiters;
    const answer = await this.#send(waiter.operation);
    if (answer?.value !== undefined) return [answer.value, size];
    return await this.#load(waiter, waiters, { ...waiter.operation, name: "set", ifVersion: 0 });
  }

  /** A value that a write has overtaken goes only to the calls that began before its load. */
  async #load(waiter: Waiter, waiters: LinkedQueue<Waiter>, write: Operation): Promise<Result> {
    const countBefore = waiters.size;
    const value = await this.#run(waiter).catch((error: unknown) => {
      // If this fails too, the token runs out.
      if (write.name === "fill") this.#send(write).catch(() => {});
      throw error;
    });
    const countAfter = waiters.size;
    const answer = await this.#send({ ...write, value });
    return [value, answer?.outcome === "done" ? countAfter : countBefore];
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
