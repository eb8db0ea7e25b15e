// The calls to one shard that have not run yet. One that cannot run is parked, so that it delays no other key.
//
// Invariant: the calls to a key that came over one link leave the queue in their order.

import { LinkedQueue } from "../../../base/core/linked-queue.js";
import type { Channel } from "../cluster/channel.js";
import type { Call } from "../model/store-frames.js";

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
  readonly #held = new Set<number | Channel>();
  #holdsKeys = false;

  get size(): number {
    return this.#ready.size + this.#parked.length;
  }

  /** Whether a call waits for the readers of its key. */
  get holdsKeys(): boolean {
    return this.#holdsKeys;
  }

  get hasParked(): boolean {
    return this.#parked.length > 0;
  }

  push(job: Job): void {
    this.#ready.push(job);
  }

  /** The next call that waits behind no other. */
  shift(): Job | undefined {
    for (;;) {
      const job = this.#ready.shift();
      if (job === undefined || this.#held.size === 0) return job;
      if (!this.#held.has(job.channel) && !this.#held.has(job.call.operation.hash)) return job;
      this.#parked.push(job);
    }
  }

  park(job: Job, holds: "key" | "link"): void {
    this.#parked.push(job);
    this.#held.add(holds === "key" ? job.call.operation.hash : job.channel);
    this.#holdsKeys ||= holds === "key";
  }

  /** Tries the calls again that were parked, after these earlier ones. */
  resume(earlier: readonly Job[] = []): void {
    if (earlier.length + this.#parked.length === 0) return;
    const all = [...earlier, ...this];
    this.#ready = new LinkedQueue();
    this.#parked = [];
    this.#held.clear();
    this.#holdsKeys = false;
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
