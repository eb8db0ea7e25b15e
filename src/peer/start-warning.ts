// Logs one warning that explains why a peer cannot start working. The warning is based on the progress of the peer's
// join, and not on individual API calls, because nearly every call may wait for the join.

import { warnOnce } from "../base/logger.js";
import { printable } from "../base/printable-text.js";
import type { Ownership } from "../routing/ownership.js";
import { type HealthSources, whyNotJoined } from "./network/peer-health.js";
import type { PeerSetup } from "./network/peer-setup.js";
import type { Readiness } from "./readiness.js";

/**
 * How many seconds a peer may wait to start working before the warning is logged. Each second has its own timer, so
 * that a long block of the event loop or a breakpoint counts as a single second.
 */
const WARN_AFTER_SECONDS = 10;

interface Watched extends HealthSources {
  readonly setup: PeerSetup;
  readonly ownership: Ownership;
  readonly readiness: Readiness;
  readonly shutdown: AbortSignal;
}

export class StartWarning {
  readonly #peer: Watched;
  #cancel: (() => void) | undefined;
  #isOver = false;

  constructor(peer: Watched) {
    this.#peer = peer;
  }

  /**
   * Starts the countdown to the warning that the peer cannot start working. Call it whenever the peer may have begun
   * waiting to join or to become ready.
   */
  watch(): void {
    const isIdle = this.#cancel === undefined && !this.#isOver;
    if (isIdle && this.#peer.setup.warnsOfWaits) this.#check(0);
  }

  stop(): void {
    this.#isOver = true;
    this.#cancel?.();
  }

  #check(seconds: number): void {
    const { setup, engine, join, seeds, shutdown } = this.#peer;
    this.#cancel = undefined;
    let obstacle: string | undefined;
    try {
      if (!shutdown.aborted) obstacle = obstacleOf(this.#peer);
    } catch {
      // `obstacleOf` throws only if the worker thread of `detector: "worker"` has died. The peer has then stopped too,
      // so there is nothing to warn about.
    }
    if (obstacle === undefined) return;
    if (seconds < WARN_AFTER_SECONDS || (join.isSeeking && seeds.seemLone)) {
      this.#cancel = setup.environment.setTimer(() => this.#check(seconds + 1), 1_000);
      return;
    }
    this.#isOver = true;
    const message = `the peer at ${engine.address} still waits after ${seconds} s: ${obstacle}`;
    warnOnce(setup.options.logger, printable(message));
  }
}

/** Describes why a peer still waits for its seeds, and how to fix it. */
export function seekingText(peer: HealthSources): string {
  const { latest, faults } = peer.seeds;
  const names = latest.map(({ seed }) => seed).join(", ");
  return `${faults || `no member has answered at ${names}`}. So ${whyNotJoined(peer)}`;
}

/** Describes what the peer is waiting for and how to fix it. Returns undefined if there is nothing to warn about. */
function obstacleOf(peer: Watched): string | undefined {
  const { setup, join, members, ownership, readiness } = peer;
  if (join.isSeeking) return seekingText(peer);
  const reason = whyNotJoined(peer);
  if (reason !== undefined) return reason;
  if (join.stage === "met")
    return `its member list matches no other member's: ${setup.environment.descriptorShortage?.() ?? "check that the members can dial each other's advertised addresses, and have enough CPU time"}`;
  if (readiness.isAwaitedInCordon)
    return "it is cordoned, which a dataDir keeps across restarts: call uncordon()";
  const { minMembers } = setup.options;
  if (readiness.awaitsApplication && members.live().size >= minMembers)
    return 'it has ready: "manual", and takes no keys, shards or singletons until the application is ready: call setReady() after the warm-up, or run gossip ready for an agent';
  if (ownership.hasMinMembers) return undefined;
  if (!readiness.isTakingWork && members.live().size >= minMembers) return undefined;
  return `fewer than minMembers (${minMembers}) are ready, so no store, shard or singleton opens: start more members, check the seeds, or lower minMembers`;
}
