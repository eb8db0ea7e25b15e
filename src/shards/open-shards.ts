// The application's side of one group: calls `open` and `close`, and keeps the state of each open shard.

import { isUint8Array } from "node:util/types";
import { withTimeout } from "../base/timeouts.js";
import type { RunningRequest } from "../requests/handlers.js";
import type { Environment } from "../transport/host/environment.js";
import type { CloseReason } from "./core/shard-slot.js";
import { MAX_STATE_BYTES } from "./hand-over.js";
import { OpenQueue } from "./open-queue.js";
import type { ShardFaults } from "./shard-faults.js";
import { notHeld, ShardHandlers } from "./shard-handlers.js";

/** What `open` gets beside the shard and its state. */
export interface OpenContext {
  /** Aborted when `open` fails or takes longer than `timeoutMs`, when `close` has ended, or when the peer stops. */
  readonly signal: AbortSignal;
}

/** What `close` gets beside the state and the shard. */
export interface CloseContext {
  /** Why the shard closes. */
  readonly reason: CloseReason;
}

/** The application's functions. */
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
  /** Aborts the signal of its `open`. */
  readonly life: AbortController;
  merging?: Promise<void>;
}

/** The open shards of one group. The claim protocol decides when each opens and closes. */
export class OpenShards<State> {
  readonly #lifecycle: ShardLifecycle<State>;
  readonly #environment: Environment;
  readonly #stopped: AbortSignal;
  readonly #faults: ShardFaults;
  /** Aborted once running handlers are no longer waited for. */
  readonly #patience = new AbortController();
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

  /** Names the shard whose handler has hung for longest. Keys may be secrets. */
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

  /** Waits for its turn, calls `onStart`, and opens the shard. Rejects with the fault of `open`. */
  open(shard: number, handedOver: Uint8Array | undefined, onStart: () => void): Promise<void> {
    return this.#queue.run(shard, async () => {
      const life = new AbortController();
      onStart();
      try {
        await this.#inTime(async (inTime) => {
          // A copy, because a failed `open` gets the same bytes again.
          const state = await this.#lifecycle.open(shard, handedOver?.slice(), {
            signal: life.signal,
          });
          // Another copy may have served meanwhile, so the application must not save this one.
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

  /** A request waits for the shard. */
  hurry(shard: number): void {
    this.#queue.hurry(shard);
  }

  /** Waits for running handlers, and resolves with the bytes for the next holder. Never rejects. */
  async close(shard: number, reason: CloseReason): Promise<Uint8Array | undefined> {
    const open = this.#shards.get(shard);
    if (open === undefined) return undefined;
    await open.merging;
    await this.#finishHandlers(shard, open);
    if (!this.#shards.delete(shard)) return undefined;
    try {
      return checkedBytes(
        await this.#inTime(() => this.#lifecycle.close?.(open.state, shard, { reason })),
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

  /** Gives the winner of a conflict the loser's bytes, once its running handlers have ended. Never rejects. */
  async merge(shard: number, lost: Uint8Array | undefined): Promise<void> {
    const open = this.#shards.get(shard);
    if (open === undefined) return;
    const merge = async (): Promise<void> => {
      await this.#finishHandlers(shard, open);
      await this.#inTime(() => this.#lifecycle.merge?.(open.state, lost, shard));
    };
    open.merging = merge().catch((cause) =>
      this.#faults.add("SHARD_FAILED", "merge failed, so the other copy is lost", shard, cause),
    );
    await open.merging;
  }

  /** Runs a handler with the state of an open shard, which stays open until the handler is done. */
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

  /** From now on a shard closes without its running handlers. */
  abandonHandlers(reason: unknown): void {
    this.#patience.abort(reason);
  }

  /** Lets the application release its resources, without waiting for it. Calls back for each shard with bytes. */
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
      await withTimeout(this.#environment, timeoutMs, this.#patience.signal, () => handlers.idle());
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

  #inTime<T>(work: (signal: AbortSignal) => T | Promise<T>): Promise<T> {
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
