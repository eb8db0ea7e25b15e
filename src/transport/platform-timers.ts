// The platform's timers and clock, captured when this file loads. An application's test may install fake
// timers: a timer set on those never fires once they are removed, and their clock jumps. Code that may run
// beside such a test takes its timers from here.

import { performance } from "node:perf_hooks";
import * as timers from "node:timers";

export let { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
/** By a promise, in whose place no test puts a double: others may be there before this file is loaded. */
export function queueMicrotask(callback: () => void): void {
  void SOON.then(callback);
}
const SOON = Promise.resolve();

/** Calls after the pending promise callbacks, and before any I/O. */
export const nextTick: (callback: () => void) => void = process.nextTick.bind(process);

/** Milliseconds on a clock that never jumps; where it begins does not matter. */
export const monotonicMs: () => number = performance.now.bind(performance);

/** Takes the timers that are there now: those of before have been found not to call back any more. */
export function renewTimers(): void {
  ({ setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = globalThis);
}

/**
 * Calls soon, and once: by the timers that were taken, or where these do not call any more by those that
 * are there now, which are taken then. The returned function prevents it.
 */
export function callSurely(onTime: () => void): () => void {
  const first = setTimeout(call, 0);
  const second = globalThis.setTimeout(() => {
    renewTimers();
    call();
  }, 0);
  const cancel = (): void => {
    clearTimeout(first);
    globalThis.clearTimeout(second);
  };
  function call(): void {
    cancel();
    onTime();
  }
  return cancel;
}

/** The next turn of the event loop, also where the timers that were taken do not call any more. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
    if (globalThis.setImmediate !== setImmediate) globalThis.setImmediate(resolve);
  });
}

/** A timer cannot be set for longer: Node would call at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Resolves after that time, or when the signal is given before; never by itself where no timer is as long. */
export function pause(durationMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = durationMs > MAX_TIMER_MS ? undefined : setTimeout(end, durationMs);
    signal?.addEventListener("abort", end);
  });
}
