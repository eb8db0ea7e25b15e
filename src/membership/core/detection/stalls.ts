// Detects that this process or its machine stalled. Timers are then overdue, and the stalled time must not
// count.

import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { LocalHealth } from "./local-health.js";

/** The dependencies of {@link Stalls}. */
export interface StallsContext extends ModuleContext<"table"> {
  readonly health: LocalHealth;
}

/** The stalls of one peer. */
export class Stalls implements Module {
  readonly #context: StallsContext;
  /** When the core is due to wake up. */
  dueAtMs = Number.POSITIVE_INFINITY;
  /** When the latest stall ended. */
  #untilMs = Number.NEGATIVE_INFINITY;

  readonly facts: FactHandlers = {
    // A lone peer gets no acks, so timely timers restore its local health.
    period: (_, now) => {
      const { table, health, timing } = this.#context;
      if (table.liveCount === 1 && now - this.#untilMs > timing.pingPeriodMs) health.onTimely();
    },
  };

  constructor(context: StallsContext) {
    this.#context = context;
  }

  /** Call on every input. */
  onInput(now: number): void {
    // A deadline stays overdue until its timer runs, so the same stall must not be counted twice.
    const durationMs = now - Math.max(this.dueAtMs, this.#untilMs);
    this.dueAtMs = Number.POSITIVE_INFINITY;
    if (durationMs < this.#context.timing.stallMs) return;
    this.#untilMs = now;
    const { counters, health, outbox } = this.#context;
    counters.stalls += 1;
    health.onOwnFault();
    outbox.emit({ type: "stalled", durationMs });
    outbox.report({ type: "stalled", durationMs });
  }
}
