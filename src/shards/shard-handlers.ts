// The handlers that run on one open shard, and those that wait for their turn.

import { GossipError } from "../base/core/errors.js";
import { LinkedQueue } from "../base/core/linked-queue.js";
import { inEmptyContext } from "../base/empty-context.js";
import { isThenable } from "../base/traces.js";
import { RunningRequest } from "../requests/handlers.js";
import type { Environment } from "../transport/host/environment.js";

/** A handler that holds a lane counts as hung after this time, if its caller has given up. */
const ABANDONED_MS = 3_000;
/** Or after this time, if requests wait behind it. */
const BLOCKING_MS = 10_000;

/** The code by which a holder refuses a request that has waited, and has not run. */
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
  /** The jobs behind it in its lane, if it has one. */
  readonly queue: LinkedQueue<Job> | undefined;
}

/** The handlers of one shard. Those of one lane run one at a time. */
export class ShardHandlers {
  readonly #clock: Pick<Environment, "now">;
  readonly #running = new Map<Job, Run>();
  /** The jobs that wait, for each lane in which one runs. */
  readonly #lanes = new Map<string, LinkedQueue<Job>>();
  readonly #onIdle: (() => void)[] = [];

  constructor(clock: Pick<Environment, "now">) {
    this.#clock = clock;
  }

  /** How long the oldest hung handler has held its lane, or 0. */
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

  /** Makes no promise for a synchronous handler whose lane is free. */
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

  /** Sends the waiting requests back to their callers, which try the shard's holder again. */
  refuseWaiting(): void {
    for (const queue of this.#lanes.values()) {
      for (let job = queue.shift(); job !== undefined; job = queue.shift()) job.reject(notHeld());
    }
  }

  /** Their changes miss the hand-over, so their requests must not be acknowledged. */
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

/** A request that has waited gets its own async context, and does not run once its caller has given up. */
function startQueued({ request, handler }: Job): unknown {
  request.signal.throwIfAborted();
  return inEmptyContext(handler);
}
