// The shape of a random run, drawn from its seed: the number of peers, their protocol, network and options, how they
// find each other, and how they start. Faults are drawn separately.

import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import { type Random, randomIndex } from "../../src/base/core/random.js";
import type { FailureDetection } from "../../src/peer/options/options.js";
import type { NetworkOptions } from "../../src/simulator/world/network.js";
import { forkRandom } from "../../src/simulator/world/random.js";

/** The seed, and the settings that the caller fixes instead of having them drawn. */
export interface GivenShape {
  readonly seed: number;
  readonly peers?: number | undefined;
  readonly failureDetection?: FailureDetection | undefined;
}

/** The configuration of one random run. */
export interface RunShape {
  readonly peers: number;
  readonly originals: number;
  readonly failureDetection: FailureDetection;
  readonly pingPeriodMs: number;
  /** The virtual time by which all of the simulation's faults have ended. */
  readonly faultsEndMs: number;
  readonly network: NetworkOptions;
  readonly limits: Partial<Limits>;
  readonly deadRetentionMs: number | undefined;
  /** Whether the peers have a data directory in which they persist their state. */
  readonly hasDisk: boolean;
  /** Whether the seeds are given by a DNS name. */
  readonly usesDns: boolean;
  /** The processes start at random times within this period. With 0, they all start together. */
  readonly startOverMs: number;
  /** Whether every peer lists all others from the start, as if the cluster had been running for a long time. */
  readonly startsConverged: boolean;
  /**
   * How many of the peers, counted from the end of the list, form a second, unrelated cluster. Neither cluster has a
   * seed in the other.
   */
  readonly strangers: number;
  /** Whether the last peer advertises the same address as the peer before it. */
  readonly hasTwin: boolean;
  /** Whether one of the peers turns hostile for a while, and sends false protocol frames. */
  readonly hasLiar: boolean;
  /** Whether the processes run simulated applications, which publish topic messages and ask questions. */
  readonly hasApplications: boolean;
  /**
   * Whether the peers are spread unevenly over three slow machines. They stay on those machines after the faults have
   * ended.
   */
  readonly isCrowded: boolean;
}

/** The timing of most random simulations: the ping period, and how long faults are injected (in virtual time). */
const FAST_PERIOD_MS = 200;
const FAST_END_MS = 20_000;
/**
 * The timing of the few random simulations that cover days: the ping period, and how long faults are injected (in
 * virtual time). These simulations exercise long sleeps, the expiry of dead members, and clock errors.
 */
const SLOW_PERIOD_MS = 200_000;
const SLOW_END_MS = 75 * 3_600_000;
const SLOW_SHARE = 1 / 80;
const MOST_SLOW_PEERS = 5;
const IMMEDIATE_SHARE = 1 / 8;
const ORIGINALS_SHARE = 1 / 3;
const MOST_ORIGINALS = 3;
const MOST_BESIDE_ORIGINALS = 24;
const STRANGERS_SHARE = 1 / 12;
const TWIN_SHARE = 1 / 16;
/**
 * The largest cluster in which a simulation may make two peers advertise the same address. The size is limited because
 * those two peers keep refuting each other's records, and each refutation is sent to all members.
 */
const MOST_BESIDE_TWIN = 10;
const LIAR_SHARE = 1 / 4;
/**
 * The smallest cluster that may have a hostile member. In a smaller cluster, the hostile member would make up half of
 * another member's watchers.
 */
const FEWEST_BESIDE_LIAR = 5;
const MOST_BESIDE_LIAR = 60;
const CONVERGED_SHARE = 1 / 8;
const APPLICATIONS_SHARE = 7 / 8;
/**
 * The largest cluster that runs simulated applications. The size is limited to bound the simulation's cost, because
 * each application sometimes sends a question to all other members.
 */
const MOST_WITH_APPLICATIONS = 24;
/**
 * The probability that a simulation crowds its peers onto three slow machines. It applies only to simulations without
 * legacy peers and without applications, because applications would need more CPU than a crowded machine has.
 */
const CROWDED_SHARE = 1 / 2;

/** Draws the configuration of a random simulation from its seed. */
export function drawShape({ seed, peers: given, failureDetection }: GivenShape): RunShape {
  const random = forkRandom(seed, "shape");
  const detection = drawIf(random, IMMEDIATE_SHARE) ? "immediate" : "suspicion";
  const protocol = failureDetection ?? detection;
  const isSlow = drawIf(random, SLOW_SHARE) && protocol === "suspicion";
  const drawnPeers = drawSize(random, protocol, isSlow);
  const peers = given ?? drawnPeers;
  const groups = drawGroups(random, peers, protocol);
  const hasLiar = drawLiar(seed, peers, groups) && protocol === "suspicion" && !isSlow;
  const faultsEndMs = isSlow ? SLOW_END_MS : FAST_END_MS;
  const isPlain = protocol === "suspicion" && !isSlow && !hasLiar;
  const hasApplications = drawApplications(seed, peers, groups) && isPlain;
  return {
    peers,
    ...groups,
    failureDetection: protocol,
    pingPeriodMs: isSlow ? SLOW_PERIOD_MS : FAST_PERIOD_MS,
    faultsEndMs,
    network: drawNetwork(random),
    limits: drawLimits(random),
    deadRetentionMs: isSlow ? drawRetention(random) : undefined,
    hasDisk: drawIf(random, 1 / 2),
    usesDns: drawIf(random, 1 / 6) && groups.originals === 0 && groups.strangers === 0,
    startOverMs: drawIf(random, 1 / 4) ? random() * 0.3 * FAST_END_MS : 0,
    startsConverged: drawConverged(seed, groups),
    hasLiar,
    hasApplications,
    isCrowded: drawCrowded(seed, groups) && isPlain && !hasApplications,
  };
}

function drawIf(random: Random, share: number): boolean {
  return random() < share;
}

/**
 * Draws the cluster size. It is usually small, since small runs find the most bugs per unit of time, but sometimes too
 * large for a full mesh.
 */
function drawSize(random: Random, protocol: FailureDetection, isSlow: boolean): number {
  const [draw, place] = [random(), random()];
  const between = (least: number, most: number) => least + Math.floor(place * (most - least + 1));
  if (isSlow) return between(2, MOST_SLOW_PEERS);
  if (draw < 0.85 || protocol === "immediate") return between(2, 8);
  if (draw < 0.97) return between(9, 24);
  if (draw < 0.998) return between(25, 60);
  return draw < 0.9998 ? between(61, 200) : 400;
}

/**
 * Draws at most one special group for the simulation: legacy peers (`originals`), a second cluster (`strangers`), or
 * two peers with the same address (`hasTwin`). Legacy peers cannot be combined with the other two, because a legacy
 * peer merges with every member that it learns of.
 */
function drawGroups(random: Random, peers: number, protocol: FailureDetection) {
  const [kind, count] = [random(), random()];
  const isNative = protocol === "suspicion";
  const strangers = 1 + Math.floor(count * Math.min(4, peers / 2));
  let left = kind - ORIGINALS_SHARE;
  if (left < 0 && peers <= MOST_BESIDE_ORIGINALS) {
    return { originals: 1 + Math.floor(count * MOST_ORIGINALS), strangers: 0, hasTwin: false };
  }
  left -= STRANGERS_SHARE;
  if (left < 0 && isNative && peers >= 4) return { originals: 0, strangers, hasTwin: false };
  left -= TWIN_SHARE;
  const mayHaveTwin = isNative && peers >= 4 && peers <= MOST_BESIDE_TWIN;
  return { originals: 0, strangers: 0, hasTwin: left < 0 && mayHaveTwin };
}

/**
 * Draws whether the simulation has a hostile member. It uses its own random generator, so that the draw does not affect
 * the simulation's other random choices.
 */
function drawLiar(seed: number, peers: number, groups: ReturnType<typeof drawGroups>): boolean {
  const { originals, strangers, hasTwin } = groups;
  if (originals > 0 || strangers > 0 || hasTwin) return false;
  if (peers < FEWEST_BESIDE_LIAR || peers > MOST_BESIDE_LIAR) return false;
  return drawIf(forkRandom(seed, "has liar"), LIAR_SHARE);
}

/**
 * Draws whether the cluster starts already converged. It uses its own random generator, so that the draw does not
 * affect the simulation's other random choices. `drawCrowded` and `drawApplications` do the same.
 */
function drawConverged(seed: number, groups: ReturnType<typeof drawGroups>): boolean {
  const { originals, strangers, hasTwin } = groups;
  if (originals > 0 || strangers > 0 || hasTwin) return false;
  return drawIf(forkRandom(seed, "starts converged"), CONVERGED_SHARE);
}

function drawCrowded(seed: number, { originals, hasTwin }: ReturnType<typeof drawGroups>): boolean {
  return originals === 0 && !hasTwin && drawIf(forkRandom(seed, "is crowded"), CROWDED_SHARE);
}

function drawApplications(
  seed: number,
  peers: number,
  { strangers, hasTwin }: ReturnType<typeof drawGroups>,
): boolean {
  if (strangers > 0 || hasTwin || peers > MOST_WITH_APPLICATIONS) return false;
  return drawIf(forkRandom(seed, "has applications"), APPLICATIONS_SHARE);
}

/**
 * Draws the network's latency, TLS, loss and bandwidth. The bandwidth is at least 400 bytes per ms, because one
 * member's maximum metadata would saturate a slower line for seconds.
 */
function drawNetwork(random: Random): NetworkOptions {
  const latency = { oneWayMs: 0.5 + 20 * random() * random(), jitterMs: 1 };
  const [tls, lossy, loss, narrow, width] = [random(), random(), random(), random(), random()];
  return {
    latency,
    tls: tls < 1 / 8,
    lossRate: lossy < 1 / 12 ? 0.03 * loss : 0,
    ...(narrow < 1 / 12 ? { bytesPerMs: 400 + 4_000 * width ** 2 } : {}),
  };
}

/** Draws the peers' `limits` option. In one simulation out of four, the limits are low enough to be reached. */
function drawLimits(random: Random): Partial<Limits> {
  const [isLow, draw] = [random() < 1 / 4, random()];
  if (!isLow) return {};
  const maxMetadataBytes = 1_024 << Math.floor(draw * 4);
  return {
    maxMetadataBytes,
    maxMetadataKeys: 16,
    maxMessageBytes: 4 * maxMetadataBytes + DEFAULT_LIMITS.maxNameBytes,
    maxUnsentBytes: 65_536,
    maxDeadMembers: 2 + Math.floor(draw * 16),
    maxQueuedEvents: 8,
    maxTopics: 8,
    maxPublishers: 16,
    maxRetainedBytes: 1_048_576,
    maxQueuedMessages: 16,
    maxRequests: 8,
    maxRequestsPerMember: 4,
  };
}

function drawRetention(random: Random): number {
  const longestMinutes = 24 * 60;
  return 60_000 * (10 + randomIndex(longestMinutes - 10, random));
}
