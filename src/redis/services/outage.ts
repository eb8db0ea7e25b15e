// Notices that the primary does not answer this agent, and knows why.

import type { AtomicStore } from "../../store/atomic-store.js";
import type { Environment } from "../../transport/host/environment.js";

export const TICK_MS = 250;

export interface OutageHost {
  readonly store: AtomicStore;
  readonly environment: Environment;
  hasCalls(): boolean;
  /** Called regularly during an outage. */
  onTick(cause: string): void;
  onEnded(): void;
}

export class Outage {
  /** It begins when a call fails or would fail in another store, and ends with an answer. */
  isRunning = false;
  readonly #host: OutageHost;
  /** It counts ticks, so a stall of this process is no outage. */
  #unansweredMs = 0;
  #isTicking = false;

  constructor(host: OutageHost) {
    this.#host = host;
  }

  /** Why commands wait, in the store's words. An idle agent knows that only on the smaller side of a split. */
  get cause(): string | undefined {
    const { store } = this.#host;
    return this.isRunning || store.splitFault !== undefined ? store.waitCause : undefined;
  }

  onCall(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#host.environment.setTimer(() => this.#tick(), TICK_MS);
  }

  onAnswer(): void {
    this.#unansweredMs = 0;
    if (!this.isRunning) return;
    this.isRunning = false;
    this.#host.onEnded();
  }

  onFailure(): void {
    this.isRunning = true;
  }

  #tick(): void {
    const host = this.#host;
    this.#isTicking = false;
    if (host.store.isStopped || !(this.isRunning || host.hasCalls())) return;
    this.onCall();
    this.#unansweredMs += TICK_MS;
    const { timeoutMs, splitFault } = host.store;
    this.isRunning ||= this.#unansweredMs >= timeoutMs || splitFault !== undefined;
    if (this.isRunning) host.onTick(host.store.waitCause);
  }
}
