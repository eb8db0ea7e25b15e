// What originals list of peers of our kind: some time after the last fault those that run, each by its
// name, and none that is dead. What originals do to each other is their own affair.

import type { FaultKind, StepObserver } from "../observers.js";
import type { SimOriginal } from "../original.js";
import type { SimPeer } from "../sim-peer.js";
import type { Simulator } from "../simulator.js";
import type { Calm } from "./calm.js";
import type { Violate } from "./violation.js";
import type { OwnWordsChecker } from "./written-info.js";

/** What is wrong for so many periods, while nothing happens and ours agree, does not mend itself. */
const SETTLED_PERIODS = 10;
/**
 * A peer with no native member to ask, or one that follows the legacy rule, dials once more before it reports
 * a death to legacy peers. For a vanished host that takes some seconds.
 */
const SECOND_DIAL_MS = 10_000;
/** Calls on connections that hang without a word have to time out first. */
const HANGING_MS = 5_000;

/** What the checker stands on. */
export interface OriginalListsContext {
  readonly sim: Simulator;
  readonly calm: Calm;
  readonly words: OwnWordsChecker;
  readonly pingPeriodMs: number;
  readonly violate: Violate;
}

/** Looks at the lists of all originals once a period. */
export class OriginalListsChecker implements StepObserver {
  readonly #context: OriginalListsContext;
  /** What is wrong, and since when it is known to be. */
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

  /** One that reached no seed, and that nobody was told of, is alone for ever. */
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
      const said = peer.isRunning && !peer.isLeaving ? words.of(peer)?.name : undefined;
      const key = `${original.address} ${peer.address}`;
      // Whom none of ours has ever met, since all were started anew, nobody can tell to be dead.
      const isKnown =
        said !== undefined || sim.running.some((one) => one.remembers(peer.advertised));
      // Of whom an original has no more than an answered ping, as of one that was leaving by then, nobody can tell
      // that it is no original. It tells others of that address, who never dial it.
      const isNameless = name === "" && said === undefined;
      if (name === said || !isKnown || isNameless) this.#wrong.delete(key);
      else if (this.#isToldNow(key, this.#settledMs)) this.#tell(original, peer, name, said);
    }
  }

  /** Whether that has been wrong for so long by now; once. */
  #isToldNow(key: string, settledMs: number): boolean {
    const { nowMs } = this.#context.sim;
    const sinceMs = this.#wrong.get(key) ?? nowMs;
    const isLong = nowMs - sinceMs >= settledMs;
    this.#wrong.set(key, isLong ? Number.POSITIVE_INFINITY : sinceMs);
    return isLong;
  }

  #tell(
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

/** Of two that go by one address one alone is listed. */
function isReplaced(peer: SimPeer, { running }: Simulator): boolean {
  if (peer.isRunning) return peer.hasYielded;
  return running.some((other) => other.advertised === peer.advertised);
}
