// Resource usage statistics of the whole process, not only of the peer.

import type { EventLoopWatch } from "gossip/internal/peer.js";

/** CPU time since startup, resident memory and event loop delay. */
export function processFigures(delay: EventLoopWatch): Record<string, number> {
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
