// Decides whether a peer's stores are busy enough for batching. Batching saves CPU time, but delays each frame until
// the end of the event-loop iteration.

import type { FrameBody } from "../model/store-frames.js";

/** The stores are busy if they receive more calls, answers and writes than this rate and burst allow. */
const QUIET = { gapMs: 2, burst: 16 };
/** The stores stay busy for at most this long after their load has ended. */
const MAX_BUSY_MS = 50;
/**
 * After `gapMs` without a frame, batching begins only `delayMs` later. The application may be blocking the event loop,
 * and a postponed write would then wait through its next block.
 */
const AFTER_GAP = { gapMs: 200, delayMs: 50 };

/** A leaky bucket of the items that all stores of a peer have received. */
export class FrameLoad {
  #busyFromMs = 0;
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  onFrame(frame: FrameBody, now: number): void {
    if (now > this.#busyUntilMs + AFTER_GAP.gapMs) this.#busyFromMs = now + AFTER_GAP.delayMs;
    const fromMs = Math.max(this.#busyUntilMs, now - QUIET.burst * QUIET.gapMs);
    this.#busyUntilMs = Math.min(fromMs + itemCountOf(frame) * QUIET.gapMs, now + MAX_BUSY_MS);
  }

  isBusy(now: number): boolean {
    return now >= this.#busyFromMs && now < this.#busyUntilMs;
  }
}

function itemCountOf(frame: FrameBody): number {
  if (frame.kind === "calls") return frame.calls.length;
  if (frame.kind === "answers") return frame.answers.length;
  return frame.kind === "writes" ? frame.records.length : 1;
}
