// The calls to one shard that have not run yet. One that cannot run is parked, so that it delays no other key.
//
// Invariant: the calls to a key that came over one link leave the queue in their order.

import { LinkedQueue } from "../../../base/core/linked-queue.js";
import type { Channel } from "../cluster/channel.js";
import { OPERATIONS } from "../model/operation.js";
import type { Call } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";

/** A call at its holder. */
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
  /** The hashes of keys, and the links, whose later calls are parked too. */
  readonly #held = new Map<number | Channel, WaitReason>();

  get size(): number {
    return this.#ready.size + this.#parked.length;
  }

  /** Whether a call waits for the readers of its key. */
  get holdsKeys(): boolean {
    for (const held of this.#held.keys()) if (typeof held === "number") return true;
    return false;
  }

  get hasParked(): boolean {
    return this.#parked.length > 0;
  }

  /** Why a call to that key over that link is parked, if it is. */
  whyParked(hash: number, channel: Channel): WaitReason | undefined {
    return this.#held.get(hash) ?? this.#held.get(channel);
  }

  push(job: Job): void {
    this.#ready.push(job);
  }

  /** The next call that waits behind no other. */
  shift(): Job | undefined {
    for (;;) {
      const job = this.#ready.shift();
      if (job === undefined || this.#held.size === 0) return job;
      if (this.whyParked(job.call.operation.hash, job.channel) === undefined) return job;
      this.#parked.push(job);
    }
  }

  /** A wait for the readers of one key holds up that key. Any other holds up the call's link. */
  park(job: Job, reason: WaitReason): void {
    const { name, hash } = job.call.operation;
    const holdsKey = reason === "readers" && !OPERATIONS[name].isScan;
    this.#parked.push(job);
    this.#held.set(holdsKey ? hash : job.channel, reason);
  }

  /** Tries the calls again that were parked, after these earlier ones. */
  resume(earlier: readonly Job[] = []): void {
    if (earlier.length + this.#parked.length === 0) return;
    const all = [...earlier, ...this];
    this.#ready = new LinkedQueue();
    this.#parked = [];
    this.#held.clear();
    for (const job of all) this.#ready.push(job);
  }

  /** Removes the first call if its time is over. */
  shiftTimedOut(now: number): Job | undefined {
    this.resume();
    return (this.#ready.first?.endsAtMs ?? now) <= now ? this.#ready.shift() : undefined;
  }

  *[Symbol.iterator](): Generator<Job> {
    yield* this.#parked;
    yield* this.#ready;
  }
}
