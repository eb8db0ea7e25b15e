// How a degraded member earns its way back: a router lets a call through to it now and then, and reports the outcome.

import { type FailureReason, GossipError } from "../../base/core/errors.js";
import { setLatest } from "../../base/core/latest-entries.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { Peer } from "../../peer/peer.js";
import { TRIAL_PERIOD_MS } from "../../routing/core/routing-timing.js";

/** Nothing handles it: that a member says so shows that its event loop runs. */
const PING = "gossip/ping";
/** With these the member replied, or cannot be asked. */
const NOT_SILENT: ReadonlySet<FailureReason | undefined> = new Set(["no-handler", "unsupported"]);

interface Trial {
  /** Whether the next call may go there. */
  isOpen: boolean;
  readonly endsAtMs: number;
}

/** The trial calls of one router. */
export class TrialCalls {
  readonly #peer: Peer;
  readonly #trials = new Map<string, Trial>();

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** Whether this call may go to that degraded member. No call is spent on a process that stands still. */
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

  /** Reports a call to any member. A trial call that succeeds is followed by the next at once. */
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
