// Timeouts and pauses on the peer's own clock, which may be simulated.

import { onAbort } from "../abort-listeners.js";
import { StallMeter } from "../core/timing/stall-meter.js";
import type { Clock } from "./clock.js";

type Timers = Pick<Clock, "setTimer">;

/** A timer this late means that the process has stalled or is overloaded, and may not have read its input. */
const STALL_MS = 100;

/** Resolves after the delay, or as soon as the signal is aborted. */
export function pause(timers: Timers, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const end = (): void => {
      cancel();
      stopListening();
      resolve();
    };
    const cancel = timers.setTimer(end, delayMs);
    const stopListening = onAbort(signal, end);
  });
}

/**
 * Runs `work`, and rejects if it takes longer than `timeoutMs` or if `stopped` is aborted. In both cases the signal
 * that was passed to `work` is aborted too.
 */
export function withTimeout<T>(
  timers: Timers,
  timeoutMs: number,
  stopped: AbortSignal | undefined,
  work: (signal: AbortSignal) => T | Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    stopped?.throwIfAborted();
    const controller = new AbortController();
    const giveUp = (reason: unknown): void => {
      end();
      reject(reason);
      controller.abort(reason);
    };
    const cancel = timers.setTimer(
      () => giveUp(new Error(`it took longer than ${timeoutMs} ms`)),
      timeoutMs,
    );
    const stopListening = onAbort(stopped, () => giveUp(stopped?.reason));
    const end = (): void => {
      cancel();
      stopListening();
    };
    void Promise.try(work, controller.signal).then(resolve, reject).finally(end);
  });
}

/**
 * A timeout for waiting on other members, which tolerates stalls of this process. The timeout is counted in timer
 * steps, and a stall of any length uses up only one step.
 *
 * After each step of `stepMs`, calls `goesOn` with the number of steps so far, until it returns false. Returns a
 * function that cancels the wait, even if `goesOn` calls it.
 */
export function waitInSteps(
  clock: Pick<Clock, "now" | "setTimer">,
  stepMs: number,
  goesOn: (steps: number, hasStalled: boolean) => boolean,
): () => void {
  let cancel: () => void;
  let isCancelled = false;
  const stalls = new StallMeter(STALL_MS);
  const begin = (step: number): void => {
    const dueAtMs = clock.now() + stepMs;
    cancel = clock.setTimer(() => {
      if (goesOn(step, stalls.measure(dueAtMs, clock.now()) > 0) && !isCancelled) begin(step + 1);
    }, stepMs);
  };
  begin(1);
  return () => {
    isCancelled = true;
    cancel();
  };
}
