// The cluster of a store simulation: a few processes that hold one store, and spare machines on which further members
// can start.

import type { GossipError } from "../../../src/base/core/errors.js";
import { type Random, randomIndex } from "../../../src/base/core/random.js";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import type { ProcessStart, SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import type { Store } from "../../../src/store/store.js";
import type { StoreMember } from "../../../src/store/store-member.js";
import { memoryLease } from "../../support/memory-lease.js";
import { brokenInvariant, brokenInvariantAtRest } from "../checkers/store-invariants.js";

const NAME = "sessions";
const MACHINES = 40;
const WAIT_MS = 120_000;
const OPERATOR_WAITS_MS = 5_000;
const SLOW_ARBITER_MS = 6_000;
const LOOK_MS = 250;

/** The configuration of one simulation of the store. */
export interface StoreShape {
  readonly members: number;
  readonly minMembers: number;
  readonly shards: number;
  readonly hasDisk: boolean;
  readonly oneWayMs: number;
  /** The size, in bytes, of the values that are written to the keys meant to be large. */
  readonly valueBytes: number;
  /** The store's `maxBytes` option. It is set only in simulations that keep the store nearly full. */
  readonly maxBytes: number | undefined;
  readonly hasArbiter: boolean;
}

/** One simulated process, with the store that it has opened. */
export interface StoreProcess {
  readonly peer: SimPeer;
  readonly store: Store;
  readonly member: StoreMember;
}

/** Thrown to end a run at the first violated guarantee. */
export class GuaranteeViolation extends Error {}

/** The simulated cluster in which one simulation of the store runs. */
export class StoreCluster {
  readonly sim: Simulator;
  readonly shape: StoreShape;
  readonly random: Random;
  readonly processes = new Map<SimPeer, StoreProcess>();
  /**
   * The members that opened the store with `hold: false`, and so hold no shards. They are not included in `processes`.
   */
  readonly clients = new Map<SimPeer, StoreProcess>();
  readonly story: string[] = [];
  /** What is wrong with each member's calls to the arbiter. */
  readonly arbiterFaults = new Map<SimPeer, "down" | "slow" | undefined>();
  /** How often a member has reported `STATE_LOST`. */
  lossReports = 0;
  readonly #spares: SimPeer[];
  #failure: unknown;

  constructor(seed: number, shape: StoreShape) {
    const { minMembers, hasDisk, oneWayMs } = shape;
    this.shape = shape;
    this.random = forkRandom(seed, "store run");
    // Simulations with `maxBytes` fill the store on purpose, which causes warnings. To keep those warnings silent, give
    // the peers a copy of `SILENT_LOGGER`. A peer treats the original object as "no logger configured", and would emit
    // process warnings instead.
    const logger = shape.maxBytes === undefined ? SILENT_LOGGER : { ...SILENT_LOGGER };
    const records = new Map();
    this.sim = new Simulator({
      seed,
      peers: MACHINES,
      start: "stopped",
      options: { minMembers, logger, ...(hasDisk ? { dataDir: "disk" } : {}) },
      optionsOf: (index) =>
        shape.hasArbiter ? { arbiter: memoryLease(records, () => this.#reachArbiter(index)) } : {},
      network: { latency: { oneWayMs, jitterMs: 1 } },
    });
    this.#spares = [...this.sim.peers];
    this.sim.observe({
      onEnd: (peer) => this.processes.delete(peer) || this.clients.delete(peer),
      onFault: (kind, peers) =>
        this.tell(kind === "heal" ? kind : `${kind}: ${peers.map(({ name }) => name).join(", ")}`),
    });
  }

  /** The running holders, in a random order. */
  shuffled(): [SimPeer, ...SimPeer[]] {
    const peers: SimPeer[] = [];
    for (const peer of this.processes.keys())
      peers.splice(randomIndex(peers.length + 1, this.random), 0, peer);
    return peers as [SimPeer, ...SimPeer[]];
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[randomIndex(items.length, this.random)] as Item;
  }

  /** Draws a random duration up to `mostMs`. Short durations are more likely, because most race windows are short. */
  drawMs(mostMs: number): number {
    const share = this.random();
    return mostMs * share * share * share;
  }

  /** Returns a spare simulated peer that has not been used yet. */
  takeSpare(): SimPeer {
    return this.#spares.shift() as SimPeer;
  }

  start(peer: SimPeer, seeds = this.sim.running, disk?: ProcessStart["disk"]): void {
    const others = seeds.filter((seed) => seed !== peer);
    this.sim.restart(peer, { seeds: others.map(({ address }) => address), disk });
    if (disk !== undefined) this.tell(`its disk: ${typeof disk === "string" ? disk : disk.name}`);
    this.processes.set(peer, this.#open(peer, true));
  }

  startClient(): StoreProcess {
    const peer = this.takeSpare();
    this.sim.restart(peer, { seeds: this.sim.running.map(({ address }) => address) });
    const client = this.#open(peer, false);
    this.clients.set(peer, client);
    return client;
  }

  #open(peer: SimPeer, hold: boolean): StoreProcess {
    const onError = ({ code, message }: GossipError): void => {
      if (code === "STATE_LOST") this.lossReports += 1;
      this.tell(`${peer.name} reports: ${message}`);
    };
    const { stores } = peer.peer.runtime.features;
    const { maxBytes, shards } = this.shape;
    const store = stores.open(NAME, { hold, maxBytes, onError }, shards);
    return { peer, store, member: stores.members.get(NAME) as StoreMember };
  }

  /** A slow call may arrive after its caller has given up. */
  async #reachArbiter(index: number): Promise<void> {
    const peer = this.sim.peer(index);
    const fault = this.arbiterFaults.get(peer);
    const delayMs = fault === "slow" ? this.random() * SLOW_ARBITER_MS : 2;
    await new Promise<void>((resolve) => this.sim.after(delayMs, () => peer.host.work(0, resolve)));
    if (fault === "down") throw new Error("the arbiter is down");
  }

  tell(text: string): void {
    this.story.push(`${(this.sim.nowMs / 1_000).toFixed(3).padStart(10)} s  ${text}`);
  }

  /** Watches a background promise. If it rejects, {@link run} throws its error. */
  watch(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      this.#failure ??= error;
    });
  }

  async run(durationMs: number): Promise<void> {
    await this.sim.runForAsync(durationMs);
    if (this.#failure !== undefined) throw this.#failure;
    for (const { peer, member } of this.processes.values()) {
      // Do not check the invariants of a member that is replaying its journal. Its shard copies already count towards
      // its memory usage, but are not in `copies.all` yet.
      if (member.core.copies.all.size === 0) continue;
      const fault = brokenInvariant(member.core);
      if (fault !== undefined) throw new GuaranteeViolation(`at ${peer.name}, ${fault}`);
    }
  }

  /** Runs while `obstacle` returns a reason to wait. Throws with that reason if it persists for `WAIT_MS`. */
  async runWhile(obstacle: () => string | false | undefined, lookMs = LOOK_MS): Promise<void> {
    const endMs = this.sim.nowMs + WAIT_MS;
    for (let found = obstacle(); found; found = obstacle()) {
      if (this.sim.nowMs > endMs) throw new GuaranteeViolation(`after ${WAIT_MS} ms, ${found}`);
      await this.run(lookMs);
    }
  }

  /** Runs the simulation until the promise resolves, and returns its result. */
  async finish<Result>(work: Promise<Result>): Promise<Result> {
    let isOver = false;
    this.watch(work.then(() => (isOver = true)));
    await this.runWhile(() => !isOver && "a call has not ended", 50);
    return await work;
  }

  /** Does what the errors ask of an operator if shards stay closed although all running members have met. */
  async acceptIfClosed(): Promise<void> {
    const processes = [...this.processes.values()];
    const isClosed = ({ member: { directory } }: StoreProcess): boolean =>
      directory.oldShards.length > 0 ||
      Array.from({ length: this.shape.shards }).some(
        (_, shard) => directory.stateOf(shard) === "closed",
      );
    const endMs = this.sim.nowMs + OPERATOR_WAITS_MS;
    await this.runWhile(
      () => processes.some(isClosed) && this.sim.nowMs < endMs && "shards are closed",
    );
    if (!processes.some(isClosed)) return;
    this.tell("the operator accepts old copies");
    await this.finish(this.pick(processes).store.acceptOldCopies());
  }

  /**
   * Returns why another crash could lose keys, judging only by what an operator could see. Returns undefined if the
   * store is fully replicated.
   */
  whyUnderReplicated(): string | undefined {
    const members = [...this.processes.keys(), ...this.clients.keys()];
    if (!this.sim.agreeAmong(members)) return "the members do not agree";
    for (const { peer, member } of this.processes.values()) {
      const { directory } = member;
      if (directory.holders.size !== this.processes.size) return `${peer.name} misses a holder`;
      if (!directory.hasAllCopies(this.shape.shards)) return `${peer.name} misses a copy`;
    }
    return undefined;
  }

  /** Returns the reason why the store has not settled, or undefined if it has. */
  whyUnsettled(): string | undefined {
    const cores = Array.from(this.processes.values(), ({ member }) => member.core);
    const isMoving = this.processes
      .values()
      .some(({ member }) => !member.directory.isAtRest(this.shape.shards));
    if (isMoving) return this.whyUnderReplicated() ?? "a move goes on";
    return this.whyUnderReplicated() ?? brokenInvariantAtRest(cores);
  }
}
