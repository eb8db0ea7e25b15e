// How long a link that we opened waits for its first frame. Real and simulated links share it.

import type { LinkRequest } from "./transport.js";

/**
 * A timer this late means that the process stalled or is overloaded, so the silence may not be the other side's fault.
 * The timeout then restarts, a few times at most. Otherwise a slow process would time out its links faster than it can
 * open them.
 */
const STALL_MS = 100;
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
  let cancel: () => void;
  const wait = (stalls: number): void => {
    const dueAtMs = waiter.now() + timeoutMs;
    cancel = waiter.setTimer(() => {
      if (graceMs !== undefined && waiter.isConnected()) {
        cancel = waiter.setTimer(() => waiter.onTimeout(timeoutMs + graceMs), graceMs);
        waiter.onOverdue();
      } else if (waiter.now() > dueAtMs + STALL_MS && stalls < MAX_STALLS) wait(stalls + 1);
      else waiter.onTimeout(timeoutMs);
    }, timeoutMs);
  };
  wait(0);
  return () => cancel();
}
