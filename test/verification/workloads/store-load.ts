// Generates the calls (the load) of a store simulation. There are three kinds of key:
//
// - A few shared keys, which all members call concurrently.
// - Groups of keys. Only one member at a time pipelines calls to a group.
// - Keys with a short TTL.

import { GossipError } from "../../../src/base/core/errors.js";
import { randomIndex } from "../../../src/base/core/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Ending } from "../checkers/key-history.js";
import { clear } from "../checkers/key-model.js";
import {
  ALL_CALLS,
  CheckedKey,
  get,
  type MadeCall,
  type MakeCall,
  NUMBER_CALLS,
  read,
  set,
  TEXT_CALLS,
} from "./store-calls.js";
import { GuaranteeViolation, type StoreCluster, type StoreProcess } from "./store-cluster.js";

/** The number of key groups. Each group has one key with a small value and one key with a large value. */
export const GROUPS = 20;
/**
 * The number of key groups that get most of the calls. The remaining groups are seldom called, so that their records
 * grow old.
 */
const HOT_GROUPS = 8;
const MOST_PIPELINED = 5;
const SHARED_KEYS = 3;
/**
 * These two limits keep the linearizability search small. If a key has more than `MOST_FAILED` failed calls, it gets no
 * further random writes until the store is idle again. `MOST_SHARED_CALLS_OF_MEMBER` bounds one member's pending calls
 * to the keys that all members share.
 */
const MOST_FAILED = 4;
const MOST_SHARED_CALLS_OF_MEMBER = 4;
const BURST_BATCHES = 4;
/**
 * The mean delay between two batches of store calls. It starts at `leastMs` with each burst, and grows by the factor
 * `growth` up to `mostMs`. The store's timestamps can only order writes that are at least `leastMs` apart.
 */
const GAP = { leastMs: 2, mostMs: 700, growth: 1.5 };
const SHORT_LIFE_MS = 1_000;

interface Group {
  readonly prefix: string;
  readonly keys: readonly CheckedKey[];
  freeAtMs: number;
}

type Batch = (readonly [CheckedKey, MadeCall])[];

/** The exceptions to the store's guarantees that the manual allows during the currently injected fault. */
interface Excuses {
  /** The members whose calls may time out. */
  readonly timingOut?: readonly SimPeer[];
}

/** Makes store calls from all members, and records them for the linearizability check. */
export class StoreLoad {
  excuses: Excuses = {};
  readonly #cluster: StoreCluster;
  readonly #groups: Group[];
  readonly #sharedKeys: CheckedKey[];
  readonly #keys: CheckedKey[];
  /** The pending calls to shared keys, each mapped to its caller. */
  readonly #sharedCalls = new Map<MadeCall, StoreProcess>();
  #gapMs = GAP.leastMs;
  /**
   * Identifies the current burst of calls. `burst` and `drain` increment it, which cancels any batches that an earlier
   * burst has scheduled.
   */
  #burstId = 0;

  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
    const now = (): number => cluster.sim.nowMs;
    this.#groups = Array.from({ length: GROUPS }, (_, index) => ({
      prefix: `${index}/`,
      keys: [
        new CheckedKey(`${index}/small`, 0, now),
        new CheckedKey(`${index}/large`, cluster.shape.valueBytes, now),
      ],
      freeAtMs: 0,
    }));
    this.#sharedKeys = Array.from(
      { length: SHARED_KEYS },
      (_, index) => new CheckedKey(`shared/${index}`, 0, now),
    );
    this.#keys = [...this.#sharedKeys, ...this.#groups.flatMap(({ keys }) => keys)];
  }

  /**
   * Starts a burst of store calls, which continue at growing intervals. Resolves at a random moment while calls are in
   * flight.
   */
  async burst(): Promise<void> {
    const cluster = this.#cluster;
    this.#burstId += 1;
    this.#gapMs = GAP.leastMs;
    for (let count = 0; count < BURST_BATCHES; count += 1) this.#callSome();
    this.#scheduleNextBatch(this.#burstId);
    await cluster.run(cluster.random() * 6 * (cluster.shape.oneWayMs + 1));
  }

  /** Stops making store calls, and waits for the pending calls to complete. */
  async drain(lookMs?: number): Promise<void> {
    this.#burstId += 1;
    const isBusy = ({ freeAtMs }: Group): boolean => freeAtMs > this.#cluster.sim.nowMs;
    const hasCalls = (): boolean => this.#sharedCalls.size > 0 || this.#groups.some(isBusy);
    await this.#cluster.runWhile(() => hasCalls() && "a call has not ended", lookMs);
  }

  fill(): Promise<void> {
    return this.#callAll(set);
  }

  /** Waits until the store is idle, and then reads every key. These reads must succeed and must not be stale. */
  async check(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.runWhile(() => cluster.whyUnderReplicated());
    await this.drain();
    await cluster.runWhile(() => cluster.whyUnsettled());
    this.excuses = {};
    for (const { history } of this.#keys) history.onRest();
    await this.#callAll(read);
  }

  /** Throws unless the calls to each key are linearizable. */
  judge(): void {
    for (const { name, history } of this.#keys) {
      const violation = history.violation();
      if (violation !== undefined) throw new GuaranteeViolation(`${name} ${violation}`);
    }
  }

  /**
   * Makes each active member send one call, chosen at random from `calls`, to each of `keys`, within the limit of
   * `MOST_SHARED_CALLS_OF_MEMBER`.
   */
  contend(calls = ALL_CALLS, keys = this.#sharedKeys): void {
    for (const caller of this.#callers())
      for (const key of keys) this.#callShared(caller, key, this.#cluster.pick(calls));
  }

  /** Makes `reader` read the most frequently used keys often enough that they enter its near cache. */
  async cacheAt(reader: StoreProcess): Promise<void> {
    await this.drain();
    this.callHotKeys([
      [reader, get],
      [reader, get],
      [reader, get],
    ]);
    await this.drain(10);
  }

  /**
   * Makes `writer` write each of the most frequently used keys, and makes `reader` read each key as soon as its write
   * is acknowledged.
   */
  writeAndRead(writer: StoreProcess, reader: StoreProcess): void {
    this.callHotKeys([
      [writer, set],
      [reader, get],
    ]);
  }

  /**
   * Runs the same sequence of calls on each frequently used key that holds small values. Each entry of `steps` names
   * the calling process and the call to make. On each key, a call starts only after the previous call has completed.
   */
  callHotKeys(steps: readonly (readonly [StoreProcess, MakeCall])[]): void {
    const callSequentially = async (group: Group): Promise<void> => {
      const key = group.keys[0] as CheckedKey;
      for (const [caller, make] of steps)
        await this.#recordBatch(caller, group, [
          [key, make(caller.store, key, this.#randomValue())],
        ]);
    };
    for (const group of this.#groups.slice(0, HOT_GROUPS))
      this.#cluster.watch(callSequentially(group));
  }

  onPowerCut(syncedAtMs: number): void {
    for (const { history } of this.#keys) history.onPowerCut(syncedAtMs);
  }

  #callShared(caller: StoreProcess, key: CheckedKey, wanted: MakeCall): void {
    const ownCalls = [...this.#sharedCalls.values()].filter((each) => each === caller);
    if (ownCalls.length >= MOST_SHARED_CALLS_OF_MEMBER) return;
    const make = key.history.failedCount > MOST_FAILED ? read : wanted;
    const call = make(caller.store, key, this.#randomValue());
    this.#sharedCalls.set(call, caller);
    this.#cluster.watch(this.#record(caller, key, call).then(() => this.#sharedCalls.delete(call)));
  }

  async #callAll(make: MakeCall): Promise<void> {
    const caller = this.#cluster.pick(this.#callers());
    for (const key of this.#sharedKeys) this.#callShared(caller, key, make);
    for (const group of this.#groups) {
      const batch: Batch = group.keys.map((key) => [
        key,
        make(caller.store, key, this.#randomValue()),
      ]);
      this.#cluster.watch(this.#recordBatch(caller, group, batch));
    }
    await this.drain();
  }

  #scheduleNextBatch(series: number): void {
    this.#gapMs = Math.min(GAP.mostMs, this.#gapMs * GAP.growth);
    this.#cluster.sim.after(2 * this.#gapMs * this.#cluster.random(), () => {
      if (series !== this.#burstId) return;
      this.#callSome();
      this.#scheduleNextBatch(series);
    });
  }

  #callers(): StoreProcess[] {
    const { processes, clients } = this.#cluster;
    return [...processes.values(), ...clients.values()].filter(
      ({ peer }) => !peer.host.isPaused && !peer.isLeaving,
    );
  }

  #callSome(): void {
    const cluster = this.#cluster;
    const { random, sim } = cluster;
    if (random() < 0.4) return this.contend(ALL_CALLS, [cluster.pick(this.#sharedKeys)]);
    const free = this.#groups.filter(({ freeAtMs }) => freeAtMs <= sim.nowMs);
    const callers = this.#callers();
    if (free.length === 0 || callers.length === 0) return;
    const caller = cluster.pick(callers);
    const group = cluster.pick(random() < 0.9 ? free.slice(0, HOT_GROUPS) : free);
    cluster.watch(this.#recordBatch(caller, group, this.#makeBatch(caller, group)));
    const ttlMs = 1 + randomIndex(SHORT_LIFE_MS, random);
    // Short-lived keys are never checked. They only use up capacity and leave tombstones.
    caller.store.increment(`short/${this.#randomValue()}`, 1, { ttlMs }).catch(() => {});
  }

  #makeBatch({ store }: StoreProcess, { prefix, keys }: Group): Batch {
    const cluster = this.#cluster;
    if (keys.some(({ history }) => history.failedCount > MOST_FAILED))
      return keys.map((key) => [key, read(store, key, 0)]);
    if (cluster.random() < 0.05) {
      const answer = store.clear({ prefix });
      return keys.map((key) => [key, { ...clear, answer }]);
    }
    return Array.from({ length: 1 + randomIndex(MOST_PIPELINED, cluster.random) }, () => {
      const key = keys[cluster.random() < 0.9 ? 0 : 1] as CheckedKey;
      const calls = key.valueBytes > 0 ? TEXT_CALLS : NUMBER_CALLS;
      const make = cluster.pick(calls);
      return [key, make(store, key, this.#randomValue())];
    });
  }

  async #recordBatch(caller: StoreProcess, group: Group, batch: Batch): Promise<void> {
    group.freeAtMs = Number.POSITIVE_INFINITY;
    await Promise.all(batch.map(([key, call]) => this.#record(caller, key, call)));
    group.freeAtMs = this.#cluster.sim.nowMs + GAP.leastMs;
  }

  async #record({ peer }: StoreProcess, key: CheckedKey, call: MadeCall): Promise<void> {
    const end = key.history.begin(peer.name, call);
    try {
      end({ result: await call.answer });
    } catch (error) {
      end(this.#endingOf(error, peer, `${key.name}: ${call.text}`));
    }
  }

  /**
   * Classifies a store call's error as `refused` (the call had no effect) or `failed` (it may still take effect).
   * Throws if the documented guarantees do not allow this error during the current incident.
   */
  #endingOf(error: unknown, caller: SimPeer, callText: string): Ending {
    if (!(error instanceof GossipError)) throw error;
    const isRefused = error.code === "STORE_FULL" && this.#cluster.shape.maxBytes !== undefined;
    if (isRefused) return "refused";
    const isTimeout = error.code === "NOT_OWNER" || error.code === "REQUEST_FAILED";
    const mayTimeOut = this.excuses.timingOut?.includes(caller) || this.#hasLostTie(caller);
    if (!(error.code === "STOPPED" || (isTimeout && mayTimeOut)))
      throw new GuaranteeViolation(`${callText} from ${caller.name} failed: ${error.message}`);
    return "failed";
  }

  /** Whether the caller has stopped because the younger of only two holders does not answer. */
  #hasLostTie(caller: SimPeer): boolean {
    const { processes, clients } = this.#cluster;
    const member = (processes.get(caller) ?? clients.get(caller))?.member;
    if (member?.side.verdict !== "outnumbered") return false;
    return member.directory.holders.size <= 1 && member.side.silent.length === 1;
  }

  #randomValue(): number {
    return 1 + randomIndex(1_000_000_000, this.#cluster.random);
  }
}
