// A leave looks like a leave: who says that it goes, and is heard by those around it, is told of as
// having left, and never as having failed.

import type { MemberEvent } from "../../core/membership/member.js";
import type { FaultKind, StepObserver } from "../observers.js";
import type { SimProcess } from "../processes.js";
import type { SimPeer } from "../sim-peer.js";
import type { Simulator } from "../simulator.js";
import type { Reach } from "./reach.js";
import type { Violate } from "./violation.js";

/** Those who heard that one leaves, each with the process that did. */
type HeardBy = readonly { readonly peer: SimPeer; readonly life: number }[];

/** How long all must have been well before a leave, for it to be heard by all. */
const WELL_MS = 5_000;
const ENDS: ReadonlySet<FaultKind> = new Set(["crash", "kill-host", "restart"]);

/** Watches over what is told of those that leave. */
export class LeaveChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #reach: Reach;
  readonly #violate: Violate;
  /** By who leaves; nobody, where it was in trouble itself as it began. */
  readonly #leaves = new Map<string, HeardBy>();

  constructor(sim: Simulator, reach: Reach, violate: Violate) {
    this.#sim = sim;
    this.#reach = reach;
    this.#violate = violate;
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    for (const process of processes) {
      const peer = this.#sim.peerAt(process.address);
      if (peer === undefined) continue;
      if (kind === "leave" && peer.isRunning && !peer.isLeaving) this.#begin(peer);
      else if (kind === "restart" || (ENDS.has(kind) && peer.isRunning)) this.#forget(peer);
    }
  }

  /** Whoever is at that address from now on has not left; it may say that it is at another's. */
  #forget({ address, advertised }: SimPeer): void {
    this.#leaves.delete(address);
    this.#leaves.delete(advertised);
  }

  onMemberEvent(observer: SimPeer, { type, member }: MemberEvent): void {
    if (type !== "member-failed") return;
    // Where all who heard it are dead too, nobody is left who could tell.
    const heardBy = this.#leaves.get(member.address) ?? [];
    if (!heardBy.some(({ peer, life }) => peer.isRunning && peer.host.life === life)) return;
    const subject = this.#sim.peerAt(member.address);
    if (subject === undefined || observer.isLeaving) return;
    // It gives up everybody, since its address is another's.
    if (observer.hasYielded) return;
    if (!this.#reach.wasSound(observer, WELL_MS)) return;
    if (!this.#reach.wasWhole(observer, subject, WELL_MS)) return;
    const { sound, reached } = this.#reach.othersOf(observer, WELL_MS);
    if (2 * reached < sound) return;
    const message = `${observer.address} was told that ${member.address} failed, which said that it leaves`;
    this.#violate("leave-is-a-leave", message, {
      observer: observer.address,
      subject: member.address,
    });
  }

  #begin(peer: SimPeer): void {
    const { sound, reached } = this.#reach.othersOf(peer, WELL_MS);
    const isWell = this.#reach.wasSound(peer, WELL_MS) && reached === sound;
    // Who has only just started may know nobody yet that stays, and can tell nobody.
    const known = peer.peer.members();
    const heardBy = this.#sim.running
      .filter((other) => other !== peer && !other.isLeaving && known.has(other.advertised))
      .filter((other) => this.#reach.wasSound(other, 0) && this.#reach.wasWhole(peer, other, 0))
      .map((other) => ({ peer: other, life: other.host.life }));
    this.#leaves.set(peer.address, isWell ? heardBy : []);
  }
}
