// Checks the protocol's promised latencies. In the absence of other faults, all peers must see an update, a crash, a
// vanished host, a pause, a leave or a join within the promised time.

import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Calm } from "./calm.js";
import { type PromiseBasis, type PromisedAct, promisedMs } from "./promises.js";
import type { Violate } from "./violation.js";
import type { WrittenInfoChecker } from "./written-info.js";
import { sameInfo } from "./written-info.js";

/** An event's latency is checked only if the cluster was free of faults for this long before it. */
const SETTLED_MS = 5_000;

/** For each kind of injected fault, the event that all other peers must see within a promised time. */
const ACTS: Readonly<Partial<Record<FaultKind, PromisedAct>>> = {
  crash: "crash",
  "kill-host": "vanish",
  pause: "pause",
  leave: "leave",
  restart: "join",
};

export interface PromisedTimesContext {
  readonly sim: Simulator;
  readonly calm: Calm;
  readonly words: WrittenInfoChecker;
  readonly basis: PromiseBasis;
  readonly violate: Violate;
}

/**
 * Checks that all peers see an update, crash, vanished host, pause, leave or join within the promised time, if it
 * occurs in a cluster without other faults.
 */
export class PromisedTimesChecker implements StepObserver {
  readonly #context: PromisedTimesContext;

  constructor(context: PromisedTimesContext) {
    this.#context = context;
  }

  onInfoWritten(peer: SimPeer): void {
    this.#begin("update", peer, 0);
  }

  /**
   * Starts the latency check for a fault that is listed in `ACTS`. The check is skipped if another fault follows, which
   * it detects from the fault counter `calm.count`. That counter does not include the current fault yet, so the check
   * expects it to rise by one.
   */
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
    // Skip the check if two processes share the address, because only one of them is listed.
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
      // Skip the check if the peer has updated its info again, because the later update is checked against its own
      // deadline.
      if (act === "update" && (subject.isLeaving || words.of(subject) !== said)) return;
      for (const [index, observer] of observers.entries()) {
        if (observer.host.life !== lives[index] || observer.isLeaving) continue;
        if (this.#isSeen(act, observer, subject)) continue;
        this.#reportViolation(act, observer, subject, withinMs);
      }
    };
    this.#afterDrain(act, subject, withinMs, check);
  }

  /**
   * Schedules `check` to run after `delayMs`. For a leave, the delay starts only when the leaving peer has finished its
   * pending requests.
   */
  #afterDrain(act: PromisedAct, subject: SimPeer, delayMs: number, check: () => void): void {
    const { sim } = this.#context;
    const look = (): void => {
      if (subject.isDraining) sim.after(1, look);
      else sim.after(delayMs, check);
    };
    if (act === "leave") sim.after(1, look);
    else sim.after(delayMs, check);
  }

  /** Whether one of the peer's seeds is running. Otherwise it cannot join until another peer dials it. */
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

  #reportViolation(act: PromisedAct, observer: SimPeer, subject: SimPeer, withinMs: number): void {
    const what = `the ${act} of ${subject.address} within ${Math.round(withinMs)} ms`;
    this.#context.violate("promised-times", `${observer.address} did not see ${what}`, {
      observer: observer.address,
      subject: subject.address,
    });
  }
}
