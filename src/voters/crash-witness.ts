// Distinguishes a member that has crashed from one that is only unreachable, and may still be serving.
//
// A closed port alone proves nothing, because a firewall can reject connections. So a crash needs two signs: a
// connection has ended from the member's side, and then its port is closed. A member that gives up a link says goodbye
// on it first.

import { isLoopback, parseAddress } from "../base/core/members/address.js";
import type { Breakage } from "../membership/core/links/link-details.js";
import type { FeatureContext } from "../mesh/feature.js";
import { StallWatch } from "../mesh/stall-watch.js";
import type { PortProbeOutcome } from "../transport/transport.js";
import type { End, Voter } from "./core/voter-list.js";

const PROBE_TIMEOUT_MS = 1_000;
/** A proxy in front of a dead process accepts a connection, and then closes it. A live TLS server waits longer. */
const PROBE_HOLD_MS = 270;
/** A live member closes a silent connection after 5 s, so a drop that a stall has delayed beyond this proves nothing. */
const LATEST_DROP_MS = 4_000;
/** How long a connection waits at a frozen member for the end of its process. */
const FROZEN_HOLD_MS = 3_600_000;
/** How long a crash is remembered. It must last until the member is declared failed. */
const REMEMBERED_MS = 20_000;
/** How long after a stall this peer may still lack the lists that the others have agreed on without it. */
const CATCH_UP_MS = 5_000;

interface Suspicion {
  readonly generation: number;
  readonly atMs: number;
  readonly end: End;
  port: "probed" | "closed" | "open";
}

/** The recent crashes that this peer has seen. One instance serves all groups. */
export class CrashWitness {
  /** The functions to call when the probe of a member's port has ended. */
  readonly listeners = new Set<(address: string, now: number) => void>();
  readonly #context: FeatureContext;
  readonly #stalls: StallWatch;
  #caughtUpAtMs = -Infinity;
  /** By address, oldest first. */
  readonly #suspicions = new Map<string, Suspicion>();
  /** The failed members at whose port a connection waits, each with its generation. */
  readonly #watched = new Map<string, number>();

  constructor(context: FeatureContext, stallMs: number) {
    this.#context = context;
    this.#stalls = new StallWatch(context.environment, context.mesh.context.membership, stallMs);
  }

  /** When {@link update} must be called. */
  get nextAtMs(): number {
    return this.#stalls.nextAtMs;
  }

  update(now: number): void {
    if (now >= this.nextAtMs || this.#stalls.needsStep) this.#step(now);
  }

  endOf({ address, generation }: Voter, now: number): End | undefined {
    const suspicion = this.#suspicions.get(address);
    const isSame = suspicion?.generation === generation && this.hasCrashed(address, now);
    return isSame ? suspicion.end : undefined;
  }

  hasCrashed(address: string, now: number): boolean {
    const suspicion = this.#suspicions.get(address);
    if (suspicion?.port !== "closed" || now >= suspicion.atMs + REMEMBERED_MS) return false;
    return this.#context.mesh.context.links.directTo(address) === undefined;
  }

  isProbing(address: string): boolean {
    return this.#suspicions.get(address)?.port === "probed";
  }

  onLinkReady(address: string): void {
    this.#suspicions.delete(address);
    this.#watched.delete(address);
  }

  /**
   * If the link had stopped working before it broke, this peer may have missed the member's latest lists. The same holds
   * after a stall of this peer, during which its links miss no probe.
   */
  onLinkBroken(address: string, breakage: Breakage, knowsLists: boolean, now: number): void {
    this.#step(now);
    const generation = this.#context.mesh.context.membership.generationOf(address);
    const isInformed = breakage === "sudden" && knowsLists && now >= this.#caughtUpAtMs;
    const end = isInformed ? "witnessed" : "presumed";
    const earlier = this.#suspicions.get(address);
    const isKnown = earlier?.end === "witnessed" && earlier.generation === generation;
    if (isKnown && earlier.port !== "open") return;
    const suspicion: Suspicion = { generation, atMs: now, end, port: "probed" };
    this.#probe(address, suspicion, (outcome) => outcome === "refused" || outcome === "dropped");
  }

  /**
   * Called when a voter has failed. If its process is only frozen, its machine still accepts a connection, and closes it
   * when the process is killed.
   */
  onFailed(address: string, now: number): void {
    const { mesh, environment } = this.#context;
    if (this.#watched.has(address) || this.hasCrashed(address, now)) return;
    const generation = mesh.context.membership.generationOf(address);
    const onEnd = (outcome: PortProbeOutcome): void => {
      if (this.#watched.get(address) !== generation) return;
      this.#watched.delete(address);
      if (outcome === "dropped") this.#presumeIfRefused(address, generation, environment.now());
    };
    this.#watched.set(address, generation);
    environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, FROZEN_HOLD_MS);
  }

  /** No firewall separates two processes on one machine, so a closed port is enough there. */
  checkLocal({ address, generation }: Voter, now: number): void {
    const host = parseAddress(address)?.host ?? "";
    const isNear = isLoopback(host) || host === parseAddress(this.#context.address)?.host;
    const isRecent = now < (this.#suspicions.get(address)?.atMs ?? -Infinity) + PROBE_TIMEOUT_MS;
    if (isNear && !isRecent && !this.hasCrashed(address, now))
      this.#presumeIfRefused(address, generation, now);
  }

  #step(now: number): void {
    if (this.#stalls.hasStalled(now)) this.#caughtUpAtMs = now + CATCH_UP_MS;
    this.#stalls.onStep(now);
  }

  #presumeIfRefused(address: string, generation: number, now: number): void {
    const suspicion: Suspicion = { generation, atMs: now, end: "presumed", port: "probed" };
    this.#probe(address, suspicion, (outcome) => outcome === "refused");
  }

  #probe(
    address: string,
    suspicion: Suspicion,
    isClosed: (outcome: PortProbeOutcome) => boolean,
  ): void {
    const { mesh, environment } = this.#context;
    this.#suspicions.delete(address);
    for (const [other, { atMs }] of this.#suspicions) {
      if (suspicion.atMs < atMs + REMEMBERED_MS) break;
      this.#suspicions.delete(other);
    }
    this.#suspicions.set(address, suspicion);
    const onEnd = (outcome: PortProbeOutcome): void => {
      const endedAtMs = environment.now();
      const isLateDrop = outcome === "dropped" && endedAtMs >= suspicion.atMs + LATEST_DROP_MS;
      if (isLateDrop && this.#suspicions.get(address) === suspicion)
        return this.#presumeIfRefused(address, suspicion.generation, endedAtMs);
      suspicion.port = isClosed(outcome) ? "closed" : "open";
      mesh.run((now) => {
        for (const listener of this.listeners) listener(address, now);
      });
    };
    environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, PROBE_HOLD_MS);
  }
}
