// Runs one random simulation. A small cluster with a random configuration is subjected to a plan of faults, while all
// checkers observe it. After the faults have ended, the cluster must converge, and must then handle a few final actions
// such as a crash or an update.

import { SILENT_LOGGER } from "../../src/base/logger.js";
import { outagesOf } from "../../src/peer/member-warnings.js";
import type { FailureDetection } from "../../src/peer/options/options.js";
import { OUTCOME_KEPT_MS } from "../../src/routing/core/routing-timing.js";
import { CheckerSet } from "../../src/simulator/checkers/checker-set.js";
import type { Violation } from "../../src/simulator/checkers/violation.js";
import { startConverged } from "../../src/simulator/world/converged-start.js";
import { type Costs, MEASURED_COSTS } from "../../src/simulator/world/costs.js";
import { addressOf } from "../../src/simulator/world/host.js";
import type { StepObserver } from "../../src/simulator/world/observers.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { Simulator } from "../../src/simulator/world/simulator.js";
import { combinedHash } from "../../src/simulator/world/trace.js";
import { crowdedSlowness, machineOf } from "./faults/crowded-machines.js";
import { playEpilogue } from "./faults/epilogue.js";
import {
  applyFaultPlan,
  drawFaultPlan,
  type PlannedKind,
  type Stage,
} from "./faults/fault-plan.js";
import { drawShape, type RunShape } from "./run-shape.js";
import { Applications, type ApplicationsContext } from "./workloads/applications.js";
import { playOperatorRun } from "./workloads/operator-run.js";
import { ShardApplications } from "./workloads/shard-applications.js";
import { StoreApplications } from "./workloads/store-applications.js";
import { playStoreRun, type StoreRunResult } from "./workloads/store-run.js";

/**
 * The largest cluster in which a random simulation also uses shards. Larger clusters leave shards out, because shards
 * would triple the simulation's cost.
 */
const MOST_PEERS_WITH_SHARDS = 12;
/**
 * `playStoreRun`, a separate simulation of a store under faults, runs for only one in this many seeds, because it takes
 * about a second.
 */
const SEEDS_PER_STORE_RUN = 4;
const OPERATOR_RUNS = { period: 8, firstSeed: 6 };

/** The options that identify one random simulation. Any setting that is not given is drawn from the seed. */
export interface RandomRunOptions {
  readonly seed: number;
  readonly peers?: number | undefined;
  /**
   * Overrides the peers' failure detection protocol. The replay command cannot express this, and always uses the
   * protocol drawn from the seed.
   */
  readonly failureDetection?: FailureDetection | undefined;
  /** The numbers of the planned faults to inject. By default all are injected. */
  readonly faults?: readonly number[] | undefined;
  /** No fault starts after this time, in milliseconds. Default: the end of the run's fault phase. */
  readonly faultsForMs?: number | undefined;
  /** Whether the run's applications use shards, a singleton and a store. Default: only in small runs. */
  readonly hasShards?: boolean | undefined;
  /**
   * Whether to also run a separate simulation of a store under faults, after the main simulation has passed. Only some
   * seeds have such a simulation. Default: no.
   */
  readonly hasStoreRun?: boolean | undefined;
  /** The simulated CPU time and bytes of each operation. Default: `MEASURED_COSTS`. */
  readonly costs?: Costs | undefined;
  /** An observer in addition to the checkers. */
  readonly observer?: StepObserver | undefined;
}

/** The exception that ended a run. */
interface ThrownInRun {
  readonly atMs: number;
  readonly error: unknown;
}

/** The result of a run. */
export interface RandomRunResult {
  readonly seed: number;
  readonly peers: number;
  readonly failureDetection: FailureDetection;
  /** How many faults the plan has; their numbers begin at 0. */
  readonly planned: number;
  /**
   * The numbers of the planned faults that were scheduled in this simulation. The options `faults` and `faultsForMs`
   * may have excluded other faults of the plan.
   */
  readonly faults: readonly number[];
  /** The `faultsForMs` option, if it was given. */
  readonly faultsForMs: number | undefined;
  readonly fired: readonly PlannedKind[];
  readonly violations: readonly Violation[];
  /** The exception that ended the simulation, or undefined if the simulation completed. */
  readonly thrown: ThrownInRun | undefined;
  /**
   * The event log of the separate store simulation that followed this one. It is set only if that simulation failed.
   */
  readonly storeStory?: readonly string[];
  /**
   * How often a running member was removed from a member list while most peers could not reach it but some still could.
   * Such a removal is neither clearly right nor clearly wrong.
   */
  readonly doubtfulRemovals: number;
  readonly traceHash: string;
  readonly steps: number;
}

/**
 * How long the peers may take to agree once the faults have ended. The limit is `AGREEMENT_PERIODS` ping periods if
 * that is longer.
 */
const AGREEMENT_WITHIN_MS = 60_000;
const AGREEMENT_PERIODS = 300;
/** The number of quiet ping periods to wait before the cost of the idle cluster is checked. */
const SETTLE_PERIODS = 50;
/** The time in which a stopped store or shard set resumes, once its silent holders are forgotten. */
const FORGOTTEN_MS = 3_000;
const SEED_NAME = "seeds.test";
const SEED_PORT = 7_946;
const PROBE_TIMEOUT_MS = 500;

/** Performs one run, and rethrows any exception from it. The same options always give exactly the same result. */
export async function runRandom(options: RandomRunOptions): Promise<RandomRunResult> {
  const result = await tryRandom(options);
  if (result.thrown !== undefined) throw result.thrown.error;
  return result;
}

/** Like `runRandom`, but returns an exception as part of the result instead of throwing it. */
export async function tryRandom(options: RandomRunOptions): Promise<RandomRunResult> {
  const { seed, faultsForMs, observer } = options;
  const shape = drawShape(options);
  const plan = drawFaultPlan(seed, { ...shape, endMs: shape.faultsEndMs });
  const chosen = plan
    .filter(({ number }) => options.faults?.includes(number) ?? true)
    .filter(({ atMs }) => atMs < (faultsForMs ?? Number.POSITIVE_INFINITY));
  const untilMs = Math.min(shape.faultsEndMs, faultsForMs ?? shape.faultsEndMs);
  const { hasShards = shape.peers <= MOST_PEERS_WITH_SHARDS } = options;
  const world = new RandomWorld(
    seed,
    { shape, untilMs, hasShards },
    options.costs ?? MEASURED_COSTS,
  );
  const { sim, checkers } = world;
  const fired: PlannedKind[] = [];
  let thrown: ThrownInRun | undefined;
  try {
    world.start();
    if (observer !== undefined) sim.observe(observer);
    applyFaultPlan(world.stage, chosen, (kind) => fired.push(kind));
    await world.play();
  } catch (error) {
    thrown = { atMs: sim.nowMs, error };
  }
  const hasPassed = thrown === undefined && checkers.violations.length === 0;
  const store = options.hasStoreRun && hasPassed ? await playStoreRunOf(seed) : undefined;
  return {
    seed,
    peers: shape.peers,
    failureDetection: shape.failureDetection,
    planned: plan.length,
    faults: chosen.map(({ number }) => number),
    faultsForMs,
    fired,
    violations: [...checkers.violations],
    ...(store?.violation && { violations: [store.violation], storeStory: store.story }),
    thrown,
    doubtfulRemovals: checkers.doubtfulRemovals,
    traceHash: store ? combinedHash([sim.traceHash, store.traceHash]) : sim.traceHash,
    steps: sim.steps,
  };
}

function playStoreRunOf(seed: number): Promise<StoreRunResult> | undefined {
  if (seed % SEEDS_PER_STORE_RUN === 0) return playStoreRun(seed);
  return seed % OPERATOR_RUNS.period === OPERATOR_RUNS.firstSeed
    ? playOperatorRun(seed)
    : undefined;
}

/** A random simulation's configuration, the time at which its faults end, and whether it uses shards. */
interface RunTime {
  readonly shape: RunShape;
  readonly untilMs: number;
  readonly hasShards: boolean;
}

/** The simulator, checkers and applications of one run. */
class RandomWorld {
  readonly sim: Simulator;
  readonly checkers: CheckerSet;
  readonly stage: Stage;
  readonly #applications: Applications | undefined;
  readonly #shards: ShardApplications | undefined;
  readonly #stores: StoreApplications | undefined;
  readonly #seed: number;
  readonly #shape: RunShape;
  readonly #untilMs: number;
  /** The indexes of the seed processes, for the main cluster and for the second cluster. */
  readonly #seeds: readonly [readonly number[], readonly number[]];

  constructor(seed: number, { shape, untilMs, hasShards }: RunTime, costs: Costs) {
    this.#seed = seed;
    this.#shape = shape;
    this.#untilMs = untilMs;
    const { peers, originals, strangers, pingPeriodMs } = shape;
    const ours = peers - strangers;
    // Use the first and the last process of the main cluster as its seeds. Each has the other as its seed, and the
    // cluster's other processes have both. If the simulation has legacy peers, the last process is a legacy peer, so a
    // peer that restarts without state has both a native and a legacy seed. A peer that advertises another peer's
    // address (a twin) is never a seed.
    const last = originals > 0 ? peers + originals - 1 : ours - 1 - (shape.hasTwin ? 1 : 0);
    this.#seeds = [[0, last], [ours]];
    this.sim = this.#simulator(seed, costs);
    const { sim } = this;
    const strangerSeeds = strangers > 0 ? [sim.peer(ours).address] : [];
    this.checkers = new CheckerSet(sim, {
      pingPeriodMs,
      probeTimeoutMs: PROBE_TIMEOUT_MS,
      limits: shape.limits,
      clusterOf: (peer) => (this.#isStranger(peer, ours) ? 1 : 0),
    });
    sim.observe(this.checkers);
    this.stage = {
      sim,
      pingPeriodMs,
      untilMs,
      otherSeeds: strangerSeeds,
      seedName: SEED_NAME,
      seedIps: shape.usesDns ? this.#seedIps() : [],
    };
    if (!shape.hasApplications) return;
    this.#applications = new Applications(this.#applicationsContext("applications"));
    this.sim.observe(this.#applications);
    if (!hasShards) return;
    this.#shards = new ShardApplications(this.#applicationsContext("shards"));
    this.sim.observe(this.#shards);
    this.#stores = new StoreApplications(this.#applicationsContext("store"));
    this.sim.observe(this.#stores);
  }

  /**
   * Starts the processes as the simulation's configuration specifies: as an already converged cluster, all at once, or
   * at random times.
   */
  start(): void {
    const random = forkRandom(this.#seed, "start");
    const { startOverMs, startsConverged } = this.#shape;
    if (startsConverged)
      return startConverged(this.sim.peers, this.#shape.failureDetection, this.sim.limits, true);
    for (const process of this.sim.processes) {
      const afterMs = startOverMs * random();
      if (afterMs === 0) process.start();
      else {
        this.sim.after(afterMs, () => {
          if (!process.isRunning) this.sim.restart(process);
        });
      }
    }
  }

  /**
   * Runs the simulation: first the faults, then the checks of recovery and convergence, and finally a few actions that
   * the recovered cluster must handle.
   */
  async play(): Promise<void> {
    const { checkers } = this;
    const { pingPeriodMs } = this.#shape;
    for (const peer of this.sim.peers) this.#restoreCpu(peer);
    await this.#runFor(this.#untilMs);
    this.#endFaults();
    if (this.#shape.isCrowded) return this.#checkOverloadEnds();
    if (this.#shards !== undefined) {
      await this.#shards.finishLeaves();
      // A seed may have left the cluster while we waited for the pending leaves. Call `#endFaults` again, because it
      // restarts stopped seeds.
      this.#endFaults();
    }
    const frozenAtMs = this.sim.nowMs;
    checkers.checkRecovery();
    const withinMs = Math.max(AGREEMENT_WITHIN_MS, AGREEMENT_PERIODS * pingPeriodMs);
    if (checkers.checkAgreement(withinMs) === undefined) return;
    this.#shards?.onFrozen(frozenAtMs);
    // Wait until the cluster is really idle. The simulated applications have reported failed calls through
    // `peer.report`, which can mark a member as degraded. A peer remembers such reports for `OUTCOME_KEPT_MS`, so wait
    // that much longer if the simulation has applications.
    const reportsMs = this.#applications === undefined ? 0 : OUTCOME_KEPT_MS;
    await this.#runFor(reportsMs + SETTLE_PERIODS * pingPeriodMs);
    // Check agreement again. During the wait, a peer may have been removed because a middlebox had silently dropped its
    // connections, and that peer needs time to rejoin.
    if (checkers.checkAgreement(withinMs) === undefined) return;
    checkers.checkAtRest();
    await this.#applications?.checkAtRest();
    await this.#forgetVanished();
    await this.#stores?.checkAndStop();
    await this.#shards?.checkAndStop();
    playEpilogue(this.stage, forkRandom(this.#seed, "epilogue"));
  }

  /** Does what the error of an outnumbered member asks an operator to do, if too many hosts have vanished for good. */
  async #forgetVanished(): Promise<void> {
    const { sim } = this;
    const stopped = sim.running.filter(
      ({ peer }) => !peer.isEnding && outagesOf(peer.runtime.features).length > 0,
    );
    for (const { peer } of stopped) {
      const commands = outagesOf(peer.runtime.features)
        .join()
        .match(/(?<=gossip forget ).*?(?= --join)/g);
      for (const address of new Set(commands?.join(" ").match(/[^ ']+/g))) peer.forget(address);
    }
    if (stopped.length > 0) await this.#runFor(FORGOTTEN_MS);
  }

  /**
   * The final check for a simulation in which the peers share overloaded machines. Failure-detection times are not
   * guaranteed under overload, but the cluster must be idle again a minute after the last fault.
   */
  #checkOverloadEnds(): void {
    const { sim, checkers } = this;
    checkers.expectOverloadEnds();
    const restAtMs = sim.nowMs + AGREEMENT_WITHIN_MS;
    if (checkers.checkAgreement(AGREEMENT_WITHIN_MS) === undefined) return;
    sim.runFor(Math.max(restAtMs - sim.nowMs, SETTLE_PERIODS * this.#shape.pingPeriodMs));
    if (checkers.checkAgreement(AGREEMENT_WITHIN_MS) !== undefined) checkers.checkAtRest();
  }

  #restoreCpu(peer: SimPeer): void {
    const slowness = this.#shape.isCrowded ? crowdedSlowness(this.#shape.peers) : 1;
    if (peer.host.cpuFactor !== slowness) this.sim.slow(peer, slowness);
  }

  /**
   * Advances virtual time. If the run has applications, it does so asynchronously, so that their promises can settle.
   */
  async #runFor(durationMs: number): Promise<void> {
    if (this.#applications === undefined) this.sim.runFor(durationMs);
    else await this.sim.runForAsync(durationMs);
  }

  /**
   * Ends all faults, and restarts any seed that is stopped. The seeds must run because some peers may know no other
   * member through which to rejoin.
   */
  #endFaults(): void {
    const { sim } = this;
    sim.heal();
    for (const peer of sim.peers) {
      const { host } = peer;
      if (host.isAsleep) sim.wake(peer);
      if (host.isPaused) sim.resume(peer);
      if (host.isBlocked) sim.unblock(peer);
      this.#restoreCpu(peer);
      if (host.clockRate !== 1) sim.driftClock(peer, 1);
      if (host.bytesPerMs !== undefined) sim.narrow(peer, undefined);
    }
    if (this.#shape.usesDns) sim.setDns(SEED_NAME, this.#seedIps());
    const [ours, theirs] = this.#seeds;
    for (const index of this.#shape.strangers > 0 ? [...ours, ...theirs] : ours) {
      const process = sim.processes[index];
      if (process !== undefined && !process.isRunning) sim.restart(process);
    }
  }

  #simulator(seed: number, costs: Costs): Simulator {
    const { peers, originals, strangers, hasTwin } = this.#shape;
    const { pingPeriodMs, failureDetection, limits, deadRetentionMs, hasDisk } = this.#shape;
    const ours = peers - strangers;
    const [seeds, strangerSeeds] = this.#seeds;
    return new Simulator({
      seed,
      peers,
      originals,
      start: "stopped",
      seedsOf: (index) => {
        const from = index >= ours && index < peers ? strangerSeeds : seeds;
        return from.filter((seedIndex) => seedIndex !== index);
      },
      seedNamesOf: () => (this.#shape.usesDns ? [`${SEED_NAME}:${SEED_PORT}`] : undefined),
      dns: { [SEED_NAME]: this.#seedIps() },
      options: {
        pingPeriodMs,
        failureDetection,
        limits,
        // Faults cause warnings. Without a logger of their own, the peers would emit them as process warnings.
        logger: { ...SILENT_LOGGER },
        ...(deadRetentionMs === undefined ? {} : { deadRetentionMs }),
        ...(hasDisk ? { dataDir: "disk" } : {}),
      },
      optionsOf: (index) =>
        hasTwin && index === peers - 1 ? { advertiseAddress: addressOf(peers - 2) } : undefined,
      ...(this.#shape.isCrowded && { cpuOf: machineOf }),
      costs,
      network: this.#shape.network,
    });
  }

  #applicationsContext(name: string): ApplicationsContext {
    const { sim, checkers } = this;
    return {
      sim,
      random: forkRandom(this.#seed, name),
      endMs: this.#shape.faultsEndMs,
      untilMs: this.#untilMs,
      violate: checkers.violate,
    };
  }

  #seedIps(): string[] {
    return this.#seeds[0].map((index) => addressOf(index).replace(/:\d+$/, ""));
  }

  #isStranger(peer: SimPeer, ours: number): boolean {
    return peer.index >= ours || peer.name.startsWith("stranger-");
  }
}
