// Waits on a peer's clock, so that an adapter also runs in the simulator.

import type { Clock } from "../../base/time/clock.js";

export function sleep(clock: Clock, durationMs: number): Promise<void> {
  return new Promise((resolve) => void clock.setTimer(resolve, durationMs));
}
