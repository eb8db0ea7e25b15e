// Tracks how long a simulation has been free of faults. Guarantees that assume a healthy network and healthy processes
// are checked only after such a period.

import type { FaultKind } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { Simulator } from "../world/simulator.js";

/** Faults that do not restart the fault-free period, because the cluster needs no time to recover from them. */
const HARMLESS: ReadonlySet<FaultKind> = new Set(["jump-clock"]);
/** A process with a longer CPU backlog than this counts as stalled. */
const STALL_MS = 100;

/** Records when the simulation was last disturbed by a fault or a repair. */
export class Calm {
  readonly #sim: Simulator;
  #disturbedAtMs = 0;
  /** The number of faults and repairs so far, except those in `HARMLESS`. */
  count = 0;

  constructor(sim: Simulator) {
    this.#sim = sim;
  }

  onFault(kind: FaultKind): void {
    if (HARMLESS.has(kind)) return;
    this.#disturbedAtMs = this.#sim.nowMs;
    this.count += 1;
  }

  /**
   * True if no fault is active, and none has occurred for `durationMs`. The state of the process `exempt` is ignored.
   */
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
