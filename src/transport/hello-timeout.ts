// How long a link that we opened waits for its first frame. Real and simulated links share it.

import { waitInSteps } from "../base/stepped-wait.js";
import type { LinkRequest } from "./transport.js";

/** A stall restarts the timeout, or a slow process would time out its links faster than it can open them. */
const MAX_STALLS = 4;

/** The link that waits, and its clock. */
export interface HelloWaiter {
  now(): number;
  /** Calls back after the delay, once the input that waits by then has been read. */
  setTimer(onTimeout: () => void, delayMs: number): () => void;
  /** Whether TCP has connected. */
  isConnected(): boolean;
  onOverdue(): void;
  onTimeout(waitedMs: number): void;
}

/** Starts the wait, and returns a function that ends it. */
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
