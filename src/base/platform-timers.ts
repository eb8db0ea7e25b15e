// The platform's timers and clock, captured when this module loads. An application's test may install fake timers and
// later remove them. Pending fake timers then never fire, and the clock jumps. Code that may run during such a test
// must therefore import its timers from here.

import { performance } from "node:perf_hooks";
import * as timers from "node:timers";
import { detached } from "./empty-context.js";

export let { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
/**
 * Queues a microtask outside the caller's async context. It uses a promise, because tests do not fake promises, but may
 * fake the global `queueMicrotask` before this module loads.
 */
export const queueMicrotask: (callback: () => void) => void = detached((callback) => {
  void SOON.then(callback);
});
const SOON = Promise.resolve();

/** `process.nextTick`, captured at load. The callback runs after the current operation, and before any I/O. */
export const nextTick: (callback: () => void) => void = process.nextTick.bind(process);

/** Milliseconds on a monotonic clock with an arbitrary origin. */
export const monotonicMs: () => number = performance.now.bind(performance);

/** Captures the current global timers. Call it when the previously captured timers have stopped firing. */
export function renewTimers(): void {
  ({ setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = globalThis);
}

/**
 * Calls `onTime` soon, exactly once, even if the timer functions that this module saved have stopped working. That
 * happens when a test removes its fake timers, and the module then switches to the current global timers. Returns a
 * function that cancels the call.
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

/**
 * Resolves in the next event-loop iteration, even if the timers that this module captured are fake timers that no
 * longer fire.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
    if (globalThis.setImmediate !== setImmediate) globalThis.setImmediate(resolve);
  });
}

/**
 * The number of event-loop iterations that `afterLoopIterations` waits, so that pending input is read. An idle loop
 * runs them in microseconds. On a busy loop the wait ends early, after `INPUT_TURNS_MS`.
 */
const INPUT_ITERATIONS = 8;
const INPUT_TURNS_MS = 100;

/** Runs the callback after a few event-loop iterations, each of which reads pending input. */
export function afterLoopIterations(callback: () => void): void {
  const untilMs = monotonicMs() + INPUT_TURNS_MS;
  let turns = 0;
  const onTurn = (): void => {
    turns += 1;
    if (turns < INPUT_ITERATIONS && monotonicMs() < untilMs) setImmediate(onTurn);
    else callback();
  };
  setImmediate(onTurn);
}

/** The longest delay that `setTimeout` supports. Node fires a timer with a longer delay immediately. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Sets a timer, with the delay capped at `MAX_TIMER_MS`. Returns a function that cancels the timer. */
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

/** Waits for `work` for up to `durationMs`, and then aborts its signal. Returns whether the work has ended. */
export async function waitAtMost(
  durationMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<boolean> {
  const over = new AbortController();
  const ended = work(over.signal).then(() => true);
  const timedOut = pause(Math.max(0, durationMs), over.signal).then(() => false);
  return await Promise.race([ended, timedOut]).finally(() => over.abort());
}
