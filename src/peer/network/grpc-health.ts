// Provides a peer's status for the standard gRPC health check, which is served on the peer's own port and on the port
// of its admin service.

import { onAbort } from "../../base/abort-listeners.js";
import { pause } from "../../base/platform-timers.js";
import type { ServingStatus } from "../../transport/services/health-check.js";
import type { ServedHealth } from "./peer-health.js";

/** How often a `Watch` call polls the health status. No client needs it more often. */
const POLL_PERIOD_MS = 250;

/** Reports a peer as serving while it is part of a cluster and has not begun to shut down. */
export class HealthChecks {
  /** The number of open `Watch` calls of the gRPC health check. */
  watchers = 0;
  readonly #services: ReadonlySet<string>;
  readonly #health: () => ServedHealth;
  readonly #shutdown: AbortSignal;

  /** Reports the health of `services`, and of the empty service name, which stands for the whole server. */
  constructor(services: readonly string[], health: () => ServedHealth, shutdown: AbortSignal) {
    this.#shutdown = shutdown;
    this.#services = new Set(["", ...services]);
    this.#health = health;
  }

  status(service: string): ServingStatus {
    if (!this.#services.has(service)) return "unknown-service";
    return !this.#shutdown.aborted && this.#health().isJoined ? "serving" : "not-serving";
  }

  /** Yields the current status, and then each change, until the signal is aborted. */
  async *watch(service: string, signal: AbortSignal): AsyncGenerator<ServingStatus> {
    let told: ServingStatus | undefined;
    this.watchers += 1;
    try {
      while (!signal.aborted) {
        const status = this.status(service);
        if (status === told) await this.#pause(signal);
        else yield status;
        told = status;
      }
    } finally {
      this.watchers -= 1;
    }
  }

  /** Waits until the next poll. A shutdown cuts the wait short, because the port may close before that poll. */
  async #pause(signal: AbortSignal): Promise<void> {
    const wake = new AbortController();
    const sources = this.#shutdown.aborted ? [signal] : [signal, this.#shutdown];
    const removals = sources.map((source) => onAbort(source, () => wake.abort()));
    await pause(POLL_PERIOD_MS, wake.signal);
    for (const remove of removals) remove();
  }
}
