// A wait for others that a stall of this process must not end. It is counted in steps, and a stall uses up only one.

import type { Clock } from "./clock.js";

/** A timer this late means that the process has stalled or is overloaded, and may not have read its input. */
const STALL_MS = 100;

/** Calls `goesOn` with the count of steps after each, until it returns false. Returns a function that cancels the wait. */
export function waitInSteps(
  clock: Pick<Clock, "now" | "setTimer">,
  stepMs: number,
  goesOn: (steps: number, hasStalled: boolean) => boolean,
): () => void {
  let cancel: () => void;
  const begin = (step: number): void => {
    const dueAtMs = clock.now() + stepMs;
    cancel = clock.setTimer(() => {
      if (goesOn(step, clock.now() > dueAtMs + STALL_MS)) begin(step + 1);
    }, stepMs);
  };
  begin(1);
  return () => cancel();
}
