// Deploys in the simulator, which counts every byte that the members send.

import type { Store } from "gossip";
import type { SimPeer, Simulator, SimulatorOptions } from "gossip/simulator";
import { importBuilt } from "../support/builds.js";
import type { Figures } from "../support/report.js";

/** Large values, so that the members' other traffic hardly counts. */
const [KEYS, VALUE_BYTES] = [4_000, 8_000];
const STEP_MS = 13_000;
/** From a successor's readiness to the leave, or from a leave to the successor's start. */
const GAP_MS = 3_000;
/** Before and after the deploy. It outlasts probation. */
const REST_MS = 300_000;
const CALL_EVERY_MS = 50;
const EMPTY_STORES = 40;

export type Strategy = "surge" | "no-surge" | "in-place";

async function simulatorOf(root: string, options: SimulatorOptions): Promise<Simulator> {
  const library: typeof import("gossip/simulator") = await importBuilt(root, "simulator/index.js");
  return new library.Simulator(options);
}

/** Lets time pass until all promises have ended. */
async function all<Result>(sim: Simulator, promises: Promise<Result>[]): Promise<Result[]> {
  let isOver = false;
  const results = Promise.all(promises).finally(() => (isOver = true));
  while (!isOver) await sim.runForAsync(20);
  return await results;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}

/** The replicas of an application with one store. */
class Fleet {
  longestCallMs = 0;
  failedCalls = 0;
  readonly #sim: Simulator;
  readonly #serving = new Map<SimPeer, Store>();
  #isDeploying = false;

  constructor(sim: Simulator) {
    this.#sim = sim;
  }

  async start(members: readonly SimPeer[]): Promise<void> {
    const sim = this.#sim;
    const starts = members.map(async (member) => {
      sim.restart(member, { seeds: sim.running.map(({ address }) => address) });
      const store = member.peer.store("sessions");
      await store.ready();
      this.#serving.set(member, store);
    });
    await all(sim, starts);
  }

  withEachKey<Result>(call: (store: Store, key: string) => Promise<Result>): Promise<Result[]> {
    const [store] = this.#serving.values();
    const calls = Array.from({ length: KEYS }, (_, index) => call(store, `key ${index}`));
    return all(this.#sim, calls);
  }

  async deploy(strategy: Strategy): Promise<void> {
    const old = [...this.#serving.keys()];
    const next = strategy === "in-place" ? old : this.#sim.peers.slice(old.length);
    this.#isDeploying = true;
    this.#call(0);
    for (const [index, member] of old.entries())
      await this.#replace(member, next[index], strategy === "surge");
    this.#isDeploying = false;
  }

  async #replace(old: SimPeer, next: SimPeer, startsFirst: boolean): Promise<void> {
    const sim = this.#sim;
    const endMs = sim.nowMs + STEP_MS;
    await (startsFirst ? this.start([next]) : this.#leave(old));
    await sim.runForAsync(GAP_MS);
    await (startsFirst ? this.#leave(old) : this.start([next]));
    await sim.runForAsync(Math.max(0, endMs - sim.nowMs));
  }

  async #leave(member: SimPeer): Promise<void> {
    this.#serving.delete(member);
    this.#sim.leave(member);
    while (member.isRunning) await this.#sim.runForAsync(20);
  }

  #call(turn: number): void {
    const sim = this.#sim;
    const atMs = sim.nowMs;
    const store = [...this.#serving.values()][turn % this.#serving.size];
    store?.increment(`counter ${turn}`).then(
      () => (this.longestCallMs = Math.max(this.longestCallMs, sim.nowMs - atMs)),
      () => (this.failedCalls += 1),
    );
    if (this.#isDeploying) sim.after(CALL_EVERY_MS, () => this.#call(turn + 1));
  }
}

export async function deployFigures(
  root: string,
  strategy: Strategy,
  size: number,
  seed: number,
): Promise<Figures> {
  const options = strategy === "in-place" ? { dataDir: "/data" } : {};
  const sim = await simulatorOf(root, { seed, peers: 2 * size, start: "stopped", options });
  const timesSent = (): number =>
    sum(sim.peers.map(({ counters }) => counters.bytesSent)) / (KEYS * VALUE_BYTES);
  const fleet = new Fleet(sim);
  await fleet.start(sim.peers.slice(0, size));
  await fleet.withEachKey((store, key) => store.set(key, new Uint8Array(VALUE_BYTES)));
  await sim.runForAsync(REST_MS);
  const before = timesSent();
  await fleet.deploy(strategy);
  const inDeploy = timesSent() - before;
  await sim.runForAsync(REST_MS);
  const inAll = timesSent() - before;
  const shares = sim.running.map(({ peer }) => peer.storeStats()[0]?.own?.bytes ?? 0);
  const values = await fleet.withEachKey((store, key) => store.get(key));
  return {
    "times that the store is sent in the deploy": inDeploy,
    "the same with the next five minutes": inAll,
    "the fullest member then, over the mean": Math.max(...shares) / (sum(shares) / size),
    "the longest call in the deploy, ms": fleet.longestCallMs,
    "failed calls": fleet.failedCalls,
    "lost keys": values.filter((value) => value === undefined).length,
  };
}

export async function registryFigures(root: string, seed: number): Promise<Figures> {
  const sim = await simulatorOf(root, { seed, peers: 3 });
  let writes = 0;
  for (const { peer, address } of sim.peers) {
    // No public figure counts them. A member applies each of its own writes once.
    const { core } = peer.runtime.features.registry;
    const apply = core.apply.bind(core);
    core.apply = (owner, changes, now) => {
      if (owner === address) writes += changes.length;
      apply(owner, changes, now);
    };
  }
  const openings = sim.peers.flatMap(({ peer }) =>
    Array.from({ length: EMPTY_STORES }, (_, index) => peer.store(`store-${index}`).ready()),
  );
  await all(sim, openings);
  return {
    "registry writes until three members are ready": writes,
    "bytes sent until then": sum(sim.peers.map(({ counters }) => counters.bytesSent)),
  };
}
