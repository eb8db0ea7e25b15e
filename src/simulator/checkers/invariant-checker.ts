// What the invariants of both protocols share. native-rules.ts and legacy-rules.ts add the rules of each.

import { DEFAULT_LIMITS, type Limits } from "../../base/core/limits.js";
import type { StepObserver } from "../world/observers.js";
import type { SimOriginal } from "../world/original.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import { harmDone } from "./original-check.js";
import type { Concerned, Invariant, Violate, Violation } from "./violation.js";

/** The costlier checks run at one step in this many. */
const SAMPLE_STEPS = 64;
/** Records of one address that are merged in every order. */
const MERGED_RECORDS = 4;

/** The limits to check against, and the listener for violations. */
export interface InvariantOptions {
  readonly limits?: Limits;
  readonly violate?: Violate;
}

/** Checks a running simulation; violations are collected, and the run goes on. */
export abstract class InvariantChecker<Entry extends { readonly address: string }>
  implements StepObserver
{
  readonly violations: Violation[] = [];
  /**
   * How often a running member was removed with no excuse except that at most half of the others reached it. The
   * majority may have been right, but the peers that reached it know better.
   */
  doubtfulRemovals = 0;
  protected readonly sim: Simulator;
  protected readonly limits: Limits;
  readonly #onViolation: Violate | undefined;
  readonly #sampleSteps: number;
  /** The latest different records of each address. */
  readonly #records = new Map<string, Entry[]>();
  #steps = 0;

  /** `rarer`: how many times more rarely whole lists are checked. */
  constructor(sim: Simulator, options: InvariantOptions = {}, rarer = 1) {
    this.sim = sim;
    this.limits = options.limits ?? DEFAULT_LIMITS;
    this.#onViolation = options.violate;
    this.#sampleSteps = SAMPLE_STEPS * rarer;
  }

  /** Our peers must never make an original adopt a foreign record as its own, or list an address that never ran. */
  onOriginalStep(original: SimOriginal): void {
    for (const harm of harmDone(this.sim, original)) this.violate("original-unharmed", harm);
  }

  /** The invariant that holds at the end: all live peers agree. Returns how long that took. */
  checkAgreement(withinMs: number, agree = () => this.sim.agrees): number | undefined {
    const { sim } = this;
    const startMs = sim.nowMs;
    for (;;) {
      const leftMs = startMs + withinMs + (this.longestRejoinBackoffMs?.() ?? 0) - sim.nowMs;
      if (leftMs <= 0) break;
      if (sim.runUntil(agree, { withinMs: leftMs }) === undefined) continue;
      this.checkAgreedLists();
      return sim.nowMs - startMs;
    }
    const tookMs = Math.round(sim.nowMs - startMs);
    this.violate(
      "agreement",
      `no agreement within ${tookMs} ms after the faults: ${sim.describe()}`,
    );
    return undefined;
  }

  protected abstract merge(a: Entry, b: Entry): Entry;
  /** Compares what two records say; it must not use the order of {@link merge}. */
  protected abstract isSame(a: Entry, b: Entry): boolean;
  protected abstract recordsOf(peer: SimPeer): readonly Entry[];
  protected abstract checkAgreedLists(): void;
  /** The extra time allowed for agreement. */
  protected longestRejoinBackoffMs?(): number;

  /** Counts a step. Returns true if the costlier checks are due. */
  protected isSampled(): boolean {
    this.#steps += 1;
    return this.#steps % this.#sampleSteps === 0;
  }

  /** Merging that record with the latest of its address is idempotent, commutative and associative. */
  protected checkMerge(record: Entry): void {
    const { merge, isSame } = this;
    const others = this.#records.get(record.address) ?? [];
    if (others.some((other) => isSame(other, record))) return;
    this.#records.set(record.address, [...others.slice(1 - MERGED_RECORDS), record]);
    const holdsWith = (a: Entry): boolean =>
      isSame(merge(a, record), merge(record, a)) &&
      others.every((b) => isSame(merge(merge(a, b), record), merge(a, merge(b, record))));
    if (isSame(merge(record, { ...record }), record) && others.every(holdsWith)) return;
    this.#violateMergeOrder(record.address);
  }

  /** Merging this peer's list with another's gives the same result in either order, and when repeated. */
  protected checkListMerge(peer: SimPeer): void {
    // A different peer for each sample, and never the peer itself.
    const { peers } = this.sim;
    const sample = Math.floor(this.#steps / this.#sampleSteps);
    const other = peers[(peer.index + 1 + (sample % Math.max(1, peers.length - 1))) % peers.length];
    const [ours, theirs] = [this.recordsOf(peer), this.recordsOf(other ?? peer)];
    const backward = this.#merged([...theirs, ...ours].reverse());
    for (const [address, record] of this.#merged([...ours, ...theirs, ...ours])) {
      if (!this.isSame(backward.get(address) ?? record, record))
        return this.#violateMergeOrder(address);
    }
  }

  protected violate(invariant: Invariant, message: string, concerned: Concerned = {}): void {
    this.violations.push({ invariant, atMs: this.sim.nowMs, message, ...concerned });
    this.#onViolation?.(invariant, message, concerned);
  }

  #merged(records: readonly Entry[]): Map<string, Entry> {
    const list = new Map<string, Entry>();
    for (const record of records) {
      const held = list.get(record.address);
      list.set(record.address, held === undefined ? record : this.merge(held, record));
    }
    return list;
  }

  #violateMergeOrder(address: string): void {
    this.violate("merge-order", `the order of merging decides what is held of ${address}`);
  }
}
