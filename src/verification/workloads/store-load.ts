// The load of a store run. One member at a time pipelines calls to a group of keys, so their order is known, and each
// result can be checked. Short-lived keys come and go beside them.

import { GossipError } from "../../base/core/errors.js";
import { randomIndex } from "../../base/core/random.js";
import type { SimPeer } from "../../simulator/world/sim-peer.js";
import {
  BLIND_CALLS,
  CheckedKey,
  get,
  type MadeCall,
  type MakeCall,
  NUMBER_CALLS,
  read,
  set,
  TEXT_CALLS,
} from "./store-calls.js";
import { BrokenPromise, type StoreCluster, type StoreProcess } from "./store-cluster.js";

/** Each has a small and a large key. */
export const GROUPS = 20;
/** The other groups are seldom called, so that their records grow old. */
const HOT_GROUPS = 8;
const MOST_PIPELINED = 5;
/** A key with more failed writes is only read, until the store has been at rest. */
const MOST_PENDING = 2;
const BURST_BATCHES = 4;
/** The gap between two batches grows from each burst on. Stamps tell apart only writes that are the least gap apart. */
const GAP = { leastMs: 2, mostMs: 700, growth: 1.5 };
const SHORT_LIFE_MS = 1_000;

interface Group {
  readonly prefix: string;
  readonly keys: readonly CheckedKey[];
  freeAtMs: number;
}

type Batch = (readonly [CheckedKey, MadeCall])[];
type Outcome = { readonly atMs: number } & ({ result: unknown } | { error: unknown });

/** What the manual excuses in the present incident. */
interface Excuses {
  /** Results may be stale, but the later write must win. */
  readonly isSplit?: boolean;
  /** The members whose calls may time out. */
  readonly timingOut?: readonly SimPeer[];
  /** A member that makes no calls, because their results could be stale. */
  readonly idle?: SimPeer;
}

/** The calls of all members. */
export class StoreLoad {
  excuses: Excuses = {};
  readonly #cluster: StoreCluster;
  readonly #groups: Group[];
  #gapMs = GAP.leastMs;
  /** Each burst or stop ends the series of batches before it. */
  #series = 0;

  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
    this.#groups = Array.from({ length: GROUPS }, (_, index) => ({
      prefix: `${index}/`,
      keys: [
        new CheckedKey(`${index}/small`, 0),
        new CheckedKey(`${index}/large`, cluster.shape.valueBytes),
      ],
      freeAtMs: 0,
    }));
  }

  /** Starts the load, and returns at a random moment while calls are under way. */
  async burst(): Promise<void> {
    const cluster = this.#cluster;
    this.#series += 1;
    this.#gapMs = GAP.leastMs;
    for (let count = 0; count < BURST_BATCHES; count += 1) this.#callSome();
    this.#continue(this.#series);
    await cluster.run(cluster.random() * 6 * (cluster.shape.oneWayMs + 1));
  }

  /** Stops the load, and waits for its calls. */
  async drain(lookMs?: number): Promise<void> {
    this.#series += 1;
    const isBusy = ({ freeAtMs }: Group): boolean => freeAtMs > this.#cluster.sim.nowMs;
    await this.#cluster.runWhile(() => this.#groups.some(isBusy) && "a call has not ended", lookMs);
  }

  fill(): Promise<void> {
    return this.#callAll(set);
  }

  /** Waits until the store is at rest, and reads every key with no excuse. */
  async check(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.runWhile(() => cluster.weakness());
    await this.drain();
    await cluster.runWhile(() => cluster.unrest());
    this.excuses = {};
    for (const { keys } of this.#groups) for (const { model } of keys) model.onRest();
    await this.#callAll(read);
  }

  /** Has a member read the hot keys often enough to cache them. */
  async cacheAt(reader: StoreProcess): Promise<void> {
    await this.drain();
    this.#inEachHotGroup([
      [reader, get],
      [reader, get],
      [reader, get],
    ]);
    await this.drain(10);
  }

  /** Writes the hot keys, and has the reader read each as soon as its write is acknowledged. */
  writeAndRead(writer: StoreProcess, reader: StoreProcess): void {
    this.#inEachHotGroup([
      [writer, set],
      [reader, get],
    ]);
  }

  excuseSince(sinceMs: number): void {
    for (const { keys } of this.#groups) for (const { model } of keys) model.excuseSince(sinceMs);
  }

  #inEachHotGroup(steps: readonly (readonly [StoreProcess, MakeCall])[]): void {
    const callInTurn = async (group: Group): Promise<void> => {
      const key = group.keys[0] as CheckedKey;
      for (const [caller, make] of steps)
        await this.#follow(caller, group, [[key, make(caller.store, key, this.#fresh())]]);
    };
    for (const group of this.#groups.slice(0, HOT_GROUPS)) this.#cluster.watch(callInTurn(group));
  }

  async #callAll(make: MakeCall): Promise<void> {
    const caller = this.#cluster.pick(this.#callers());
    for (const group of this.#groups) {
      const batch: Batch = group.keys.map((key) => [key, make(caller.store, key, this.#fresh())]);
      this.#cluster.watch(this.#follow(caller, group, batch));
    }
    await this.drain();
  }

  #continue(series: number): void {
    this.#gapMs = Math.min(GAP.mostMs, this.#gapMs * GAP.growth);
    this.#cluster.sim.after(2 * this.#gapMs * this.#cluster.random(), () => {
      if (series !== this.#series) return;
      this.#callSome();
      this.#continue(series);
    });
  }

  #callers(): StoreProcess[] {
    return [...this.#cluster.processes.values()].filter(
      ({ peer }) => !peer.host.isPaused && !peer.isLeaving && peer !== this.excuses.idle,
    );
  }

  #callSome(): void {
    const cluster = this.#cluster;
    const { random, sim } = cluster;
    const free = this.#groups.filter(({ freeAtMs }) => freeAtMs <= sim.nowMs);
    const callers = this.#callers();
    if (free.length === 0 || callers.length === 0) return;
    const caller = cluster.pick(callers);
    const group = cluster.pick(random() < 0.9 ? free.slice(0, HOT_GROUPS) : free);
    cluster.watch(this.#follow(caller, group, this.#makeBatch(caller, group)));
    const ttlMs = 1 + randomIndex(SHORT_LIFE_MS, random);
    // These only take room and leave tombstones.
    caller.store.increment(`short/${this.#fresh()}`, 1, { ttlMs }).catch(() => {});
  }

  #makeBatch({ store }: StoreProcess, { prefix, keys }: Group): Batch {
    const cluster = this.#cluster;
    if (keys.some(({ model }) => model.pendingCount > MOST_PENDING))
      return keys.map((key) => [key, read(store, key, 0)]);
    if (cluster.random() < 0.05) {
      const answer = store.clear({ prefix });
      return keys.map((key) => [key, { text: "clear", answer, next: () => undefined }]);
    }
    return Array.from({ length: 1 + randomIndex(MOST_PIPELINED, cluster.random) }, () => {
      const key = keys[cluster.random() < 0.9 ? 0 : 1] as CheckedKey;
      const calls = key.valueBytes > 0 ? TEXT_CALLS : NUMBER_CALLS;
      const make = cluster.pick(this.excuses.isSplit ? BLIND_CALLS : calls);
      return [key, make(store, key, this.#fresh())];
    });
  }

  async #follow(caller: StoreProcess, group: Group, batch: Batch): Promise<void> {
    const { sim } = this.#cluster;
    const origin = `from ${caller.peer.name} at ${sim.nowMs.toFixed()} ms`;
    group.freeAtMs = Number.POSITIVE_INFINITY;
    const outcomes = batch.map(([, { answer }]) =>
      answer.then(
        (result) => ({ result, atMs: sim.nowMs }),
        (error: unknown) => ({ error, atMs: sim.nowMs }),
      ),
    );
    for (const [index, [key, call]] of batch.entries())
      this.#judge(
        caller.peer,
        key,
        { ...call, text: `${call.text} ${origin}` },
        (await outcomes[index]) as Outcome,
      );
    group.freeAtMs = sim.nowMs + GAP.leastMs;
  }

  #judge(caller: SimPeer, { name, model }: CheckedKey, call: MadeCall, outcome: Outcome): void {
    if ("result" in outcome) {
      const result = this.excuses.isSplit ? undefined : call.result;
      const fault = model.onAnswer({ ...call, result }, outcome.result, outcome.atMs);
      if (fault !== undefined) throw new BrokenPromise(`${name} ${fault}`);
      return;
    }
    const { error } = outcome;
    if (!(error instanceof GossipError)) throw error;
    const isRefused = error.code === "STORE_FULL" && this.#cluster.shape.maxBytes !== undefined;
    // In a split, the other side may have taken the write before this one refused it.
    if (isRefused && !this.excuses.isSplit) return;
    const isTimeout = error.code === "NOT_OWNER" || error.code === "REQUEST_FAILED";
    const mayTimeOut = this.excuses.timingOut?.includes(caller);
    if (!(isRefused || error.code === "STOPPED" || (isTimeout && mayTimeOut)))
      throw new BrokenPromise(`${name}: ${call.text} failed: ${error.message}`);
    model.onFailure(call, outcome.atMs);
  }

  #fresh(): number {
    return 1 + randomIndex(1_000_000_000, this.#cluster.random);
  }
}
