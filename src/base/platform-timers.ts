// The platform's timers and clock, captured when this file loads. An application's test may install fake
// timers: a timer set on those never fires once they are removed, and their clock jumps. Code that may run
// beside such a test takes its timers from here.

import { performance } from "node:perf_hooks";
import * as timers from "node:timers";
import { detached } from "./empty-context.js";

export let { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
/**
 * Calls soon, outside the caller's async context. Uses a promise, which tests do not fake. The global function may be
 * faked before this file loads.
 */
export const queueMicrotask: (callback: () => void) => void = detached((callback) => {
  void SOON.then(callback);
});
const SOON = Promise.resolve();

/** Calls after the pending promise callbacks, and before any I/O. */
export const nextTick: (callback: () => void) => void = process.nextTick.bind(process);

/** Milliseconds on a monotonic clock with an arbitrary origin. */
export const monotonicMs: () => number = performance.now.bind(performance);

/** Captures the current global timers, after the earlier ones were found to have stopped firing. */
export function renewTimers(): void {
  ({ setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = globalThis);
}

/**
 * Calls `onTime` soon, once. Uses the captured timers or, if they no longer fire, captures and uses the current global
 * ones. The returned function cancels the call.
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

/** Resolves on the next turn of the event loop, even if the captured timers no longer fire. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
    if (globalThis.setImmediate !== setImmediate) globalThis.setImmediate(resolve);
  });
}

/** An idle event loop makes these turns in microseconds. A busy one is given no longer than the time. */
const INPUT_TURNS = 8;
const INPUT_TURNS_MS = 100;

/** Calls after a few turns of the event loop, each of which reads the pending input. */
export function afterTurns(callback: () => void): void {
  const untilMs = monotonicMs() + INPUT_TURNS_MS;
  let turns = 0;
  const onTurn = (): void => {
    turns += 1;
    if (turns < INPUT_TURNS && monotonicMs() < untilMs) setImmediate(onTurn);
    else callback();
  };
  setImmediate(onTurn);
}

/** The longest delay of a timer. Node fires a longer one at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Returns a function that cancels the timer. */
export function setTimer(onTimeout: () => void, delayMs: number): () => void {
  const timer = setTimeout(onTimeout, Math.min(delayMs, MAX_TIMER_MS));
  return () => clearTimeout(timer);
}

/** Resolves after the duration or when the signal aborts. Beyond `MAX_TIMER_MS`, only the signal resolves it. */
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
