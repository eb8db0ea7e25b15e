// Lets a degraded member recover. The gRPC or HTTP load balancer periodically sends that member one real call as a
// trial, and reports the outcome.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { type FailureReason, GossipError } from "../../base/core/errors.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { Peer } from "../../peer/peer.js";
import { TRIAL_PERIOD_MS } from "../../routing/core/routing-timing.js";

/** A request name that no member handles. A "no handler" reply proves that the member's event loop is running. */
const PING = "gossip/ping";
/**
 * The failure reasons of a ping that still allow a trial call to a degraded member. They mean only that the member has
 * no handler for the ping, or does not support requests. They do not mean that it is unresponsive.
 */
const NOT_SILENT: ReadonlySet<FailureReason | undefined> = new Set(["no-handler", "unsupported"]);

interface Trial {
  /** Whether the next call may be sent to the degraded member. */
  isOpen: boolean;
  readonly endsAtMs: number;
}

/** Decides when a load balancer may send a real call to a degraded member, to test whether the member has recovered. */
export class TrialCalls {
  readonly #peer: Peer;
  readonly #trials = new Map<string, Trial>();

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /**
   * Returns whether a trial call may be sent to the degraded member at `address`. The member must first answer a ping,
   * so that no call is wasted on a stalled process. If a trial is due, this method starts that ping and returns false.
   */
  take(address: string): boolean {
    const trial = this.#trials.get(address);
    if (trial?.isOpen === true) {
      trial.isOpen = false;
      return true;
    }
    const now = this.#peer.environment.now();
    if (trial === undefined || now >= trial.endsAtMs) this.#begin(address, now);
    return false;
  }

  /**
   * Passes the outcome of any call to `peer.report`, whether or not the called member is degraded. If the call
   * succeeded, a degraded member may receive its next trial call immediately.
   */
  report(address: string, outcome: CallOutcome): void {
    this.#peer.report(address, outcome);
    const trial = this.#trials.get(address);
    if (trial !== undefined) trial.isOpen = outcome === "ok";
  }

  #begin(address: string, now: number): void {
    const trial = { isOpen: false, endsAtMs: now + TRIAL_PERIOD_MS };
    setLatest(this.#trials, address, trial, this.#peer.limits.maxMembers);
    const options = { timeoutMs: TRIAL_PERIOD_MS };
    this.#peer.request(address, PING, undefined, options).catch((error: unknown) => {
      trial.isOpen ||= error instanceof GossipError && NOT_SILENT.has(error.reason);
    });
  }
}
