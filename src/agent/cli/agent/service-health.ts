// Periodically checks the service that an agent represents, and publishes its health as metadata,
// so that the cluster sees a dead service behind a live agent.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type KindLogger, type Peer, thrownText } from "gossip/internal/peer.js";
import { formatDuration, shortened } from "../output/output.js";

/** The metadata key that says `passing` or `failing`. */
export const HEALTH_KEY = "health";
/** The metadata key that holds the reason while the check fails. */
export const REASON_KEY = "health-reason";
/** The maximum length of a failed health check's reason. The reason is sent to every peer, so it is kept short. */
const MAX_REASON_CHARACTERS = 200;
const PUBLISH_FAILED = "the health of the service cannot be published";
/** How long to keep waiting for a health check that has been aborted, before it is considered hung. */
const END_GRACE_MS = 1_000;

/** The parts of a peer that the service health check uses to publish its result. */
export type CheckedPeer = Pick<Peer, "address" | "info" | "updateInfo" | "setHealth">;

/** The outcome of one check. */
export type CheckResult =
  { readonly type: "passing" } | { readonly type: "failing"; readonly reason: string };

/** Runs one check. Ends early, with any result, when the signal aborts. */
export type Check = (signal: AbortSignal) => Promise<CheckResult>;

/** How a service is checked. */
export interface ServiceHealthOptions {
  readonly check: Check;
  /** The time from the end of one check to the start of the next. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly logger: KindLogger;
}

/** Checks a service until it is stopped. The first check runs immediately. */
export class ServiceHealth {
  readonly #peer: CheckedPeer;
  readonly #options: ServiceHealthOptions;
  readonly #stopper = new AbortController();
  readonly #ended: Promise<void>;

  constructor(peer: CheckedPeer, options: ServiceHealthOptions) {
    this.#peer = peer;
    this.#options = options;
    this.#ended = this.#run();
  }

  /**
   * Stops the periodic health check: aborts a running check, and waits for it to end. The last result stays in the
   * peer's metadata.
   */
  async stop(): Promise<void> {
    this.#stopper.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopper;
    while (!signal.aborted) {
      const result = await this.#checkOnce();
      if (signal.aborted) return;
      this.#publish(result);
      await sleep(this.#options.intervalMs, undefined, { signal }).catch(() => {});
    }
  }

  /** Runs one check with a timeout. */
  async #checkOnce(): Promise<CheckResult> {
    const { check, timeoutMs } = this.#options;
    const ender = new AbortController();
    const onStop = (): void => ender.abort();
    this.#stopper.signal.addEventListener("abort", onStop);
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      ender.abort();
    }, timeoutMs);
    const result = await Promise.race([
      check(ender.signal).catch(failureOf),
      overdue(ender.signal),
    ]);
    clearTimeout(timer);
    this.#stopper.signal.removeEventListener("abort", onStop);
    if (!isLate) return result;
    return { type: "failing", reason: `no answer within ${formatDuration(timeoutMs)}` };
  }

  /**
   * Publishes the check's result, unless the peer's metadata already has the same state, passing or failing. A changed
   * failure reason alone is not published, because each update is sent to every peer, and a varying reason would cause
   * endless updates.
   */
  #publish(result: CheckResult): void {
    const { address, info } = this.#peer;
    const { [HEALTH_KEY]: known, [REASON_KEY]: _reason, ...rest } = info.metadata ?? {};
    if (known === result.type) return;
    const { logger } = this.#options;
    const told: { [HEALTH_KEY]: string; [REASON_KEY]?: string } =
      result.type === "passing"
        ? { [HEALTH_KEY]: result.type }
        : { [HEALTH_KEY]: result.type, [REASON_KEY]: boundedReason(result.reason) };
    try {
      this.#peer.updateInfo({ ...info, metadata: { ...rest, ...told } });
      if (result.type === "passing") logger.info({ address }, "the service passes its check");
      else {
        const { reason } = result;
        logger.warn({ address, reason }, `the service fails: ${reason}`, "the service fails");
      }
      this.#peer.setHealth(told[REASON_KEY]);
    } catch (error) {
      const reason = thrownText(error);
      logger.warn({ address }, `${PUBLISH_FAILED}: ${reason}`, PUBLISH_FAILED);
    }
  }
}

/**
 * Resolves with a failure shortly after `signal` aborts. This bounds the wait for a health check that ignores its
 * signal.
 */
async function overdue(signal: AbortSignal): Promise<CheckResult> {
  if (!signal.aborted) await once(signal, "abort");
  await sleep(END_GRACE_MS, undefined, { ref: false });
  return { type: "failing", reason: "the check hangs" };
}

/** Converts an error that a health check threw, for example because file descriptors ran out, into a failing result. */
function failureOf(error: unknown): CheckResult {
  const reason = thrownText(error);
  return { type: "failing", reason: `the check cannot run: ${reason}` };
}

/** Removes the published health from the peer. */
export function withdrawHealth(peer: CheckedPeer): void {
  const { [HEALTH_KEY]: _health, [REASON_KEY]: _reason, ...rest } = peer.info.metadata ?? {};
  peer.updateInfo({ ...peer.info, metadata: rest });
  peer.setHealth(undefined);
}

function boundedReason(reason: string): string {
  const line = reason.replace(/\s+/g, " ").trim().toWellFormed();
  return shortened(line, MAX_REASON_CHARACTERS);
}
