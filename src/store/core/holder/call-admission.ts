// Holds a member's calls back while the holder has no room for them, their receipts or their answers.
//
// Invariant: the calls that came over one link are admitted in their order, and none is dropped before its timeout.

import { LinkedQueue } from "../../../base/core/linked-queue.js";
import type { Channel } from "../cluster/channel.js";
import { sizeOf } from "../model/store-record.js";
import type { Job } from "./job-queue.js";

/** Callers keep within a much smaller window, so only a faulty one reaches this. */
const MAX_WAITING_BYTES = 32 * 1_024 * 1_024;

/** What the admission of calls needs from the holder. */
export interface AdmissionParts {
  hasRoom(job: Job): boolean;
  admit(job: Job, now: number): void;
  onOverflow(job: Job): void;
}

/** The calls that have not reached their shards yet. */
export class CallAdmission {
  readonly #parts: AdmissionParts;
  readonly #queues = new Map<Channel, { readonly jobs: LinkedQueue<Job>; bytes: number }>();

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  add(job: Job, now: number): void {
    const { channel } = job;
    const known = this.#queues.get(channel);
    if (known === undefined && this.#parts.hasRoom(job)) return this.#parts.admit(job, now);
    const queue = known ?? { jobs: new LinkedQueue<Job>(), bytes: 0 };
    if (queue.bytes > MAX_WAITING_BYTES) return this.#parts.onOverflow(job);
    this.#queues.set(channel, queue);
    queue.jobs.push(job);
    queue.bytes += sizeOf(job.call.operation);
  }

  update(now: number): void {
    for (const [channel, queue] of this.#queues) {
      for (let job = queue.jobs.first; job !== undefined; job = queue.jobs.first) {
        const isOver = now >= job.endsAtMs || channel.isOver;
        if (!isOver && !this.#parts.hasRoom(job)) break;
        queue.jobs.shift();
        queue.bytes -= sizeOf(job.call.operation);
        if (!isOver) this.#parts.admit(job, now);
      }
      if (queue.jobs.size === 0) this.#queues.delete(channel);
    }
  }
}
