// Checks how simulated peers of the legacy Go program ("originals") list this library's peers. Some time after the last
// fault, they must list each running peer under its current name, and no dead peer. How the legacy peers list each
// other is not checked.

import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimOriginal } from "../world/original.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Calm } from "./calm.js";
import type { Violate } from "./violation.js";
import type { WrittenInfoChecker } from "./written-info.js";

/**
 * The number of ping periods after which a wrong entry in a legacy Go peer's member list becomes a violation. Time
 * counts only while no fault occurs and this library's peers agree.
 */
const SETTLED_PERIODS = 10;
/**
 * Extra time for a dead member to disappear from the legacy peers' lists. A peer of this library may dial the dead
 * member once more before it reports the death to legacy peers, and for a vanished host that dial takes several
 * seconds. The peer does so if it has no native member to ask, or if it uses the legacy protocol.
 */
const SECOND_DIAL_MS = 10_000;
/**
 * How long to suspend the check after connections were silently dropped, so that the calls hanging on them can time
 * out.
 */
const HANGING_MS = 5_000;

export interface OriginalListsContext {
  readonly sim: Simulator;
  readonly calm: Calm;
  readonly words: WrittenInfoChecker;
  readonly pingPeriodMs: number;
  readonly violate: Violate;
}

/** Checks the member lists of the simulated legacy Go peers, at most once in each ping period. */
export class OriginalListsChecker implements StepObserver {
  readonly #context: OriginalListsContext;
  /**
   * When each wrong entry in a legacy Go peer's member list was first seen. The key combines two addresses: the legacy
   * peer's and the wrongly listed peer's.
   */
  readonly #wrong = new Map<string, number>();
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #hangingUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: OriginalListsContext) {
    this.#context = context;
  }

  get #settledMs(): number {
    const { sim, pingPeriodMs } = this.#context;
    const dialsAgain = sim.failureDetection === "immediate" || sim.running.length === 1;
    return SETTLED_PERIODS * pingPeriodMs + (dialsAgain ? SECOND_DIAL_MS : 0);
  }

  onInfoWritten(): void {
    this.#wrong.clear();
  }

  onFault(kind: FaultKind): void {
    this.#wrong.clear();
    if (kind === "forget") this.#hangingUntilMs = this.#context.sim.nowMs + HANGING_MS;
  }

  onOriginalStep(): void {
    const { sim, calm, pingPeriodMs } = this.#context;
    if (sim.nowMs - this.#lookedAtMs < pingPeriodMs) return;
    this.#lookedAtMs = sim.nowMs;
    const isCalm = calm.isFor(0) && sim.nowMs >= this.#hangingUntilMs;
    if (!isCalm || !sim.agrees) return this.#wrong.clear();
    for (const original of sim.originals) if (this.#isKnown(original)) this.#check(original);
  }

  /**
   * Whether a simulated legacy Go peer is running, and one of this library's peers lists it. A legacy peer that reached
   * no seed, and that no peer knows, stays alone for ever and is not checked.
   */
  #isKnown({ address, isRunning }: SimOriginal): boolean {
    const { running } = this.#context.sim;
    return isRunning && running.some((peer) => peer.peer.members().has(address));
  }

  #check(original: SimOriginal): void {
    const { sim, words } = this.#context;
    const listed = original.members;
    for (const peer of sim.peers) {
      if (isReplaced(peer, sim)) continue;
      const name = listed.get(peer.advertised);
      const said = peer.isRunning ? words.of(peer)?.name : undefined;
      const key = `${original.address} ${peer.address}`;
      // Tolerate a dead peer's entry if none of this library's running peers remembers that peer, for example because
      // all have restarted. None of them can then report it as dead.
      const isKnown =
        said !== undefined || sim.running.some((one) => one.remembers(peer.advertised));
      // Tolerate a nameless entry for a dead peer. A legacy Go peer creates such an entry if it gets an answer only to
      // a ping, for example from a peer that is already leaving. The entry is never corrected: this library's peers
      // assume that the address may belong to a legacy peer and never dial it, and the legacy peer keeps passing it on.
      const isNameless = name === "" && said === undefined;
      // Tolerate the entry of a leaving peer, which stays listed until it has handed over its work.
      const isLeaving = peer.isRunning && peer.isLeaving;
      if (name === said || !isKnown || isNameless || isLeaving) this.#wrong.delete(key);
      else if (this.#isViolationDue(key, this.#settledMs))
        this.#reportViolation(original, peer, name, said);
    }
  }

  /**
   * Returns true when the wrong list entry identified by `key` has lasted for `settledMs`. It returns true only one
   * time for each entry, so that the violation is reported once.
   */
  #isViolationDue(key: string, settledMs: number): boolean {
    const { nowMs } = this.#context.sim;
    const sinceMs = this.#wrong.get(key) ?? nowMs;
    const isLong = nowMs - sinceMs >= settledMs;
    this.#wrong.set(key, isLong ? Number.POSITIVE_INFINITY : sinceMs);
    return isLong;
  }

  #reportViolation(
    { address }: SimOriginal,
    peer: SimPeer,
    name: string | undefined,
    said: string | undefined,
  ): void {
    const listed = name === undefined ? "does not list" : `lists as "${name}"`;
    const truth = said === undefined ? "which is dead" : `which says that it is "${said}"`;
    const message = `${address} ${listed} ${peer.address}, ${truth}`;
    this.#context.violate("original-lists", message, { subject: peer.address });
  }
}

/** Whether another process has taken over this peer's address. Only one process for each address is listed. */
function isReplaced(peer: SimPeer, { running }: Simulator): boolean {
  if (peer.isRunning) return peer.hasYielded;
  return running.some((other) => other.advertised === peer.advertised);
}
