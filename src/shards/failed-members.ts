// The members that have failed lately: whether this peer is on the larger side, and which may only be paused.

import type { FeatureContext } from "../mesh/feature.js";
import type { PortProbeOutcome } from "../transport/transport.js";

/** Failures within this time count as one incident. */
const INCIDENT_MS = 60_000;
/** A member is declared failed about 1.5 s after its last answer, so this waits for 8 s after that answer. */
const GRACE_MS = 6_500;
const PROBE_TIMEOUT_MS = 300;

interface Failure {
  readonly atMs: number;
  port: "untried" | "accepting" | "dead";
}

/** The recent failures that one peer has seen. */
export class FailedMembers {
  readonly #context: FeatureContext;
  readonly #onGraceEnded: () => void;
  /** Oldest first. */
  readonly #failures = new Map<string, Failure>();

  constructor(context: FeatureContext, onGraceEnded: () => void) {
    this.#context = context;
    this.#onGraceEnded = onGraceEnded;
  }

  onDead(address: string, status: "failed" | "left", now: number): void {
    this.#failures.delete(address);
    for (const [other, { atMs }] of this.#failures) {
      if (now - atMs <= INCIDENT_MS) break;
      this.#failures.delete(other);
    }
    if (status === "failed") this.#failures.set(address, { atMs: now, port: "untried" });
  }

  /** Whether members have failed, and more than half are left. */
  isMajority(now: number): boolean {
    const live = this.#context.mesh.context.membership.liveMembers();
    const failed = [...this.#failures].filter(
      ([address, { atMs }]) => now - atMs <= INCIDENT_MS && !live.has(address),
    );
    return failed.length > 0 && live.size + 1 > failed.length;
  }

  /** A paused process still accepts connections, so it is waited for until its port says otherwise. */
  graceEndMs(address: string, now: number): number {
    const failure = this.#failures.get(address);
    if (failure === undefined || failure.port === "dead" || now >= failure.atMs + GRACE_MS)
      return now;
    if (this.#context.mesh.context.membership.liveMembers().has(address)) return now;
    if (failure.port === "untried") this.#probe(address, failure);
    return failure.atMs + GRACE_MS;
  }

  /** The connection is held, because a proxy in front of a dead process accepts it too, and then closes it. */
  #probe(address: string, failure: Failure): void {
    const onEnd = (outcome: PortProbeOutcome): void => {
      if (outcome === "accepted") return;
      failure.port = "dead";
      this.#onGraceEnded();
    };
    failure.port = "accepting";
    this.#context.environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, GRACE_MS);
  }
}
