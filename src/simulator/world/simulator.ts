// A cluster that runs in virtual time on a simulated network, with the same peer, core and wire code as a real process.
// The same seed always produces the same run, step for step.

import { enableAssertions } from "../../base/core/assert.js";
import { type Limits, resolveLimits } from "../../base/core/limits.js";
import { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import { NativeCodec } from "../../membership/codec/native-dialect.js";
import { linkMessageBytes } from "../../membership/core/replication/frame-batches.js";
import type { FailureDetection } from "../../peer/options/options.js";
import { firstDifference, listEachOther } from "./agreement.js";
import { startConverged } from "./converged-start.js";
import { MEASURED_COSTS } from "./costs.js";
import { addressOf, type Host } from "./host.js";
import { Network } from "./network.js";
import { type FaultKind, Observers, type StepObserver } from "./observers.js";
import type { SimOriginal } from "./original.js";
import { Processes, type SimProcess } from "./processes.js";
import { forkRandom } from "./random.js";
import { Schedule } from "./schedule.js";
import { type ProcessStart, SimPeer, type SimPeerContext } from "./sim-peer.js";
import type { SimWorld } from "./sim-transport.js";
import { checkSimulatorOptions, type SimulatorOptions } from "./simulator-options.js";

/**
 * How many microtask ticks the simulator runs before it advances virtual time. A promise chain longer than this does
 * not settle between two simulation steps.
 */
const SETTLE_TICKS = 64;

/**
 * A cluster of real peers on a simulated network, in virtual time. Use it to inject faults and check how the peers
 * react. The same random seed always produces the same run.
 */
export class Simulator {
  /** The peers, by index: `peer-0` first. */
  readonly peers: readonly SimPeer[];
  /** The legacy peers, `original-0` first. */
  readonly originals: readonly SimOriginal[];
  /** @internal */
  readonly network: Network;
  /** The random seed. */
  readonly seed: number;
  /** The resolved `limits` option that the peers share. */
  readonly limits: Limits;
  /** The peers' failure detection mode. */
  readonly failureDetection: FailureDetection;
  readonly #schedule = new Schedule();
  readonly #observers = new Observers(this.#schedule);
  readonly #dns: Map<string, readonly string[]>;
  readonly #processes: Processes;

  /**
   * Creates the cluster. Virtual time stands still until a method such as `runFor` advances it.
   *
   * @throws `GossipError` INVALID_OPTION for an unknown or invalid option.
   */
  constructor(options: SimulatorOptions) {
    enableAssertions();
    checkSimulatorOptions(options);
    this.seed = options.seed;
    this.limits = resolveLimits(options.options?.limits);
    this.failureDetection = options.options?.failureDetection ?? "suspicion";
    this.network = new Network(options.network ?? {}, forkRandom(options.seed, "network"));
    this.#dns = new Map(Object.entries(options.dns ?? {}));
    this.#processes = new Processes(options, this.#context(options));
    this.peers = this.#processes.peers;
    this.originals = this.#processes.originals;
    const { start = "seeded" } = options;
    if (start === "seeded") for (const process of this.processes) process.start();
    if (start === "converged") startConverged(this.peers, this.failureDetection, this.limits);
  }

  /** Returns the address of the host with the given index. The address is the same in every simulation. */
  static addressOf(index: number): string {
    return addressOf(index);
  }

  /** Virtual time since the start, in milliseconds. */
  get nowMs(): number {
    return this.#schedule.nowMs;
  }

  /** The number of steps simulated so far. */
  get steps(): number {
    return this.#schedule.steps;
  }

  /**
   * A hash of the peers' network traffic and of the injected faults so far, except disk and DNS faults. The same random
   * seed gives the same hash on every machine.
   */
  get traceHash(): string {
    return this.#observers.trace.hash;
  }

  /** The peers whose process is running. */
  get running(): SimPeer[] {
    return this.#processes.running;
  }

  /** All native and legacy peers, in the order of their host index. */
  get processes(): readonly SimProcess[] {
    return this.#processes.all;
  }

  /** Returns the peer with the given index. Throws if there is no such peer. */
  peer(index: number): SimPeer {
    const peer = this.peers[index];
    if (peer === undefined) throw new Error(`there is no peer ${index}`);
    return peer;
  }

  /** The native peer at that address, if any. */
  peerAt(address: string): SimPeer | undefined {
    const process = this.processAt(address);
    return process instanceof SimPeer ? process : undefined;
  }

  /** The native or legacy peer at that address, if any. */
  processAt(address: string): SimProcess | undefined {
    return this.#processes.at(address);
  }

  // Methods that advance virtual time, and observe its steps.

  /** Advances virtual time by `durationMs`, and synchronously runs everything that becomes due. */
  runFor(durationMs: number): void {
    this.#schedule.runUntil(this.#schedule.nowMs + durationMs);
  }

  /**
   * Advances virtual time as {@link runFor} does, and lets promises settle between steps. Use it
   * for code that awaits a peer's methods or events.
   */
  async runForAsync(durationMs: number): Promise<void> {
    const endMs = this.#schedule.nowMs + durationMs;
    await settle();
    while (this.#schedule.nowMs < endMs) {
      this.#schedule.runUntil(Math.min(endMs, this.#schedule.nextAtMs() ?? endMs));
      await settle();
    }
  }

  /**
   * Advances virtual time until `isReached` returns true. Returns the elapsed time in milliseconds, or undefined if
   * `withinMs` passes first.
   */
  runUntil(isReached: () => boolean, { withinMs }: { withinMs: number }): number | undefined {
    const startMs = this.#schedule.nowMs;
    if (isReached()) return 0;
    const reached = this.#schedule.runUntil(startMs + withinMs, isReached);
    return reached ? this.#schedule.nowMs - startMs : undefined;
  }

  /** Schedules `run` to be called after `delayMs` of virtual time. */
  after(delayMs: number, run: () => void): void {
    this.#schedule.add(this.#schedule.nowMs + delayMs, run);
  }

  /** Reports every step to `observer`, until the returned function is called. */
  observe(observer: StepObserver): () => void {
    return this.#observers.add(observer);
  }

  // Methods that inject and repair faults.

  /** Kills a peer's process. Its host stays up, and refuses dials. */
  crash(peer: SimProcess): void {
    this.#observers.onFault("crash", [peer]);
    peer.crash();
  }

  /** Kills a peer's host, which then neither answers nor refuses dials. */
  killHost(peer: SimProcess): void {
    this.#observers.onFault("kill-host", [peer]);
    peer.host.isUp = false;
    peer.crash();
    peer.host.endProcess();
  }

  /**
   * Like {@link killHost}, but the peer's `dataDir` also loses some or all of the store and map data that was not yet
   * synced.
   */
  cutPower(peer: SimPeer): void {
    this.killHost(peer);
    peer.files.cutPower(forkRandom(peer.index, `power cut at ${this.nowMs}`));
  }

  /**
   * Simulates a full disk, so that the peer's store and map writes to `dataDir` fail. Pass `false` to make them succeed
   * again.
   */
  fillDisk(peer: SimPeer, isFull = true): void {
    peer.files.isFull = isFull;
  }

  /** Sets how long the peer's `dataDir` takes to sync a file. The initial value is 2 ms. */
  slowDisk(peer: SimPeer, syncMs: number): void {
    peer.files.syncMs = syncMs;
  }

  /**
   * Starts a new process at the peer's address. A running process is crashed first, and a vanished host is brought back
   * up.
   */
  restart(peer: SimProcess, beginning: string | ProcessStart = {}): void {
    this.#observers.onFault("restart", [peer]);
    if (peer.isRunning) peer.crash();
    peer.host.isUp = true;
    peer.start(typeof beginning === "string" ? { name: beginning } : beginning);
  }

  /** Makes a peer leave the cluster, and then ends its process. */
  leave(peer: SimPeer): void {
    this.#observers.onFault("leave", [peer]);
    peer.leave();
  }

  /** Resets all inbound and outbound connections of a peer. Its process keeps running. */
  resetConnections(peer: SimPeer): void {
    this.#observers.onFault("reset", [peer]);
    peer.resetConnections();
  }

  /**
   * Silently drops all packets on a peer's open connections, like a firewall that has restarted and lost its state. New
   * connections work.
   */
  forgetConnections(peer: SimPeer): void {
    this.#observers.onFault("forget", [peer]);
    peer.host.forgottenAtMs = this.nowMs;
  }

  /** Pauses the process, as SIGSTOP does. */
  pause(peer: SimProcess): void {
    this.#observers.onFault("pause", [peer]);
    peer.host.pause();
  }

  /** Resumes the process, as SIGCONT does. Overdue timers and messages run late. */
  resume(peer: SimProcess): void {
    this.#observers.onFault("resume", [peer]);
    peer.host.resume();
  }

  /** Suspends the host: it runs nothing, and neither sends nor receives. */
  sleep(peer: SimPeer): void {
    this.#observers.onFault("sleep", [peer]);
    peer.host.sleep();
  }

  /**
   * Wakes the host. `countsSleep` sets whether its monotonic clock advanced during the sleep. On Linux it does not.
   * Default false.
   */
  wake(peer: SimPeer, { countsSleep = false }: { readonly countsSleep?: boolean } = {}): void {
    this.#observers.onFault("wake", [peer]);
    peer.host.wake(countsSleep);
  }

  /** Limits the host's outbound bandwidth, in bytes per millisecond. Pass undefined to restore the default. */
  narrow(peer: SimProcess, bytesPerMs: number | undefined): void {
    this.#observers.onFault("narrow", [peer]);
    peer.host.bytesPerMs = bytesPerMs;
    // When the limit is lifted, data that is already queued still arrives at the slow rate, but new data does not have
    // to wait behind it.
    if (bytesPerMs === undefined)
      peer.host.sendFreeAtMs = Math.min(peer.host.sendFreeAtMs, this.nowMs);
  }

  /** Sets the IP addresses that a DNS name resolves to. With an empty list, the lookup fails. */
  setDns(name: string, addresses: readonly string[]): void {
    this.#dns.set(name, addresses);
  }

  /**
   * Injects the anomaly from the Lifeguard paper: timers keep running, but the peer blocks before each send and after
   * each receive.
   */
  block(peer: SimProcess): void {
    this.#observers.onFault("block", [peer]);
    peer.host.block();
  }

  /** Unblocks a peer after {@link block}, and processes the messages that were held back. */
  unblock(peer: SimProcess): void {
    this.#observers.onFault("unblock", [peer]);
    peer.host.unblock();
  }

  /** Slows a peer's CPU down by `factor`. A factor of 1 is the normal speed. */
  slow(peer: SimProcess, factor: number): void {
    this.#observers.onFault("slow", [peer]);
    peer.host.cpuFactor = factor;
  }

  /** Moves a peer's wall clock forward by `byMs`, or back if `byMs` is negative. */
  jumpClock(peer: SimProcess, byMs: number): void {
    this.#observers.onFault("jump-clock", [peer]);
    peer.host.jumpClock(byMs);
  }

  /** Makes a peer's clocks run at `rate` times the true speed. */
  driftClock(peer: SimProcess, rate: number): void {
    this.#observers.onFault("drift-clock", [peer]);
    peer.host.setClockRate(rate);
  }

  /**
   * Notifies observers that a peer sends false information from now on.
   *
   * @internal
   */
  noteHostile(peer: SimPeer): void {
    this.#observers.onFault("hostile", [peer]);
  }

  /** Cuts two groups off from each other: packets between them vanish. */
  partition(groupA: Iterable<SimProcess>, groupB: Iterable<SimProcess>): void {
    const [sideA, sideB] = [[...groupA], [...groupB]];
    this.cut(sideA, sideB);
    this.cut(sideB, sideA);
  }

  /** Drops packets from one group to the other, in that direction only. */
  cut(from: Iterable<SimProcess>, to: Iterable<SimProcess>): void {
    this.network.cut(...this.#announceFault("cut", from, to));
  }

  /** Makes a firewall refuse dials from the `from` peers to the `to` peers. Open connections keep working. */
  refuse(from: Iterable<SimProcess>, to: Iterable<SimProcess>): void {
    this.network.refuse(...this.#announceFault("refuse", from, to));
  }

  /** Drops the fraction `lossRate` (0 to 1) of the packets from the `from` peers to the `to` peers. */
  lose(from: Iterable<SimProcess>, to: Iterable<SimProcess>, lossRate: number): void {
    this.network.lose(...this.#announceFault("lose", from, to), lossRate);
  }

  /**
   * Drops packets above `maxBytes` from one group to the other, as a path with a wrong MTU does. A
   * full packet has 1,448 bytes.
   */
  dropLargePackets(from: Iterable<SimProcess>, to: Iterable<SimProcess>, maxBytes: number): void {
    this.network.limitSize(...this.#announceFault("lose", from, to), maxBytes);
  }

  /** Removes all partitions, cuts, refusals and packet losses, including those from `dropLargePackets`. */
  heal(): void {
    this.#observers.onFault("heal", this.processes);
    this.network.heal();
  }

  /**
   * Reports a network fault to the observers, and returns the hosts of both groups. It reads each group only once,
   * because a generator cannot be read again.
   */
  #announceFault(
    kind: FaultKind,
    from: Iterable<SimProcess>,
    to: Iterable<SimProcess>,
  ): [Host[], Host[]] {
    const [senders, receivers] = [[...from], [...to]];
    this.#observers.onFault(kind, [...senders, ...receivers]);
    return [hostsOf(senders), hostsOf(receivers)];
  }

  // Methods that check whether the peers agree on the member list.

  /** True when all running peers list each other and the reachable legacy peers, with equal records. */
  get agrees(): boolean {
    return this.agreeAmong(this.running);
  }

  /**
   * Returns whether the given running peers agree about each other and about the reachable legacy peers. A peer that
   * has withdrawn because another process uses its address is ignored.
   */
  agreeAmong(running: readonly SimPeer[]): boolean {
    return listEachOther(running, this.#processes);
  }

  /**
   * Advances virtual time until all running peers agree on the member list, and returns how long that took.
   *
   * @throws an Error if the peers do not agree within `withinMs`. The message gives the number of running peers, a
   * difference between two member lists, and the random seed.
   */
  expectAgreement({ withinMs }: { withinMs: number }): number {
    const tookMs = this.runUntil(() => this.agrees, { withinMs });
    if (tookMs !== undefined) return tookMs;
    const message = `no agreement within ${withinMs} ms of virtual time: ${this.describe()}`;
    const difference = firstDifference(this.#processes);
    throw new Error(difference === undefined ? message : `${message}; ${difference}`);
  }

  /**
   * Returns a one-line summary: how many peers are running, the sizes of their member lists, the seed and the trace
   * hash.
   */
  describe(): string {
    const { running } = this;
    const sizes = new Map<number, number>();
    for (const peer of running) {
      const count = peer.listSize;
      sizes.set(count, (sizes.get(count) ?? 0) + 1);
    }
    const parts = Array.from(sizes, ([size, count]) => `${count} peers list ${size}`);
    return `${running.length} run, of which ${parts.join(", ")} (seed ${this.seed}, trace ${this.traceHash})`;
  }

  /** Creates the context that all processes share: the simulated world, the codecs and the observers. */
  #context(options: SimulatorOptions): SimPeerContext {
    const { limits } = this;
    const world: SimWorld = {
      schedule: this.#schedule,
      network: this.network,
      costs: { ...MEASURED_COSTS, ...options.costs },
      hostAt: (address) => this.processAt(address)?.host,
      linkServiceOf: (host) => this.peerAt(host.address)?.links,
      handlerOf: (host) => this.processAt(host.address)?.handler,
      onStep: (kind, host, amount, other) => {
        const process = this.processes[host.index];
        const from = other === undefined ? undefined : this.processes[other.index];
        if (process !== undefined) this.#observers.onStep(process, kind, amount, from);
      },
    };
    return {
      world,
      codec: new LegacyRecordCache(limits),
      nativeCodec: new NativeCodec({ ...limits, maxMessageBytes: linkMessageBytes(limits) }),
      options: options.options ?? {},
      forkRandom: (purpose) => forkRandom(options.seed, purpose),
      lookUp: (name) => this.#dns.get(name) ?? [],
      tellEach: (tell) => this.#observers.tellEach(tell),
    };
  }
}

/**
 * Lets pending promise chains settle by running a fixed number of microtask ticks, enough for any realistic chain. It
 * never yields to the event loop, whose ordering is not determined by the seed.
 */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < SETTLE_TICKS; turn += 1) await Promise.resolve();
}

function hostsOf(peers: Iterable<SimProcess>): Host[] {
  return Array.from(peers, (peer) => peer.host);
}
