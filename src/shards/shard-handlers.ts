// Runs the request handlers of one open shard. With the `oneAtATime` option, requests wait in queues (lanes): one for
// each key, or one for the whole shard.

import { LinkedQueue } from "../base/core/collections/linked-queue.js";
import { GossipError } from "../base/core/errors.js";
import { inEmptyContext } from "../base/empty-context.js";
import { isThenable } from "../base/traces.js";
import { RunningRequest } from "../requests/handlers.js";
import type { Environment } from "../transport/host/environment.js";

/** With `oneAtATime`, a handler counts as hung after it has run this long, if its request has been aborted. */
const ABANDONED_MS = 3_000;
/**
 * With `oneAtATime`, a handler also counts as hung after it has run this long, if other requests are queued behind it.
 */
const BLOCKING_MS = 10_000;

/** The error code with which a holder refuses a request that was queued and never ran, because the shard is closing. */
export const NOT_HELD = "GOSSIP_SHARD_NOT_HELD";

export function notHeld(): Error {
  return Object.assign(new Error("the shard is no longer open there"), { code: NOT_HELD });
}

interface Job {
  readonly request: RunningRequest;
  handler(): unknown;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

interface Run {
  readonly startedAtMs: number;
  /** The requests that `oneAtATime` has queued behind this running handler. Undefined without `oneAtATime`. */
  readonly queue: LinkedQueue<Job> | undefined;
}

/**
 * Runs one shard's request handlers. With the `oneAtATime` option, requests run one at a time, either for each key or
 * for the whole shard.
 */
export class ShardHandlers {
  readonly #clock: Pick<Environment, "now">;
  readonly #running = new Map<Job, Run>();
  /**
   * With `oneAtATime`, the requests that are queued behind a running handler. There is one queue for each busy key, or
   * a single queue for the whole shard.
   */
  readonly #lanes = new Map<string, LinkedQueue<Job>>();
  readonly #onIdle: (() => void)[] = [];

  constructor(clock: Pick<Environment, "now">) {
    this.#clock = clock;
  }

  /**
   * How long the oldest hung handler has been running, or 0 if no handler is hung. Only handlers under `oneAtATime` can
   * count as hung.
   */
  get hungMs(): number {
    for (const [{ request }, { startedAtMs, queue }] of this.#running) {
      const runMs = this.#clock.now() - startedAtMs;
      if (queue === undefined || runMs < ABANDONED_MS) continue;
      if (request.signal.aborted || (queue.size > 0 && runMs >= BLOCKING_MS)) return runMs;
    }
    return 0;
  }

  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  /**
   * Runs a handler, or queues it if another handler with the same `lane` is running. `lane` is the key by which
   * `oneAtATime` serialises requests. If the handler is synchronous and runs immediately, its result is returned
   * without a promise.
   */
  run(request: RunningRequest, lane: string | undefined, handler: () => unknown): unknown {
    const queue = lane === undefined ? undefined : this.#lanes.get(lane);
    if (queue !== undefined)
      return new Promise((resolve, reject) => queue.push({ request, handler, resolve, reject }));
    const result = handler();
    if (!isThenable(result)) return result;
    if (lane !== undefined) this.#lanes.set(lane, new LinkedQueue());
    return new Promise((resolve, reject) => {
      void this.#runLane({ request, handler: () => result, resolve, reject }, lane);
    });
  }

  idle(): Promise<void> {
    return new Promise((resolve) => this.#onIdle.push(resolve));
  }

  /** Refuses all queued requests. Their callers retry them at the shard's current holder. */
  refuseWaiting(): void {
    for (const queue of this.#lanes.values()) {
      for (let job = queue.shift(); job !== undefined; job = queue.shift()) job.reject(notHeld());
    }
  }

  /**
   * Aborts and fails the running handlers. Their changes are not part of the hand-over, so their requests must not be
   * acknowledged.
   */
  abandon(): void {
    const error = new GossipError("SHARD_FAILED", "the shard closed before the handler finished");
    this.refuseWaiting();
    for (const { request, reject } of this.#running.keys()) {
      RunningRequest.abort(request, error);
      reject(error);
    }
    this.#running.clear();
    this.#lanes.clear();
  }

  async #runLane(first: Job, lane: string | undefined): Promise<void> {
    const queue = lane === undefined ? undefined : this.#lanes.get(lane);
    for (let job: Job | undefined = first; job !== undefined; job = queue?.shift()) {
      this.#running.set(job, { startedAtMs: this.#clock.now(), queue });
      try {
        job.resolve(await (job === first ? job.handler() : startQueued(job)));
      } catch (error) {
        job.reject(error);
      }
      this.#running.delete(job);
    }
    if (lane !== undefined && this.#lanes.get(lane) === queue) this.#lanes.delete(lane);
    if (this.isIdle) for (const resolve of this.#onIdle.splice(0)) resolve();
  }
}

/** Starts a queued job in a fresh async context, unless its request was aborted while it was queued. */
function startQueued({ request, handler }: Job): unknown {
  request.signal.throwIfAborted();
  return inEmptyContext(handler);
}
