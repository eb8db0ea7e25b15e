// Reports each ping period.

import type { FactHandlers, Module, ModuleContext } from "../links/module.js";

/** The ping periods of one peer. */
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
    // A random phase, so that peers started together do not act together for ever.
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
