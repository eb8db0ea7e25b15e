// The timeout for the first frame (the hello) of a link that we opened. Real and simulated links both use it.

import { waitInSteps } from "../base/time/timeouts.js";
import type { LinkRequest } from "./transport.js";

/**
 * How many times a stall of this process may restart the timeout for a link's first frame. Without such restarts, a
 * slow process would time out its links faster than it can open them.
 */
const MAX_STALLS = 4;

/** The clock and callbacks of a link that is waiting for its first frame. */
export interface HelloWaiter {
  now(): number;
  /** Calls `onTimeout` after the delay, but only once all input that has arrived by then has been read. */
  setTimer(onTimeout: () => void, delayMs: number): () => void;
  /** Whether TCP has connected. */
  isConnected(): boolean;
  onOverdue(): void;
  onTimeout(waitedMs: number): void;
}

/** Starts the timeout for a link's first frame. Returns a function that cancels it. */
export function awaitHello({ timeoutMs, graceMs }: LinkRequest, waiter: HelloWaiter): () => void {
  let cancel = waitInSteps(waiter, timeoutMs, (steps, hasStalled) => {
    if (graceMs !== undefined && waiter.isConnected()) {
      cancel = waiter.setTimer(() => waiter.onTimeout(timeoutMs + graceMs), graceMs);
      waiter.onOverdue();
      return false;
    }
    if (hasStalled && steps <= MAX_STALLS) return true;
    waiter.onTimeout(timeoutMs);
    return false;
  });
  return () => cancel();
}
