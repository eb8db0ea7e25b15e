// Queues the calls to one shard that have not run yet. A call that cannot run is set aside (parked), so that it does
// not delay calls to other keys.
//
// Invariant: calls to the same key from the same link leave the queue in their original order.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { Channel } from "../cluster/channel.js";
import { OPERATIONS } from "../model/operation.js";
import type { Call } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";

/** A call that the holder has received. */
export interface Job {
  readonly call: Call;
  readonly caller: number;
  readonly channel: Channel;
  readonly endsAtMs: number;
}

/** The waiting calls of one shard. */
export class JobQueue {
  #ready = new LinkedQueue<Job>();
  #parked: Job[] = [];
  /**
   * The key hashes and links that are blocked by a call that was set aside, each with the reason why that call waits.
   * Later calls to those keys or from those links are set aside too.
   */
  readonly #held = new Map<number | Channel, WaitReason>();

  get size(): number {
    return this.#ready.size + this.#parked.length;
  }

  /** Whether any call is waiting for near caches to acknowledge that they have dropped its key. */
  get holdsKeys(): boolean {
    for (const held of this.#held.keys()) if (typeof held === "number") return true;
    return false;
  }

  get hasParked(): boolean {
    return this.#parked.length > 0;
  }

  /**
   * Returns why a call to this key over this link must wait behind an earlier deferred call, or undefined if it need
   * not.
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
   * Sets aside a call that cannot run yet. If it waits for near caches to drop its key, it blocks later calls to that
   * key. Any other wait blocks later calls from the same link.
   */
  park(job: Job, reason: WaitReason): void {
    const { name, hash } = job.call.operation;
    const holdsKey = reason === "readers" && !OPERATIONS[name].isScan;
    this.#parked.push(job);
    this.#held.set(holdsKey ? hash : job.channel, reason);
  }

  /** Requeues the deferred calls for another attempt. The `earlier` calls are placed in front of them. */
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
