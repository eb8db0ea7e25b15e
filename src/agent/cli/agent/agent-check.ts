// Starts and stops the service check that an agent's settings define, and restarts it when they change.

import type { KindLogger } from "gossip/internal/peer.js";
import type { FullSettings } from "./agent-settings.js";
import { commandCheck } from "./command-check.js";
import { httpCheck } from "./http-check.js";
import { type Check, type CheckedPeer, ServiceHealth, withdrawHealth } from "./service-health.js";

type CheckSettings = Pick<
  FullSettings,
  "checkCommand" | "checkHttp" | "checkGrpc" | "checkInterval" | "checkTimeout"
>;

/** Runs the configured health check, if any, of the service that the agent accompanies. */
export class AgentCheck {
  readonly #peer: CheckedPeer;
  readonly #logger: KindLogger;
  #health: ServiceHealth | undefined;
  /**
   * Settles when the latest change of settings has been applied. The next change waits for this promise, so that the
   * old health check stops before the new check starts.
   */
  #settled: Promise<void> = Promise.resolve();

  constructor(peer: CheckedPeer, settings: CheckSettings, logger: KindLogger) {
    this.#peer = peer;
    this.#logger = logger;
    this.#health = this.#begin(settings);
  }

  /**
   * Restarts the health check with new settings. If they define no check, the service health is removed from the peer's
   * metadata.
   */
  change(settings: CheckSettings): Promise<void> {
    const changed = this.#settled.then(async () => {
      const hadCheck = this.#health !== undefined;
      await this.#health?.stop();
      this.#health = this.#begin(settings);
      if (hadCheck && this.#health === undefined) this.#withdraw();
    });
    // If this change fails, only its own promise rejects. Later changes still run.
    this.#settled = changed.catch(() => {});
    return changed;
  }

  /** Stops the health check. Its last result stays in the peer's metadata. */
  stop(): Promise<void> {
    this.#settled = this.#settled.then(async () => {
      await this.#health?.stop();
      this.#health = undefined;
    });
    return this.#settled;
  }

  #withdraw(): void {
    try {
      withdrawHealth(this.#peer);
    } catch {
      // The peer is leaving, so its health no longer matters.
    }
  }

  #begin(settings: CheckSettings): ServiceHealth | undefined {
    const check = checkOf(settings);
    if (check === undefined) return undefined;
    return new ServiceHealth(this.#peer, {
      check,
      intervalMs: settings.checkInterval,
      timeoutMs: settings.checkTimeout,
      logger: this.#logger,
    });
  }
}

function checkOf({ checkCommand, checkHttp, checkGrpc }: CheckSettings): Check | undefined {
  if (checkCommand !== undefined) return commandCheck(checkCommand);
  if (checkHttp !== undefined) return httpCheck(checkHttp);
  if (checkGrpc === undefined) return undefined;
  return async (signal) => (await import("./grpc-check.js")).checkByGrpc(checkGrpc, signal);
}
