// Timeouts and pauses on the peer's own clock, which may be simulated.

import { onAbort } from "../abort-listeners.js";
import type { Clock } from "./clock.js";

type Timers = Pick<Clock, "setTimer">;

/** Resolves after the delay, or as soon as the signal is aborted. */
export function pause(timers: Timers, delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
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
    void (async () => await work(controller.signal))().then(resolve, reject).finally(end);
  });
}
