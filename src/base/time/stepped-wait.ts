// A timeout for waiting on other members, which tolerates stalls of this process. The timeout is counted in timer
// steps, and a stall of any length uses up only one step.

import type { Clock } from "./clock.js";

/** A timer this late means that the process has stalled or is overloaded, and may not have read its input. */
const STALL_MS = 100;

/**
 * After each step of `stepMs`, calls `goesOn` with the number of steps so far, until it returns false. Returns a
 * function that cancels the wait, even if `goesOn` calls it.
 */
export function waitInSteps(
  clock: Pick<Clock, "now" | "setTimer">,
  stepMs: number,
  goesOn: (steps: number, hasStalled: boolean) => boolean,
): () => void {
  let cancel: () => void;
  let isCancelled = false;
  const begin = (step: number): void => {
    const dueAtMs = clock.now() + stepMs;
    cancel = clock.setTimer(() => {
      if (goesOn(step, clock.now() > dueAtMs + STALL_MS) && !isCancelled) begin(step + 1);
    }, stepMs);
  };
  begin(1);
  return () => {
    isCancelled = true;
    cancel();
  };
}
