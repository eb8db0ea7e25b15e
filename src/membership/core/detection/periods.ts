// Emits a `period` event once per ping period, which drives the periodic work of other modules.

import type { FactHandlers, Module, ModuleContext } from "../links/module.js";

/** The timer that emits the `period` events of one peer. */
export class Periods implements Module {
  readonly #context: ModuleContext;
  #atMs: number;

  readonly facts: FactHandlers = {
    resumed: (_, now) => {
      this.#atMs = now + this.#context.timing.pingPeriodMs;
    },
  };

  constructor(context: ModuleContext, now: number) {
    this.#context = context;
    // Start at a random phase, so that peers that start together do not stay in lockstep.
    this.#atMs = now + context.random() * context.timing.pingPeriodMs;
  }

  nextAtMs(): number {
    return this.#atMs;
  }

  onTimeout(now: number): void {
    if (now < this.#atMs) return;
    const { pingPeriodMs } = this.#context.timing;
    this.#atMs += (Math.floor((now - this.#atMs) / pingPeriodMs) + 1) * pingPeriodMs;
    this.#context.outbox.report({ type: "period" });
  }
}
