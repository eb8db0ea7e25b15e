// Checks that a peer whose leave was heard by those around it is reported as left, and never as failed.

import type { MemberEvent } from "../../membership/core/table/member.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Reach } from "./reach.js";
import type { Violate } from "./violation.js";

/** The peers that heard of a leave, each with the life of the process that heard it. */
type HeardBy = readonly { readonly peer: SimPeer; readonly life: number }[];

/** How long all must have been well before a leave, for every peer to hear it. */
const WELL_MS = 5_000;
/** These may stop a peer during its hand-over, before it has said that it leaves. */
const HALTS: ReadonlySet<FaultKind> = new Set(["crash", "kill-host", "pause", "sleep", "block"]);

/** Checks the events about leaving peers. */
export class LeaveChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #reach: Reach;
  readonly #violate: Violate;
  /** By leaving peer. Empty if that peer was itself in trouble when it began to leave. */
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
      else if (kind === "restart" || (HALTS.has(kind) && peer.isRunning)) this.#forget(peer);
    }
  }

  /** A new process at this address has not left. It may advertise another process's address. */
  #forget({ address, advertised }: SimPeer): void {
    this.#leaves.delete(address);
    this.#leaves.delete(advertised);
  }

  onMemberEvent(observer: SimPeer, { type, member }: MemberEvent): void {
    if (type !== "member-failed") return;
    // If all that heard the leave are dead too, no peer can report it.
    const heardBy = this.#leaves.get(member.address) ?? [];
    if (!heardBy.some(({ peer, life }) => peer.isRunning && peer.host.life === life)) return;
    const subject = this.#sim.peerAt(member.address);
    if (subject === undefined || observer.isLeaving) return;
    // A peer that has yielded its address gives up all members.
    if (observer.hasYielded) return;
    if (!this.#reach.wasSound(observer, WELL_MS)) return;
    if (!this.#reach.wasWhole(observer, subject, WELL_MS)) return;
    const { sound, reached } = this.#reach.othersOf(observer, WELL_MS);
    if (2 * reached < sound) return;
    const message = `${observer.address} reported ${member.address} as failed, although it announced its leave`;
    this.#violate("leave-is-a-leave", message, {
      observer: observer.address,
      subject: member.address,
    });
  }

  #begin(peer: SimPeer): void {
    const { sound, reached } = this.#reach.othersOf(peer, WELL_MS);
    const isWell = this.#reach.wasSound(peer, WELL_MS) && reached === sound;
    // A peer that has just started may not know any remaining member to tell.
    const known = peer.peer.members();
    const heardBy = this.#sim.running
      .filter((other) => other !== peer && !other.isLeaving && known.has(other.advertised))
      .filter((other) => this.#reach.wasSound(other, 0) && this.#reach.wasWhole(peer, other, 0))
      .map((other) => ({ peer: other, life: other.host.life }));
    this.#leaves.set(peer.address, isWell ? heardBy : []);
  }
}
