// Checks a peer's dial rate. Every failed dial is followed by a backoff, so a peer dials each other process only a few
// times a second, however that process is failing.

import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

const SECOND_MS = 1_000;
/**
 * The maximum number of dials per second to one address. The backoffs of the dial queue, of seeds and of neighbours
 * (`DEAD_BACKOFF`, `SEED_BACKOFF`, `LINK_BACKOFF`) each start at 250 ms and double, and jitter can halve them. At most
 * four dials therefore fit into a second.
 */
const DIALS_TO_EACH = 4;
/**
 * Extra dials that a peer is allowed in each second, in addition to the limit per address. Some addresses are dialled
 * for several reasons at once: from the dial queue, as a seed, as a neighbour, or for messages and probes.
 */
const DIALS_MORE = 16;

/** A peer's dial count at the start of the current measuring interval. */
interface Count {
  readonly atMs: number;
  readonly dials: number;
}

/** Counts the dials of each peer, second by second. */
export class DialChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #violate: Violate;
  readonly #counts = new Map<SimPeer, Count>();
  /** Hostile processes, which may dial at any rate until they restart. */
  readonly #liars = new Set<SimProcess>();

  constructor(sim: Simulator, violate: Violate) {
    this.#sim = sim;
    this.#violate = violate;
  }

  onStart(peer: SimPeer): void {
    this.#liars.delete(peer);
    this.#begin(peer);
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    if (kind === "hostile") for (const process of processes) this.#liars.add(process);
  }

  /**
   * Checks a peer's dial count after it has handled an event. More than a second may have passed since the last check,
   * so the limit scales with the elapsed time.
   */
  onStep(peer: SimPeer): void {
    const count = this.#counts.get(peer);
    if (count === undefined) return this.#begin(peer);
    const seconds = (this.#sim.nowMs - count.atMs) / SECOND_MS;
    if (seconds < 1) return;
    const dials = peer.host.counters.dials - count.dials;
    this.#begin(peer);
    const others = this.#sim.processes.length - 1;
    const most = seconds * (DIALS_TO_EACH * others + DIALS_MORE);
    if (dials <= most || this.#liars.has(peer)) return;
    const within = `${seconds.toFixed(1)} s`;
    const message = `${peer.address} dialled ${dials} times within ${within}, at most ${Math.round(most)}`;
    this.#violate("limits", message, { observer: peer.address });
  }

  #begin(peer: SimPeer): void {
    const { dials } = peer.host.counters;
    this.#counts.set(peer, { atMs: this.#sim.nowMs, dials });
  }
}
