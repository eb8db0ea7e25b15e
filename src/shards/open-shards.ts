// The application's side of one group: calls `open` and `close`, and keeps the state of each open shard.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../base/core/errors.js";
import { withTimeout } from "../base/timeouts.js";
import type { Environment } from "../transport/host/environment.js";
import type { CloseReason } from "./core/shard-slot.js";
import { MAX_STATE_BYTES } from "./hand-over.js";
import type { ShardFaults } from "./shard-faults.js";

/** What `open` gets beside the shard and its state. */
export interface OpenContext {
  /** Aborted when `open` has taken longer than `timeoutMs`, or the peer stops. */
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
  close(state: State, shard: number, context: CloseContext): unknown;
  readonly timeoutMs: number;
}

interface OpenShard<State> {
  readonly state: State;
  running: number;
  onIdle?: () => void;
  isClosed: boolean;
}

/** The open shards of one group. The claim protocol decides when each opens and closes. */
export class OpenShards<State> {
  readonly #lifecycle: ShardLifecycle<State>;
  readonly #environment: Environment;
  readonly #stopped: AbortSignal;
  readonly #faults: ShardFaults;
  /** Aborted once running handlers are no longer waited for. */
  readonly #patience = new AbortController();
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
  }

  get size(): number {
    return this.#shards.size;
  }

  /** Rejects with the fault of `open`. */
  async open(shard: number, handedOver: Uint8Array | undefined): Promise<void> {
    await this.#inTime(async (signal) => {
      // A copy, because a failed `open` gets the same bytes again.
      const state = await this.#lifecycle.open(shard, handedOver?.slice(), { signal });
      if (signal.aborted) void this.#discard(shard, state);
      else this.#shards.set(shard, { state, running: 0, isClosed: false });
    });
  }

  /** Waits for running handlers, and resolves with the bytes for the next holder. Never rejects. */
  async close(shard: number, reason: CloseReason): Promise<Uint8Array | undefined> {
    const open = this.#shards.get(shard);
    if (open === undefined) return undefined;
    if (open.running > 0) {
      const idle = new Promise<void>((resolve) => {
        open.onIdle = resolve;
      });
      const { timeoutMs } = this.#lifecycle;
      await withTimeout(this.#environment, timeoutMs, this.#patience.signal, () => idle).catch(
        (cause) => this.#faults.add("SHARD_FAILED", "a handler did not finish", shard, cause),
      );
    }
    if (open.isClosed) return undefined;
    open.isClosed = true;
    this.#shards.delete(shard);
    try {
      return checkedBytes(
        await this.#inTime(() => this.#lifecycle.close(open.state, shard, { reason })),
      );
    } catch (cause) {
      const what = this.#faults.isSingleton
        ? "the function did not end after its signal"
        : "close failed, so nothing is handed over";
      this.#faults.add("SHARD_FAILED", what, shard, cause);
      return undefined;
    }
  }

  /** Runs a handler with the state of an open shard, which stays open until the handler is done. */
  run(shard: number, handler: (state: State) => unknown): unknown {
    const open = this.#shards.get(shard);
    if (open === undefined) throw new Error(`shard ${shard} is not open`);
    const result = handler(open.state);
    if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") return result;
    open.running += 1;
    return Promise.resolve(result).finally(() => {
      open.running -= 1;
      if (open.running === 0) open.onIdle?.();
      // Its changes missed the hand-over, so the request must not be acknowledged.
      if (open.isClosed)
        throw new GossipError("SHARD_FAILED", "the shard closed before the handler finished");
    });
  }

  /** From now on a shard closes without its running handlers. */
  abandonHandlers(reason: unknown): void {
    this.#patience.abort(reason);
  }

  /** Lets the application release its resources, without waiting for it. */
  stop(): void {
    this.abandonHandlers(this.#stopped.reason);
    for (const [shard, open] of this.#shards) {
      open.isClosed = true;
      void this.#discard(shard, open.state).then((bytes) => {
        if (bytes !== undefined)
          this.#faults.add(
            "STATE_LOST",
            "the state is lost, because the peer stopped without a hand-over",
            shard,
          );
      });
    }
    this.#shards.clear();
  }

  async #discard(shard: number, state: State): Promise<unknown> {
    try {
      return await this.#lifecycle.close(state, shard, { reason: "stop" });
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
