// The invariant checks that both protocols share. native-rules.ts and legacy-rules.ts add the rules of each protocol.

import { DEFAULT_LIMITS, type Limits } from "../../base/core/limits.js";
import type { StepObserver } from "../world/observers.js";
import type { SimOriginal } from "../world/original.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import { harmDone } from "./original-check.js";
import type { Concerned, Invariant, Violate, Violation } from "./violation.js";

/** The number of simulated events (steps) between two of the expensive checks of whole member lists. */
const SAMPLE_STEPS = 64;
/**
 * The number of recent records of each address that are merged in different orders, to check that the order does not
 * matter.
 */
const MERGED_RECORDS = 4;

/** The limits to check against, and the listener for violations. */
export interface InvariantOptions {
  readonly limits?: Limits;
  readonly violate?: Violate;
}

/** Checks a running simulation. Violations are collected, and do not stop the run. */
export abstract class InvariantChecker<Entry extends { readonly address: string }>
  implements StepObserver
{
  readonly violations: Violation[] = [];
  /**
   * The number of times that a running member was removed although some peers, but at most half, could reach it. This
   * is not a violation, because the majority could not reach it.
   */
  doubtfulRemovals = 0;
  protected readonly sim: Simulator;
  protected readonly limits: Limits;
  readonly #onViolation: Violate | undefined;
  readonly #sampleSteps: number;
  /** The most recent distinct records of each address. */
  readonly #records = new Map<string, Entry[]>();
  #steps = 0;

  /**
   * The `rarer` argument is a factor by which to lengthen the interval between the expensive checks of whole member
   * lists.
   */
  constructor(sim: Simulator, options: InvariantOptions = {}, rarer = 1) {
    this.sim = sim;
    this.limits = options.limits ?? DEFAULT_LIMITS;
    this.#onViolation = options.violate;
    this.#sampleSteps = SAMPLE_STEPS * rarer;
  }

  /**
   * Checks a simulated peer of the legacy Go program (an "original") after it has handled an event. This library's
   * peers must never cause the legacy peer to adopt another peer's record as its own, or to list an address at which no
   * process ever ran.
   */
  onOriginalStep(original: SimOriginal): void {
    for (const harm of harmDone(this.sim, original)) this.violate("original-unharmed", harm);
  }

  /**
   * Advances time until all live peers agree on the member list, as the final check of a simulation. Returns how long
   * that took. If they do not agree in time, records a violation and returns undefined.
   */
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
  /**
   * Compares the contents of two records. It must not rely on the ordering that {@link merge} uses, which is under
   * test.
   */
  protected abstract isSame(a: Entry, b: Entry): boolean;
  protected abstract recordsOf(peer: SimPeer): readonly Entry[];
  protected abstract checkAgreedLists(): void;
  /**
   * The extra time that the peers get to agree on the member list: the longest back-off that a repeatedly failing
   * member may wait before it rejoins.
   */
  protected longestRejoinBackoffMs?(): number;

  /** Counts one simulated event, and returns true if the expensive checks of whole member lists are due. */
  protected isSampled(): boolean {
    this.#steps += 1;
    return this.#steps % this.#sampleSteps === 0;
  }

  /**
   * Checks that merging this record with the recent records of its address is idempotent, commutative and associative.
   */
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

  /**
   * Checks that merging this peer's list with another peer's gives the same result in either order, and when repeated.
   */
  protected checkListMerge(peer: SimPeer): void {
    // Choose a different peer to merge with each time that this check runs, and never the peer itself.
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
