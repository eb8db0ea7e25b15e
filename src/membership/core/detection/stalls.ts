// Detects that this process or its machine has stalled, by noticing an overdue timer. The stalled time must not count
// towards the timeouts of other members.

import { StallMeter } from "../../../base/core/timing/stall-meter.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { LocalHealth } from "./local-health.js";

export interface StallsContext extends ModuleContext<"table"> {
  readonly health: LocalHealth;
}

/** Detects stalls, and reports each one to the other modules. */
export class Stalls implements Module {
  readonly #context: StallsContext;
  /**
   * When the membership protocol's timer is due to fire. An input that arrives much later than this reveals a stall.
   */
  dueAtMs = Number.POSITIVE_INFINITY;
  readonly #meter: StallMeter;

  readonly facts: FactHandlers = {
    // Acks normally improve a peer's local health score, but a peer that is alone receives none. So count each ping
    // period without a stall as a timely ack.
    period: (_, now) => {
      const { table, health, timing } = this.#context;
      if (table.liveCount === 1 && now - this.#meter.endedAtMs > timing.pingPeriodMs)
        health.onTimely();
    },
  };

  constructor(context: StallsContext) {
    this.#context = context;
    this.#meter = new StallMeter(context.timing.stallMs);
  }

  /**
   * Checks whether the process has stalled, by comparing `now` with the time at which the timer was due. Call it on
   * every input to the membership protocol.
   */
  onInput(now: number): void {
    const durationMs = this.#meter.measure(this.dueAtMs, now);
    this.dueAtMs = Number.POSITIVE_INFINITY;
    if (durationMs === 0) return;
    const { counters, health, outbox } = this.#context;
    counters.stalls += 1;
    health.onOwnFault();
    outbox.emit({ type: "stalled", durationMs });
    outbox.report({ type: "stalled", durationMs });
  }
}
