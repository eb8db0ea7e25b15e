// Checks a peer's time of day. It must be its own or, if that is far off, one that at least one other peer shares:
// never that of the clock furthest ahead or behind. It may jump ahead as far as its machine's clock did, which may have
// slept.

import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/** Clocks that differ by less count as equal, since a reported time is as old as its link. */
const SAME_MS = 60_000;
/** How long a peer may still follow a reported clock after that clock was corrected. */
const REMEMBERED_MS = 60_000;
/** With fewer peers than this, a peer has only its one linked peer to go by. */
const FEW_PEERS = 4;

/** Watches for jumps of a peer's own time of day. */
export class ClockChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #violate: Violate;
  /** Each process's time of day at zero of its monotonic time. */
  readonly #offsets = new Map<SimPeer, number>();
  /** The same for its machine's clock, when the process last changed its time. */
  readonly #machineOffsets = new Map<SimPeer, number>();
  /** The peers that listed no native member at their last step. Originals report no time. */
  readonly #alone = new Set<SimPeer>();
  /** How far each peer's earlier times were ahead of the true time, and until when. */
  readonly #former = new Map<SimPeer, { readonly leadMs: number; readonly untilMs: number }[]>();

  constructor(sim: Simulator, violate: Violate) {
    this.#sim = sim;
    this.#violate = violate;
  }

  onStart(peer: SimPeer): void {
    this.#offsets.delete(peer);
    this.#alone.delete(peer);
  }

  onEnd(peer: SimPeer): void {
    this.#remember(peer, this.#offsets.get(peer));
  }

  onStep(peer: SimPeer): void {
    const nowMs = peer.host.monotonicMs();
    const wallMs = peer.native?.wallMs(nowMs);
    if (wallMs === undefined) return;
    const held = this.#offsets.get(peer);
    const offsetMs = wallMs - nowMs;
    const wasAlone = this.#alone.has(peer);
    if (peer.native?.liveCount === 1) this.#alone.add(peer);
    else this.#alone.delete(peer);
    this.#offsets.set(peer, offsetMs);
    if (held !== undefined && Math.abs(offsetMs - held) < SAME_MS) return;
    const machineMs = peer.wallMs - nowMs;
    const machineStepMs = machineMs - (this.#machineOffsets.get(peer) ?? machineMs);
    this.#machineOffsets.set(peer, machineMs);
    if (held === undefined) return;
    this.#remember(peer, held);
    if (offsetMs > held && Math.abs(offsetMs - held - machineStepMs) < SAME_MS) return;
    // A peer that knows no member has only its first link to go by.
    if (
      wasAlone ||
      this.#sim.running.length < FEW_PEERS ||
      Math.abs(wallMs - peer.wallMs) < SAME_MS
    )
      return;
    const like = this.#sim.peers.filter(
      (other) => other !== peer && this.#wasAsFar(other, wallMs, Math.sign(offsetMs - held)),
    ).length;
    if (like >= 2) return;
    const hours = (Math.abs(offsetMs - held) / 3_600_000).toFixed(1);
    const way = offsetMs > held ? "ahead" : "back";
    const message = `${peer.address} set its time ${hours} h ${way}, to that of ${like} of ${this.#sim.running.length - 1} others`;
    this.#violate("clock", message, { observer: peer.address });
  }

  #remember(peer: SimPeer, offsetMs: number | undefined): void {
    const { nowMs } = this.#sim;
    if (offsetMs === undefined) return;
    const recent = this.#former.get(peer) ?? [];
    const leadMs = offsetMs + peer.host.monotonicMs() - nowMs;
    this.#former.set(peer, [...recent.slice(-8), { leadMs, untilMs: nowMs }]);
  }

  /** True if the peer's time is, or recently was, at least as late (or as early, if `way` is negative). */
  #wasAsFar(peer: SimPeer, wallMs: number, way: number): boolean {
    const { nowMs } = this.#sim;
    const now = peer.isRunning ? peer.native?.wallMs(peer.host.monotonicMs()) : undefined;
    const isAsFar = (timeMs: number): boolean => way * (timeMs - wallMs) > -SAME_MS;
    if (now !== undefined && isAsFar(now)) return true;
    return (this.#former.get(peer) ?? []).some(
      ({ leadMs, untilMs }) => nowMs - untilMs < REMEMBERED_MS && isAsFar(leadMs + nowMs),
    );
  }
}
