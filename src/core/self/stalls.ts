// Detects that this process or its machine stalled. Timers are then overdue, and the stalled time must not
// count.

import type { NodeCounters } from "../base/counters.js";
import { STALL_MS } from "../base/native-timing.js";
import type { Detector } from "../detection/detector.js";
import type { LocalHealth } from "../detection/local-health.js";
import type { Probes } from "../detection/pending-probes.js";
import type { MassJoin } from "../discovery/mass-join.js";
import type { Updates } from "../updates/updates.js";

/** The parts that must be told of a stall. */
export interface StallsContext {
  readonly counters: NodeCounters;
  readonly health: LocalHealth;
  readonly probes: Probes;
  readonly detector: Detector;
  readonly massJoin: MassJoin;
  readonly updates: Updates;
}

/** The stalls of one peer. */
export class Stalls {
  readonly #context: StallsContext;
  /** When the core is due to wake up. */
  dueAtMs = Number.POSITIVE_INFINITY;
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(context: StallsContext) {
    this.#context = context;
  }

  /** When the latest stall ended. */
  get untilMs(): number {
    return this.#untilMs;
  }

  /** Call on every input. */
  onInput(now: number): void {
    // A deadline stays overdue until its timer runs, so the same stall must not be counted twice.
    const lateMs = now - Math.max(this.dueAtMs, this.#untilMs);
    this.dueAtMs = Number.POSITIVE_INFINITY;
    if (lateMs < STALL_MS) return;
    this.#untilMs = now;
    const { counters, health, probes, detector, updates, massJoin } = this.#context;
    counters.stalls += 1;
    health.onOwnFault();
    probes.delayBy(lateMs);
    detector.onStall(lateMs);
    updates.delayBy(lateMs);
    massJoin.delayBy(lateMs, now);
  }
}
