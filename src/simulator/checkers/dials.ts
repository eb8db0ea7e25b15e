// How often a peer dials: every attempt in vain is followed by a rest, so that in any second there are few
// to each of the others, whatever is wrong with them.

import type { FaultKind, StepObserver } from "../observers.js";
import type { SimProcess } from "../processes.js";
import type { SimPeer } from "../sim-peer.js";
import type { Simulator } from "../simulator.js";
import type { Violate } from "./violation.js";

const SECOND_MS = 1_000;
/**
 * The rests after dials in vain begin at 250 ms, half of which is drawn, and double: of a queue, of a seed and of
 * a neighbour (`DEAD_BACKOFF`, `SEED_BACKOFF`, `LINK_BACKOFF`). Four dials to one address fit in a second.
 */
const DIALS_TO_EACH = 4;
/** Some addresses are dialled for several of these reasons at once, and for messages and probes. */
const DIALS_MORE = 16;

/** Where the count of a peer stood as its second began. */
interface Count {
  readonly atMs: number;
  readonly dials: number;
}

/** Counts the dials of each peer, second by second. */
export class DialChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #violate: Violate;
  readonly #counts = new Map<SimPeer, Count>();
  /** Those that dial as they like, until their process starts anew. */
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

  /** Between two steps of a peer there may be longer than a second: then it may have dialled more. */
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
