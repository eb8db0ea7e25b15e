// The application's side of one group of shards: calls its `open` and `close` callbacks, and keeps the state of each
// open shard.

import { isUint8Array } from "node:util/types";
import { withTimeout } from "../base/time/timeouts.js";
import type { RunningRequest } from "../requests/handlers.js";
import type { Environment } from "../transport/host/environment.js";
import type { CloseReason } from "./core/shard-slot.js";
import { MAX_STATE_BYTES } from "./hand-over.js";
import { OpenQueue } from "./open-queue.js";
import type { ShardFaults } from "./shard-faults.js";
import { notHeld, ShardHandlers } from "./shard-handlers.js";

/** The third argument of a shard's `open` function. */
export interface OpenContext {
  /**
   * Aborted when `open` fails or takes longer than `timeoutMs`, when the shard's `close` has completed, or when the
   * peer stops.
   */
  readonly signal: AbortSignal;
}

/** The third argument of a shard's `close` function. */
export interface CloseContext {
  /** Why the shard closes. */
  readonly reason: CloseReason;
}

/** The application's callbacks for opening, closing and merging a shard. */
export interface ShardLifecycle<State> {
  open(
    shard: number,
    handedOver: Uint8Array | undefined,
    context: OpenContext,
  ): State | Promise<State>;
  close?(state: State, shard: number, context: CloseContext): unknown;
  merge?(state: State, lost: Uint8Array | undefined, shard: number): unknown;
  readonly timeoutMs: number;
}

interface OpenShard<State> {
  readonly state: State;
  readonly handlers: ShardHandlers;
  /** Controls the signal that was passed to the shard's `open`. */
  readonly life: AbortController;
  merging?: Promise<void>;
}

/**
 * The shards of one shard set or singleton that are open at this member. The caller, which runs the protocol for
 * claiming shards, decides when each shard opens and closes.
 */
export class OpenShards<State> {
  readonly #lifecycle: ShardLifecycle<State>;
  readonly #environment: Environment;
  readonly #stopped: AbortSignal;
  readonly #faults: ShardFaults;
  /** Aborted when closing shards should stop waiting for their running handlers. */
  readonly #abandonController = new AbortController();
  readonly #queue: OpenQueue;
  readonly #shards = new Map<number, OpenShard<State>>();

  constructor(
    lifecycle: ShardLifecycle<State>,
    environment: Environment,
    stopped: AbortSignal,
    faults: ShardFaults,
  ) {
    this.#lifecycle = lifecycle;
    this.#environment = environment;
    this.#stopped = stopped;
    this.#faults = faults;
    this.#queue = new OpenQueue(environment, lifecycle.timeoutMs);
  }

  get size(): number {
    return this.#shards.size;
  }

  /**
   * A warning about the shard whose handler has hung the longest. It names the shard but not the key, which may be a
   * secret.
   */
  get warning(): string | undefined {
    const all = Array.from(this.#shards, ([shard, { handlers }]) => ({
      shard,
      hungMs: handlers.hungMs,
    }));
    const [worst] = all.filter(({ hungMs }) => hungMs > 0).sort((a, b) => b.hungMs - a.hungMs);
    if (worst === undefined) return undefined;
    const problem = `a handler of shard ${worst.shard} has hung for ${Math.floor(worst.hungMs / 1_000)} s, and oneAtATime keeps later requests waiting`;
    return `${problem}: make it end when its signal aborts, or restart this member`;
  }

  /**
   * Waits until the concurrency limit allows another `open` call, calls `onStart`, and opens the shard. Rejects with
   * the error of the application's `open`.
   */
  open(shard: number, handedOver: Uint8Array | undefined, onStart: () => void): Promise<void> {
    return this.#queue.run(shard, async () => {
      const life = new AbortController();
      onStart();
      try {
        await this.#withTimeout(async (inTime) => {
          // Pass a copy, because a retry after a failed `open` must get the original bytes.
          const state = await this.#lifecycle.open(shard, handedOver?.slice(), {
            signal: life.signal,
          });
          // If `open` finished after its timeout, discard the state that it returned, because another member may have
          // opened the shard and served requests since. The close reason `conflict` tells the application not to save
          // that state.
          if (inTime.aborted) void this.#discard(shard, state, "conflict");
          else
            this.#shards.set(shard, {
              state,
              life,
              handlers: new ShardHandlers(this.#environment),
            });
        });
      } catch (error) {
        life.abort(error);
        throw error;
      }
    });
  }

  /** Moves a shard forward in the queue of shards waiting to be opened, because a request is waiting for it. */
  hurry(shard: number): void {
    this.#queue.hurry(shard);
  }

  /**
   * Waits for the running handlers, closes the shard, and resolves with the state for the next holder. Never rejects.
   */
  async close(shard: number, reason: CloseReason): Promise<Uint8Array | undefined> {
    const open = this.#shards.get(shard);
    if (open === undefined) return undefined;
    await open.merging;
    await this.#finishHandlers(shard, open);
    if (!this.#shards.delete(shard)) return undefined;
    try {
      return checkedBytes(
        await this.#withTimeout(() => this.#lifecycle.close?.(open.state, shard, { reason })),
      );
    } catch (cause) {
      const what = this.#faults.isSingleton
        ? "the function did not end after its signal"
        : "close failed, so nothing is handed over";
      this.#faults.add("SHARD_FAILED", what, shard, cause);
      return undefined;
    } finally {
      open.life.abort();
    }
  }

  /**
   * Resolves a conflict in which two members had the same shard open. It runs at the member whose copy won: it waits
   * for the shard's running handlers, and then calls the application's `merge` with the losing copy's state. Never
   * rejects.
   */
  async merge(shard: number, lost: Uint8Array | undefined): Promise<void> {
    const open = this.#shards.get(shard);
    if (open === undefined) return;
    const merge = async (): Promise<void> => {
      await this.#finishHandlers(shard, open);
      await this.#withTimeout(() => this.#lifecycle.merge?.(open.state, lost, shard));
    };
    open.merging = merge().catch((cause) =>
      this.#faults.add("SHARD_FAILED", "merge failed, so the other copy is lost", shard, cause),
    );
    await open.merging;
  }

  /** Runs a handler with the state of an open shard. `close` waits for the handler, up to `timeoutMs`. */
  run(
    shard: number,
    request: RunningRequest,
    lane: string | undefined,
    handler: (state: State) => unknown,
  ): unknown {
    const open = this.#shards.get(shard);
    if (open === undefined) throw notHeld();
    return open.handlers.run(request, lane, () => handler(open.state));
  }

  /** From this call on, shards close without waiting for their running handlers. */
  abandonHandlers(reason: unknown): void {
    this.#abandonController.abort(reason);
  }

  /**
   * Calls `close` for every open shard so that the application can release its resources, but does not wait for it.
   * `onBytes` is called for each shard whose `close` returns state.
   */
  stop(onBytes: (shard: number) => void): void {
    this.abandonHandlers(this.#stopped.reason);
    for (const [shard, { state, handlers, life }] of this.#shards) {
      handlers.abandon();
      void this.#discard(shard, state, "stop").then((bytes) => {
        if (bytes !== undefined) onBytes(shard);
      });
      life.abort(this.#stopped.reason);
    }
    this.#shards.clear();
  }

  async #finishHandlers(shard: number, { handlers }: OpenShard<State>): Promise<void> {
    if (handlers.isIdle) return;
    handlers.refuseWaiting();
    const { timeoutMs } = this.#lifecycle;
    try {
      await withTimeout(this.#environment, timeoutMs, this.#abandonController.signal, () =>
        handlers.idle(),
      );
    } catch (cause) {
      handlers.abandon();
      this.#faults.add("SHARD_FAILED", "a handler did not finish", shard, cause);
    }
  }

  async #discard(shard: number, state: State, reason: CloseReason): Promise<unknown> {
    try {
      return await this.#lifecycle.close?.(state, shard, { reason });
    } catch (cause) {
      return this.#faults.add("SHARD_FAILED", "close failed", shard, cause);
    }
  }

  #withTimeout<T>(work: (signal: AbortSignal) => T | Promise<T>): Promise<T> {
    return withTimeout(this.#environment, this.#lifecycle.timeoutMs, this.#stopped, work);
  }
}

function checkedBytes(result: unknown): Uint8Array | undefined {
  if (result === undefined) return undefined;
  if (!isUint8Array(result)) throw new Error("it must return a Uint8Array or undefined");
  if (result.length <= MAX_STATE_BYTES) return new Uint8Array(result);
  throw new Error(
    `it returned ${result.length} bytes, and the limit is ${MAX_STATE_BYTES}; use more shards`,
  );
}
