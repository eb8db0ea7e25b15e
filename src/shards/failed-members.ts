// Tracks recently failed members, to decide whether this peer is on the larger side of a split, and whether a failed
// member may only be paused. Unlike `CrashWitness`, it takes a port that does not answer for dead. That only ends a
// wait for state, and would be no proof for a vote.

import type { Service, ServiceFacts } from "../mesh/core/service.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PortProbeOutcome } from "../transport/transport.js";

/**
 * The period over which member failures are counted together, when this peer decides whether it is on the larger side
 * of a split.
 */
const INCIDENT_MS = 60_000;
/**
 * How long to wait for a failed member that may only be paused. A member is declared failed about 1.5 s after its last
 * answer, so the wait ends about 8 s after that answer.
 */
const GRACE_MS = 6_500;
const PROBE_TIMEOUT_MS = 300;

interface Failure {
  readonly atMs: number;
  port: "untried" | "accepting" | "dead";
}

/** It runs from the peer's start, because a failure may precede the first shard. */
export class FailedMembers implements Service {
  onGraceEnded = (): void => {};
  readonly facts: ServiceFacts = {
    "member-dead": ({ address, status }, now) => this.onDead(address, status, now),
  };
  readonly #context: FeatureContext;
  /** The recent failures by address, oldest first. */
  readonly #failures = new Map<string, Failure>();

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  onDead(address: string, status: "failed" | "left", now: number): void {
    this.#failures.delete(address);
    for (const [other, { atMs }] of this.#failures) {
      if (now - atMs <= INCIDENT_MS) break;
      this.#failures.delete(other);
    }
    if (status === "failed" && this.#context.isWitnessAt(address))
      this.#failures.set(address, { atMs: now, port: "untried" });
  }

  /** Whether members have failed recently, and the remaining members outnumber them. Only witnesses count. */
  isMajority(now: number): boolean {
    const live = this.#context.mesh.context.membership.liveMembers();
    const failed = [...this.#failures].filter(
      ([address, { atMs }]) => now - atMs <= INCIDENT_MS && !live.has(address),
    );
    if (failed.length === 0) return false;
    let remaining = 1;
    for (const address of live.keys()) {
      if (this.#context.isWitnessAt(address)) remaining += 1;
      if (remaining > failed.length) return true;
    }
    return false;
  }

  /**
   * Returns the time until which to wait for a failed member. A paused process still accepts connections, so the wait
   * ends early only if a probe finds its port dead, or if the member returns.
   */
  graceEndMs(address: string, now: number): number {
    const failure = this.#failures.get(address);
    if (failure === undefined || failure.port === "dead" || now >= failure.atMs + GRACE_MS)
      return now;
    if (this.#context.mesh.context.membership.liveMembers().has(address)) return now;
    if (failure.port === "untried") this.#probe(address, failure);
    return failure.atMs + GRACE_MS;
  }

  /**
   * Probes the failed member's port. The probe keeps its connection open for the grace period, because a proxy in front
   * of a dead process accepts a connection first and closes it only later.
   */
  #probe(address: string, failure: Failure): void {
    const onEnd = (outcome: PortProbeOutcome): void => {
      if (outcome === "accepted") return;
      failure.port = "dead";
      this.onGraceEnded();
    };
    failure.port = "accepting";
    this.#context.environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, GRACE_MS);
  }
}
