// Waits on a peer's clock, so that the waiting code also runs in the simulator.

import type { Clock } from "./clock.js";

export function sleep(clock: Clock, durationMs: number): Promise<void> {
  return new Promise((resolve) => void clock.setTimer(resolve, durationMs));
}
