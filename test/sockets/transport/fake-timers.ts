// Fake timers for testing the long timeouts of gRPC and of this package.

import { onTestFinished, vi } from "vitest";
import { renewTimers } from "../../../src/base/platform-timers.js";

/**
 * A timeout for tests that use fake timers. It is long enough not to expire by accident, although `eventually` advances
 * the fake timers as it polls.
 */
export const FAKE_TIMEOUT_MS = 30_000;

/**
 * Fakes the timeouts and intervals that are created from here on, including those of gRPC and of this package, until
 * the test ends.
 */
export function useFakeTimers(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  // The package keeps its own references to the platform's timer functions. Refresh them, so that it uses the fakes.
  renewTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    renewTimers();
  });
}
