// Tracks how long a simulation has been free of faults. Promises that assume a sound network and sound processes are
// checked only then.

import type { FaultKind } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { Simulator } from "../world/simulator.js";

/** Faults after which nothing has to settle. */
const HARMLESS: ReadonlySet<FaultKind> = new Set(["jump-clock"]);
/** A backlog that counts as a stall. */
const STALL_MS = 100;

/** The disturbances of a simulation. */
export class Calm {
  readonly #sim: Simulator;
  #disturbedAtMs = 0;
  /** The number of faults and repairs so far. */
  count = 0;

  constructor(sim: Simulator) {
    this.#sim = sim;
  }

  onFault(kind: FaultKind): void {
    if (HARMLESS.has(kind)) return;
    this.#disturbedAtMs = this.#sim.nowMs;
    this.count += 1;
  }

  /** True if no fault is active, and none has occurred for `durationMs`. The state of `exempt` does not count. */
  isFor(durationMs: number, exempt?: SimProcess): boolean {
    const { network, processes, nowMs } = this.#sim;
    if (nowMs - this.#disturbedAtMs < durationMs || !network.isSound) return false;
    return processes.every((process) => process === exempt || isSound(process));
  }
}

/** True for a process that runs normally, or does not run at all. */
function isSound({ host }: SimProcess): boolean {
  if (!host.isRunning) return true;
  if (host.isPaused || host.isBlocked || host.cpuFactor !== 1 || host.clockRate !== 1) return false;
  return host.bytesPerMs === undefined && host.backlogMs <= STALL_MS;
}
