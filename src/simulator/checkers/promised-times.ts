// Checks the promised times: without faults, all peers see an update, a crash, a vanished host, a pause, a leave or a
// join in time.

import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Calm } from "./calm.js";
import { type PromiseBasis, type PromisedAct, promisedMs } from "./promises.js";
import type { Violate } from "./violation.js";
import type { OwnWordsChecker } from "./written-info.js";
import { sameInfo } from "./written-info.js";

/** How long the cluster must have been free of faults before an act for its time to be checked. */
const SETTLED_MS = 5_000;

/** The faults that count as acts which other peers must see. */
const ACTS: Readonly<Partial<Record<FaultKind, PromisedAct>>> = {
  crash: "crash",
  "kill-host": "vanish",
  pause: "pause",
  leave: "leave",
  restart: "join",
};

/** The dependencies of {@link PromisedTimesChecker}. */
export interface PromisedTimesContext {
  readonly sim: Simulator;
  readonly calm: Calm;
  readonly words: OwnWordsChecker;
  readonly basis: PromiseBasis;
  readonly violate: Violate;
}

/** Checks the time of each act in a calm cluster. */
export class PromisedTimesChecker implements StepObserver {
  readonly #context: PromisedTimesContext;

  constructor(context: PromisedTimesContext) {
    this.#context = context;
  }

  onInfoWritten(peer: SimPeer): void {
    this.#begin("update", peer, 0);
  }

  /** Called before the fault happens; `calm` counts it afterwards. */
  onFault(kind: FaultKind, [process]: readonly SimProcess[]): void {
    const act = ACTS[kind];
    if (act === undefined || !(process instanceof SimPeer)) return;
    if (process.isRunning !== (act === "join")) this.#begin(act, process, 1);
  }

  #begin(act: PromisedAct, subject: SimPeer, counts: number): void {
    const { sim, calm, basis, words } = this.#context;
    if (subject.native === undefined && act !== "join") return;
    if (sim.running.some(({ hasYielded }) => hasYielded)) return;
    if (!calm.isFor(SETTLED_MS) || !sim.agrees) return;
    // Of two at one address, only one is listed.
    if (sim.peers.some((peer) => peer !== subject && peer.advertised === subject.advertised))
      return;
    if (act === "join" && !this.#hasSeed(subject)) return;
    const expected = calm.count + counts;
    const observers = sim.running.filter((peer) => peer !== subject && !peer.hasYielded);
    const lives = observers.map(({ host }) => host.life);
    const withinMs = promisedMs(act, basis);
    const said = words.of(subject);
    const check = (): void => {
      if (calm.count !== expected || !calm.isFor(0, act === "pause" ? subject : undefined)) return;
      // A later update has its own deadline.
      if (act === "update" && (subject.isLeaving || words.of(subject) !== said)) return;
      for (const [index, observer] of observers.entries()) {
        if (observer.host.life !== lives[index] || observer.isLeaving) continue;
        if (this.#isSeen(act, observer, subject)) continue;
        this.#tell(act, observer, subject, withinMs);
      }
    };
    this.#afterDrain(act, subject, withinMs, check);
  }

  /** The time of a leave counts from when the peer has finished its requests. */
  #afterDrain(act: PromisedAct, subject: SimPeer, delayMs: number, check: () => void): void {
    const { sim } = this.#context;
    const look = (): void => {
      if (subject.isDraining) sim.after(1, look);
      else sim.after(delayMs, check);
    };
    if (act === "leave") sim.after(1, look);
    else sim.after(delayMs, check);
  }

  /** A peer without a running seed must wait until another dials it. */
  #hasSeed(subject: SimPeer): boolean {
    const { sim } = this.#context;
    return subject.seedAddresses.some((address) => sim.peerAt(address)?.isRunning === true);
  }

  #isSeen(act: PromisedAct, observer: SimPeer, subject: SimPeer): boolean {
    const listed = observer.peer.members().get(subject.advertised);
    switch (act) {
      case "update":
        return sameInfo(listed?.info, this.#context.words.of(subject));
      case "join":
        return listed !== undefined && subject.peer.members().has(observer.advertised);
      case "crash":
      case "vanish":
      case "pause":
      case "leave":
        return listed === undefined;
      default:
        return act satisfies never;
    }
  }

  #tell(act: PromisedAct, observer: SimPeer, subject: SimPeer, withinMs: number): void {
    const what = `the ${act} of ${subject.address} within ${Math.round(withinMs)} ms`;
    this.#context.violate("promised-times", `${observer.address} did not see ${what}`, {
      observer: observer.address,
      subject: subject.address,
    });
  }
}
