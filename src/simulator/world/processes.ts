// Creates the processes of a simulation, native and legacy, each on its own host, and looks them up by address.

import { DEFAULT_TIMING } from "../../base/core/timing/shared-timing.js";
import { addressOf, type Cpu, Host } from "./host.js";
import { SimOriginal } from "./original.js";
import type { Schedule } from "./schedule.js";
import { SimPeer, type SimPeerContext } from "./sim-peer.js";
import type { SimulatorOptions } from "./simulator-options.js";

/** A native or a legacy peer. */
export type SimProcess = SimPeer | SimOriginal;

/** All processes of a simulation. */
export class Processes {
  readonly peers: readonly SimPeer[];
  readonly originals: readonly SimOriginal[];
  /** All processes in the order of their host index: first the native peers, then the legacy peers. */
  readonly all: readonly SimProcess[];
  readonly #byAddress: ReadonlyMap<string, SimProcess>;

  constructor(options: SimulatorOptions, context: SimPeerContext) {
    const hosts = hostsFor(options, context.world.schedule);
    const seedsOf = (index: number): readonly string[] => {
      const seeds = options.seedsOf?.(index) ?? (index === 0 ? [] : [0]);
      return options.seedNamesOf?.(index) ?? seeds.map(addressOf);
    };
    this.peers = hosts.slice(0, options.peers).map((host, index) => {
      const own = { ...context.options, ...options.optionsOf?.(index) };
      return new SimPeer(host, `peer-${index}`, seedsOf(index), { ...context, options: own });
    });
    const { pingPeriodMs = DEFAULT_TIMING.pingPeriodMs } = context.options;
    this.originals = hosts.slice(options.peers).map((host, number) => {
      const name = `original-${number}`;
      return new SimOriginal(host, name, seedsOf(host.index), { ...context, pingPeriodMs });
    });
    this.all = [...this.peers, ...this.originals];
    this.#byAddress = new Map(this.all.map((process) => [process.address, process]));
  }

  /** The peers whose process is running. */
  get running(): SimPeer[] {
    return this.peers.filter((peer) => peer.isRunning);
  }

  at(address: string): SimProcess | undefined {
    return this.#byAddress.get(address);
  }
}

/** Creates a host for each process. Hosts for which `cpuOf` returns the same number share a CPU. */
function hostsFor(options: SimulatorOptions, schedule: Schedule): Host[] {
  const { peers, originals = 0, zoneOf, cpuOf } = options;
  const cpus = new Map<number, Cpu>();
  const sharedCpu = (number: number): Cpu => cpus.getOrInsert(number, { freeAtMs: 0 });
  return Array.from({ length: peers + originals }, (_, index) => {
    const cpu = cpuOf === undefined ? undefined : sharedCpu(cpuOf(index));
    return new Host(index, zoneOf?.(index) ?? "zone", schedule, cpu);
  });
}
