// Queues the calls to one shard that have not run yet. A call that cannot run is set aside (parked), so that it does
// not delay calls to other keys.
//
// Invariant: calls to the same key from the same link leave the queue in their original order.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { Channel } from "../channels/channel.js";
import { OPERATIONS } from "../model/operation.js";
import type { Call } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";

/** A call that the holder has received. */
export interface Job {
  readonly call: Call;
  readonly caller: number;
  readonly channel: Channel;
  endsAtMs: number;
}

/** The waiting calls of one shard. */
export class JobQueue {
  #ready = new LinkedQueue<Job>();
  #parked: Job[] = [];
  /**
   * The key hashes and links that have a deferred call, each with the reason why that call waits. Later calls to such a
   * key, or from such a link, are deferred too.
   */
  readonly #held = new Map<number | Channel, WaitReason>();

  get size(): number {
    return this.#ready.size + this.#parked.length;
  }

  /**
   * Whether any call is waiting for clients to acknowledge that they have invalidated the call's key in their near
   * caches.
   */
  get holdsKeys(): boolean {
    for (const held of this.#held.keys()) if (typeof held === "number") return true;
    return false;
  }

  get hasParked(): boolean {
    return this.#parked.length > 0;
  }

  /**
   * Returns the reason why a call must queue behind an earlier deferred call to the same key or from the same link.
   * Returns undefined if there is no such earlier call.
   */
  whyParked(hash: number, channel: Channel): WaitReason | undefined {
    return this.#held.get(hash) ?? this.#held.get(channel);
  }

  push(job: Job): void {
    this.#ready.push(job);
  }

  /**
   * Removes and returns the next call that is not blocked behind a deferred call to the same key or from the same link.
   */
  shift(): Job | undefined {
    for (;;) {
      const job = this.#ready.shift();
      if (job === undefined || this.#held.size === 0) return job;
      if (this.whyParked(job.call.operation.hash, job.channel) === undefined) return job;
      this.#parked.push(job);
    }
  }

  /**
   * Defers a call that cannot run yet. If the call waits for near caches to invalidate its key, later calls to that key
   * are deferred too. If it waits for anything else, later calls from the same link are deferred.
   */
  park(job: Job, reason: WaitReason): void {
    const { name, hash } = job.call.operation;
    const holdsKey = reason === "readers" && !OPERATIONS[name].isScan;
    this.#parked.push(job);
    this.#held.set(holdsKey ? hash : job.channel, reason);
  }

  /** Requeues the deferred calls for another attempt. The calls in the argument `earlier` are queued ahead of them. */
  resume(earlier: readonly Job[] = []): void {
    if (earlier.length + this.#parked.length === 0) return;
    const all = [...earlier, ...this];
    this.#ready = new LinkedQueue();
    this.#parked = [];
    this.#held.clear();
    for (const job of all) this.#ready.push(job);
  }

  /** Removes and returns the first call if it has timed out. */
  shiftTimedOut(now: number): Job | undefined {
    this.resume();
    return (this.#ready.first?.endsAtMs ?? now) <= now ? this.#ready.shift() : undefined;
  }

  *[Symbol.iterator](): Generator<Job> {
    yield* this.#parked;
    yield* this.#ready;
  }
}
