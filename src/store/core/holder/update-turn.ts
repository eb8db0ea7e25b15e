// Prevents a distant member's `update` from starving. A nearer member that updates the key continuously would otherwise
// change its version between each read and write.
//
// Invariant: only the oldest update that has just lost a conflict takes priority over other updates of its key.

import type { Answer } from "../model/store-frames.js";
import type { Job } from "./job-queue.js";

/**
 * The maximum time for which an update keeps its priority. It must expire, because its member may have gone or have
 * nothing left to change, and it must cover two round trips.
 */
const LONGEST_TURN_MS = 2_000;

/** Tracks which update has priority at one shard. */
export class UpdatePriority {
  #turn: { key: string; caller: number; madeAtMs: number; endsAtMs: number } | undefined;

  allows(job: Job, now: number): boolean {
    const { key, updateAgeMs } = job.call.operation;
    if (updateAgeMs === undefined || key !== this.#turn?.key) return true;
    return this.#comesFirst(job, now - updateAgeMs, now);
  }

  onWrite(job: Job, { outcome }: Answer, now: number): void {
    const { key, updateAgeMs: ageMs } = job.call.operation;
    if (ageMs === undefined || !this.#comesFirst(job, now - ageMs, now)) return;
    if (outcome === "done" || outcome === "full") this.#turn = undefined;
    else {
      const endsAtMs = now + Math.min(ageMs, LONGEST_TURN_MS);
      this.#turn = { key, caller: job.caller, madeAtMs: now - ageMs, endsAtMs };
    }
  }

  #comesFirst({ caller, call }: Job, madeAtMs: number, now: number): boolean {
    const turn = this.#turn;
    if (turn === undefined || now >= turn.endsAtMs || madeAtMs < turn.madeAtMs) return true;
    return caller === turn.caller && call.operation.key === turn.key;
  }
}
