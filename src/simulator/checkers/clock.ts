// Checks that a peer does not adopt an outlier's wall-clock time. A peer may use its own machine's clock, or correct
// its time from other peers' clocks. After a correction, at least two other peers must have a time that is as far in
// that direction, so the single fastest or slowest clock is never adopted. A peer's time may also jump forward together
// with its machine's clock, because the machine may have been suspended.

import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/**
 * Clocks that differ by less than this count as equal. The tolerance is needed because a peer learns another peer's
 * time over their link, and that reading may be out of date.
 */
const SAME_MS = 60_000;
/** How long a peer may keep following another peer's reported clock after that clock was corrected. */
const REMEMBERED_MS = 60_000;
/**
 * The minimum number of running peers for the clock check to apply. In a smaller cluster, a peer may have only one
 * linked peer to compare its clock with.
 */
const FEW_PEERS = 4;

/** Watches for jumps in the wall-clock time that a peer uses. */
export class ClockChecker implements StepObserver {
  readonly #sim: Simulator;
  readonly #violate: Violate;
  /** For each peer, the offset between the wall-clock time that it uses and its monotonic time. */
  readonly #offsets = new Map<SimPeer, number>();
  /**
   * For each peer, the offset between its machine's wall clock and its monotonic time, as of the last jump of the
   * peer's time.
   */
  readonly #machineOffsets = new Map<SimPeer, number>();
  /**
   * The peers that listed no other native member when they last handled an event. Legacy members are not counted,
   * because they do not report their time.
   */
  readonly #alone = new Set<SimPeer>();
  /**
   * For each peer, the clock offsets that it used before its recent time jumps. `leadMs` is how far the peer was ahead
   * of the simulation's true time, and `untilMs` is when it stopped using that offset.
   */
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
    // Skip the check for a peer that has just stopped being alone. Such a peer has only one other clock to compare
    // with: that of the first peer it links to.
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

  /**
   * Whether the peer's wall-clock time is, or recently was, at least as far off as `wallMs`. `way` gives the direction:
   * positive means at least as late, and negative means at least as early.
   */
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
