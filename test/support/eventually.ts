// Waits for a condition. Tests poll for what they expect, up to a timeout, instead of sleeping for a fixed time.

import { vi } from "vitest";

const POLL_EVERY_MS = 20;

/** Repeats `assertion` until it stops throwing. Rejects with its last error after `boundMs`. */
export function eventually<T>(assertion: () => T | Promise<T>, boundMs = 20_000): Promise<T> {
  return vi.waitFor(assertion, { timeout: boundMs, interval: POLL_EVERY_MS });
}
