// Checks that a leaving peer is reported as left and never as failed, provided that its leave announcement could reach
// the other peers.

import type { MemberEvent } from "../../membership/core/table/member.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Reach } from "./reach.js";
import type { Violate } from "./violation.js";

/** The peers that could receive a leave announcement. `life` identifies the run of each peer's process at that time. */
type HeardBy = readonly { readonly peer: SimPeer; readonly life: number }[];

/**
 * How long the network and the peers must have been healthy for the leave check to apply. After a more recent fault, a
 * peer may miss a leave announcement.
 */
const WELL_MS = 5_000;
/**
 * Faults that may halt a leaving peer while it is still handing over its work, and so before it has announced its
 * leave.
 */
const HALTS: ReadonlySet<FaultKind> = new Set(["crash", "kill-host", "pause", "sleep", "block"]);

/** Checks the member events that are emitted about leaving peers. */
export class LeaveChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #reach: Reach;
  readonly #violate: Violate;
  /**
   * For each leaving peer's address, the peers that could receive its leave announcement. The list is empty if the
   * leaving peer had recently been affected by a fault, or could not reach all healthy peers, when it began to leave.
   */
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

  /**
   * Stops tracking this peer's leave, because the peer was halted or restarted and a new process is not bound by that
   * leave. Clears the entries for both its listen address and its advertised address, since the peer may advertise
   * another process's address.
   */
  #forget({ address, advertised }: SimPeer): void {
    this.#leaves.delete(address);
    this.#leaves.delete(advertised);
  }

  onMemberEvent(observer: SimPeer, { type, member }: MemberEvent): void {
    if (type !== "member-failed") return;
    // If every peer that received the leave announcement has since died, no peer can know that it was a leave.
    const heardBy = this.#leaves.get(member.address) ?? [];
    if (!heardBy.some(({ peer, life }) => peer.isRunning && peer.host.life === life)) return;
    const subject = this.#sim.peerAt(member.address);
    if (subject === undefined || observer.isLeaving) return;
    // Skip an observer that has withdrawn because another process advertises its address. Such a peer drops all
    // members.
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
    // Count only the members that the leaving peer knows. If it has just started, it may know none to notify.
    const known = peer.peer.members();
    const heardBy = this.#sim.running
      .filter((other) => other !== peer && !other.isLeaving && known.has(other.advertised))
      .filter((other) => this.#reach.wasSound(other, 0) && this.#reach.wasWhole(peer, other, 0))
      .map((other) => ({ peer: other, life: other.host.life }));
    this.#leaves.set(peer.address, isWell ? heardBy : []);
  }
}
