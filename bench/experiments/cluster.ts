// A simulated cluster for experiments. It runs within a CPU budget, and collects measurements.

import type { RecordChange } from "../../src/legacy/core/legacy-table.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { Simulator } from "../../src/simulator/world/simulator.js";
import type { SimulatorOptions } from "../../src/simulator/world/simulator-options.js";
import type { Budget } from "./budget.js";
import type { RunNumbers } from "./experiment.js";
import { drawSome } from "./grid.js";

/** The result of advancing a simulation until a condition holds: whether it was reached, and how long that took. */
export interface Waited {
  readonly isReached: boolean;
  /** How much virtual time passed. */
  readonly tookMs: number;
  /** Which limit ended the wait, if its condition was not met. */
  readonly cut: "virtual time" | "CPU time" | undefined;
}

/** The limits on virtual time and CPU time for advancing a simulation until a condition holds. */
export interface WaitOptions {
  readonly withinMs: number;
  readonly budget: Budget;
  /** How often the condition is checked, in virtual time. Default 10 ms. */
  readonly pollMs?: number | undefined;
}

/** The number of simulator steps between two checks of the CPU budget. */
const STEPS_PER_BUDGET_CHECK = 64;

/**
 * A simulated cluster that counts its traffic, and how often a healthy member is wrongly removed from a member list.
 */
export class Cluster {
  readonly sim: Simulator;
  /**
   * The members that the experiment has made faulty. The removal of a faulty member from a member list is not a false
   * positive. If a faulty member wrongly removes a healthy member, that counts towards `falsePositives` but not towards
   * `healthyFalsePositives`.
   */
  readonly anomalous = new Set<SimPeer>();
  falsePositives = 0;
  healthyFalsePositives = 0;
  readonly #listSizes = new Set<number>();
  readonly #listeners: ((observer: SimPeer, change: RecordChange) => void)[] = [];
  #startMs = 0;
  #before: Totals;

  constructor(options: SimulatorOptions) {
    this.sim = new Simulator(options);
    this.#before = totals(this.sim);
    this.sim.observe({ onRecordChange: (observer, change) => this.#onChange(observer, change) });
  }

  /** Calls `listener` whenever any peer adds, changes or removes a member record, from now on. */
  onChange(listener: (observer: SimPeer, change: RecordChange) => void): void {
    this.#listeners.push(listener);
  }

  /** Restarts the measurement of messages, bytes, dials and CPU time. */
  startCounting(): void {
    this.#startMs = this.sim.nowMs;
    this.#before = totals(this.sim);
  }

  /** Virtual time since counting began. */
  get countedMs(): number {
    return this.sim.nowMs - this.#startMs;
  }

  /** Bytes that all peers have sent since counting began. */
  get bytesSent(): number {
    return totals(this.sim).bytes - this.#before.bytes;
  }

  /** Picks `count` distinct peers at random. */
  draw(count: number, purpose: string, from: readonly SimPeer[] = this.sim.peers): SimPeer[] {
    return drawSome(from, count, forkRandom(this.sim.seed, purpose));
  }

  /** Advances virtual time. Returns false if the CPU budget ran out first. */
  pass(durationMs: number, budget: Budget): boolean {
    const waited = this.wait(() => false, { withinMs: durationMs, budget });
    return waited.cut !== "CPU time";
  }

  /** Advances virtual time until `isReached` returns true, `withinMs` has passed, or the CPU budget runs out. */
  wait(isReached: () => boolean, { withinMs, budget, pollMs = 10 }: WaitOptions): Waited {
    const { sim } = this;
    const startMs = sim.nowMs;
    let steps = 0;
    let isSpent = false;
    const look = (): boolean => {
      steps += 1;
      if (steps % STEPS_PER_BUDGET_CHECK === 0) isSpent = budget.isSpent;
      return isSpent;
    };
    for (;;) {
      const tookMs = sim.nowMs - startMs;
      if (isReached()) return { isReached: true, tookMs, cut: undefined };
      if (tookMs >= withinMs) return { isReached: false, tookMs, cut: "virtual time" };
      isSpent ||= budget.isSpent;
      if (isSpent) return { isReached: false, tookMs, cut: "CPU time" };
      sim.runUntil(look, { withinMs: Math.min(pollMs, withinMs - tookMs) });
    }
  }

  /**
   * Returns the run's measurements. Virtual time, traffic and CPU time count from the last call of `startCounting`.
   * False positives and list sizes cover the whole run.
   */
  numbers(
    label: string,
    isFinished: boolean,
    timesMs: Readonly<Record<string, number | undefined>>,
  ): RunNumbers {
    const { sim } = this;
    const after = totals(sim);
    const before = this.#before;
    const { length: peers } = sim.peers;
    const connections = sim.running.reduce((sum, peer) => sum + peer.connectionCount, 0);
    return {
      label,
      seed: sim.seed,
      peers,
      isFinished,
      virtualMs: this.countedMs,
      traceHash: sim.traceHash,
      perPeer: {
        messages: (after.messages - before.messages) / peers,
        bytes: (after.bytes - before.bytes) / peers,
        dials: (after.dials - before.dials) / peers,
        cpuMs: (after.cpuMs - before.cpuMs) / peers,
        connections: connections / Math.max(1, sim.running.length),
      },
      falsePositives: this.falsePositives,
      healthyFalsePositives: this.healthyFalsePositives,
      listSizes: this.#listSizes.size,
      timesMs,
    };
  }

  #onChange(observer: SimPeer, change: RecordChange): void {
    this.#listSizes.add(observer.listSize);
    if (change.after === undefined) this.#onRemoval(observer, change.address);
    for (const listener of this.#listeners) listener(observer, change);
  }

  #onRemoval(observer: SimPeer, address: string): void {
    const subject = this.sim.peerAt(address);
    if (subject === undefined || !subject.isRunning || subject.isLeaving) return;
    if (this.anomalous.has(subject)) return;
    this.falsePositives += 1;
    if (!this.anomalous.has(observer)) this.healthyFalsePositives += 1;
  }
}

/**
 * Measures how failures are detected: for each watched member (subject), when the first and the last of the observing
 * peers removed it from their member lists.
 */
export class Removals {
  readonly #subjects: ReadonlyMap<string, SubjectRemovals>;
  readonly #observers: number;
  readonly #startMs: number;

  constructor(cluster: Cluster, subjects: readonly SimPeer[], observers: readonly SimPeer[]) {
    this.#subjects = new Map(subjects.map(({ address }) => [address, new SubjectRemovals()]));
    this.#observers = observers.length;
    this.#startMs = cluster.sim.nowMs;
    const watching = new Set(observers);
    cluster.onChange((observer, { address, before, after }) => {
      const subject = watching.has(observer) ? this.#subjects.get(address) : undefined;
      if (subject === undefined) return;
      if (after === undefined) subject.remove(observer, cluster.sim.nowMs - this.#startMs);
      else if (before === undefined) subject.bringBack(observer);
      if (subject.removedBy === this.#observers)
        subject.allMs ??= cluster.sim.nowMs - this.#startMs;
      if (this.isDone) this.doneMs ??= cluster.sim.nowMs - this.#startMs;
    });
  }

  /**
   * The time until all observing peers had removed all watched members from their lists. Undefined until that has
   * happened.
   */
  doneMs: number | undefined;

  /** Whether all watched members are currently removed from the lists of all observing peers. */
  get isDone(): boolean {
    for (const subject of this.#subjects.values()) {
      if (subject.removedBy < this.#observers) return false;
    }
    return true;
  }

  /**
   * The progress of failure detection, from 0 to 1: the fraction of all (observing peer, watched member) pairs in which
   * the peer has removed the member from its list.
   */
  get share(): number {
    let removed = 0;
    for (const subject of this.#subjects.values()) removed += subject.removedBy;
    return removed / (this.#subjects.size * this.#observers);
  }

  /** For each watched member that at least one peer has removed from its list, the time until the first removal. */
  get firstMs(): number[] {
    return Array.from(this.#subjects.values()).flatMap(({ firstMs }) => firstMs ?? []);
  }

  /**
   * The time until the last observing peer removed a watched member from its list. There is one value for each member
   * that all observing peers have removed.
   */
  get allMs(): number[] {
    return Array.from(this.#subjects.values()).flatMap(({ allMs }) => allMs ?? []);
  }

  /**
   * The worst flapping seen: the most times that any one peer re-added the same watched member to its list after
   * removing it.
   */
  get mostReturns(): number {
    return Math.max(0, ...Array.from(this.#subjects.values(), ({ mostReturns }) => mostReturns));
  }
}

class SubjectRemovals {
  firstMs: number | undefined;
  allMs: number | undefined;
  mostReturns = 0;
  readonly #observers = new Set<SimPeer>();
  readonly #returns = new Map<SimPeer, number>();

  get removedBy(): number {
    return this.#observers.size;
  }

  remove(observer: SimPeer, atMs: number): void {
    this.firstMs ??= atMs;
    this.#observers.add(observer);
  }

  bringBack(observer: SimPeer): void {
    if (!this.#observers.delete(observer)) return;
    const returns = (this.#returns.get(observer) ?? 0) + 1;
    this.#returns.set(observer, returns);
    this.mostReturns = Math.max(this.mostReturns, returns);
  }
}

interface Totals {
  messages: number;
  bytes: number;
  dials: number;
  cpuMs: number;
}

function totals(sim: Simulator): Totals {
  const sum: Totals = { messages: 0, bytes: 0, dials: 0, cpuMs: 0 };
  for (const { host } of sim.peers) {
    sum.messages += host.counters.messagesSent;
    sum.bytes += host.counters.bytesSent;
    sum.dials += host.counters.dials;
    sum.cpuMs += host.counters.cpuMs;
  }
  return sum;
}
