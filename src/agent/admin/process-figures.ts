// What the process needs, as figures beside those of the peer: all of it, not the peer's part alone.

import type { EventLoopDelay } from "./event-loop-delay.js";

/** CPU time since the start, memory at present, and how late the process gets to what it has to do. */
export function processFigures(delay: EventLoopDelay): Record<string, number> {
  return {
    "process.cpuSeconds": cpuSeconds(),
    "process.residentBytes": process.memoryUsage.rss(),
    "process.eventLoopDelayMs": delay.p99Ms,
  };
}

/** CPU time that the process has used since its start. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}
