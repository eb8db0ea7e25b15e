// Runs the scenario of cluster.ts (join, update, pause, resume, crash) in the simulator, in virtual time.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { Simulator } from "../../src/simulator/world/simulator.js";
import {
  CRASHED,
  gather,
  type Lists,
  listAll,
  listEverywhere,
  listName,
  listNowhere,
  type OfStages,
  PAUSED,
  PEER_OPTIONS,
  PEERS,
  PEERS_PER_PROCESS,
  type Stage,
  type StageResult,
  type Times,
  UPDATED,
} from "./cluster.js";

const PATIENCE_MS = 30_000;
/** The latency of a loopback connection. */
const LOOPBACK = { oneWayMs: 0.03, jitterMs: 0.02 } as const;

/**
 * The durations measured in one simulated run of the scenario, and the simulated CPU time in milliseconds that each
 * process used in each stage.
 */
export interface SimulatedRun {
  readonly times: Times;
  readonly cpu: OfStages<number>;
}

/**
 * Runs the scenario once in the simulator. `slowness` holds a factor for each stage and process, by which the simulated
 * CPU time is multiplied. The factor models time spent waiting for a CPU, or a CPU that is faster or slower than the
 * simulator's cost table assumes.
 */
export function runSimulated(seed: number, slowness?: OfStages<number>): SimulatedRun {
  return new SimulatedCluster(seed, slowness).run();
}

class SimulatedCluster {
  readonly #sim: Simulator;
  readonly #slowness: OfStages<number> | undefined;
  /** A cache of each peer's member list. An entry is cleared when that list changes. */
  readonly #lists: (ReadonlyMap<string, string> | undefined)[] = [];
  #hasChanged = true;

  constructor(seed: number, slowness: OfStages<number> | undefined) {
    this.#sim = new Simulator({
      seed,
      peers: PEERS,
      start: "stopped",
      options: PEER_OPTIONS,
      network: { latency: LOOPBACK },
      // The peers of one process share a CPU. Contention between processes is modelled by `slowness`.
      cpuOf: processOf,
    });
    this.#slowness = slowness;
    this.#sim.observe({
      onRecordChange: ({ index }) => {
        this.#lists[index] = undefined;
        this.#hasChanged = true;
      },
    });
  }

  run(): SimulatedRun {
    return gather({
      join: this.#measure("join", () => [this.#join()]),
      update: this.#measure("update", () => UPDATED.map((index) => this.#update(index))),
      pause: this.#measure("pause", () => this.#pause()),
      resume: this.#measure("resume", () => this.#resume()),
      crash: this.#measure("crash", () => this.#crash()),
    });
  }

  #measure(stage: Stage, run: () => number[]): StageResult<number> {
    for (const peer of this.#sim.peers) {
      this.#sim.slow(peer, this.#slowness?.[stage][processOf(peer.index)] ?? 1);
    }
    const before = this.#cpuMs();
    const times = run();
    const cpu = this.#cpuMs().map((cpuMs, index) => cpuMs - (before[index] ?? 0));
    return { times, cpu };
  }

  /** Returns the simulated CPU time that each process has used so far. */
  #cpuMs(): number[] {
    const charged = new Array<number>(PEERS / PEERS_PER_PROCESS).fill(0);
    for (const { index, host } of this.#sim.peers) {
      charged[processOf(index)] = (charged[processOf(index)] ?? 0) + host.counters.cpuMs;
    }
    return charged;
  }

  #join(): number {
    const [seed, ...others] = this.#sim.peers;
    seed?.start();
    this.#sim.runFor(PEER_OPTIONS.pingPeriodMs);
    for (const peer of others) peer.start();
    return this.#until("all join", listAll);
  }

  #update(index: number): number {
    const { peer, address } = this.#sim.peer(index);
    const name = `peer-${index}-updated`;
    peer.updateInfo({ name });
    this.#lists[index] = undefined;
    return this.#until("an update", (lists) => listName(lists, address, name));
  }

  /** Pauses one process, and runs until the peers of all other processes have removed that process's peers. */
  #pause(): number[] {
    for (const index of PAUSED) this.#sim.pause(this.#sim.peer(index));
    return this.#untilEach("a pause", PAUSED, (lists, address) =>
      listNowhere(lists, address, PAUSED),
    );
  }

  #resume(): number[] {
    for (const index of PAUSED) this.#sim.resume(this.#sim.peer(index));
    const times = this.#untilEach("a return", PAUSED, listEverywhere);
    this.#until("agreement after a pause", listAll);
    return times;
  }

  #crash(): number[] {
    for (const index of CRASHED) this.#sim.crash(this.#sim.peer(index));
    return this.#untilEach("a crash", CRASHED, (lists, address) =>
      listNowhere(lists, address, CRASHED),
    );
  }

  /** Returns, for each peer in `indexes`, the time from now until `isReached` holds for its address. */
  #untilEach(
    what: string,
    indexes: readonly number[],
    isReached: (lists: Lists, address: string) => boolean,
  ): number[] {
    const startMs = this.#sim.nowMs;
    const times = new Map<number, number>();
    this.#until(what, (lists) => {
      for (const index of indexes) {
        if (times.has(index) || !isReached(lists, this.#sim.peer(index).address)) continue;
        times.set(index, this.#sim.nowMs - startMs);
      }
      return times.size === indexes.length;
    });
    return [...times.values()];
  }

  #until(what: string, isReached: (lists: Lists) => boolean): number {
    this.#hasChanged = true;
    const hasBeenReached = (): boolean => {
      if (!this.#hasChanged) return false;
      this.#hasChanged = false;
      return isReached(this.#sim.peers.map((peer) => this.#listOf(peer)));
    };
    const tookMs = this.#sim.runUntil(hasBeenReached, { withinMs: PATIENCE_MS });
    if (tookMs === undefined) throw new Error(`${what}: ${this.#sim.describe()}`);
    return tookMs;
  }

  #listOf({ index, peer }: SimPeer): ReadonlyMap<string, string> {
    const list =
      this.#lists[index] ??
      new Map(Array.from(peer.members().values(), ({ address, info }) => [address, info.name]));
    this.#lists[index] = list;
    return list;
  }
}

function processOf(index: number): number {
  return Math.floor(index / PEERS_PER_PROCESS);
}
