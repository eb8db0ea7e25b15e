// Prevents a distant member's `update` from starving. Without this, a nearer member that updates the key continuously
// would always change the key's version between the distant member's read and its write.
//
// Invariant: only the oldest update that has just lost a conflict takes priority over other updates of its key.

import type { Answer } from "../model/store-frames.js";
import type { Job } from "./job-queue.js";

/**
 * The maximum time for which an `update` that has lost a conflict has priority over other updates of its key. The
 * priority must expire, because the updating member may have failed or decided not to write. It must last long enough
 * for two round trips.
 */
const LONGEST_TURN_MS = 2_000;

/**
 * Tracks which `update` call of one shard has priority over competing updates of its key, after it has lost a conflict.
 */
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
      // At its first conflict, an update is only one round trip old, and its age is rounded down.
      const endsAtMs = now + Math.min(2 * ageMs + 1, LONGEST_TURN_MS);
      this.#turn = { key, caller: job.caller, madeAtMs: now - ageMs, endsAtMs };
    }
  }

  #comesFirst({ caller, call }: Job, madeAtMs: number, now: number): boolean {
    const turn = this.#turn;
    if (turn === undefined || now >= turn.endsAtMs || madeAtMs < turn.madeAtMs) return true;
    return caller === turn.caller && call.operation.key === turn.key;
  }
}
