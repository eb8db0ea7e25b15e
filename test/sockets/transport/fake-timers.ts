// Time as a test says, for what gRPC or we do after a long while.

import { onTestFinished, vi } from "vitest";
import { renewTimers } from "../../../src/base/platform-timers.js";

/** `eventually` advances fake timers as it polls, but never this far. */
export const FAKE_TIMEOUT_MS = 30_000;

/** Timers made from now on run when the test says so; those of gRPC and of ours among them. */
export function useFakeTimers(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  // Ours are those of the platform, whatever a test puts in their place.
  renewTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    renewTimers();
  });
}
