// Checks that, some time after the last fault, a cluster has as few messages, dials and suspicions as a cluster that
// never had a fault. Permanent disagreement, flapping and endless redials all show up as extra traffic.

import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/** An idle cluster is observed for this many ping periods, and for at least `WATCHED_MS`. */
const WATCHED_PERIODS = 20;
const WATCHED_MS = 10_000;
/**
 * The messages that an idle peer may send in each ping period: its own exchanges, and its answers to other peers'
 * exchanges.
 */
const MESSAGES_PER_PERIOD = 6;
/**
 * Extra messages that an idle peer may send during the whole observation. They allow for a few dials, and for an
 * exchange with a member that is not a neighbour.
 */
const MESSAGES_MORE = 40;
/**
 * The dials per second that an idle peer is allowed. It dials failed members, seeds that are not members, and members
 * that are not its neighbours.
 */
const DIALS_PER_SECOND = 0.5;
const DIALS_MORE = 8;
/**
 * An idle peer that knows more than this many dead members is allowed this many extra dials every two seconds, for
 * redialling the members that failed recently.
 */
const RECENTLY_LOST = 4;
/**
 * The extra dials per second that are allowed for each seed that is down. At first, such a seed is redialled about once
 * a second, so that it is found when it restarts.
 */
const GONE_SEED_DIALS_PER_SECOND = 2;

/** One peer's activity counters. */
interface ActivityCounters {
  readonly messages: number;
  readonly dials: number;
  readonly suspicions: number;
  readonly records: number;
}

/**
 * Measures the activity of a cluster that should be idle. Create it with `CheckerSet.watchRest`, advance time by at
 * least `leastMs`, and call `check`.
 */
export class RestWatch {
  readonly #sim: Simulator;
  readonly #pingPeriodMs: number;
  readonly #violate: Violate;
  readonly #startMs: number;
  readonly #before: ReadonlyMap<SimPeer, ActivityCounters>;
  /**
   * The peers that have withdrawn because another process advertises their address. If one of them becomes active
   * again, the cluster is not idle, and the check is skipped.
   */
  readonly #still: readonly SimPeer[];

  constructor(sim: Simulator, pingPeriodMs: number, violate: Violate) {
    this.#sim = sim;
    this.#pingPeriodMs = pingPeriodMs;
    this.#violate = violate;
    this.#startMs = sim.nowMs;
    const peers = sim.running.filter(
      ({ native, hasYielded }) => native !== undefined && !hasYielded,
    );
    this.#still = sim.running.filter(({ hasYielded }) => hasYielded);
    this.#before = new Map(peers.map((peer) => [peer, doneBy(peer)]));
  }

  /** The minimum virtual time to let pass before calling `check`. */
  get leastMs(): number {
    return Math.max(WATCHED_MS, WATCHED_PERIODS * this.#pingPeriodMs);
  }

  /**
   * Records a violation for each peer whose activity since the watch began exceeds that of an idle cluster. Peers that
   * use the legacy protocol are not checked.
   */
  check(): void {
    if (this.#still.some((peer) => peer.isRunning && !peer.hasYielded)) return;
    for (const [peer, was] of this.#before) if (peer.isRunning) this.#checkPeer(peer, was);
  }

  #checkPeer(peer: SimPeer, was: ActivityCounters): void {
    const is = doneBy(peer);
    const watchedMs = this.#sim.nowMs - this.#startMs;
    const { messages, dials, suspicions, records } = this.#most(watchedMs);
    const tell = (count: number, what: string, most: number): void => {
      if (count <= most) return;
      const seconds = Math.round(watchedMs / 1_000);
      const message = `${peer.address}, at rest for ${seconds} s: ${count} ${what}, at most ${Math.round(most)}`;
      this.#violate("rest", message, { observer: peer.address });
    };
    tell(is.messages - was.messages, "messages", messages);
    const redials = peer.peer.stats().deadMembers > RECENTLY_LOST ? RECENTLY_LOST : 0;
    const goneSeeds = peer.seedAddresses.filter((at) => this.#sim.peerAt(at)?.isRunning === false);
    const perSecond = redials / 2 + goneSeeds.length * GONE_SEED_DIALS_PER_SECOND;
    tell(is.dials - was.dials, "dials", dials + (perSecond * watchedMs) / 1_000);
    tell(is.suspicions - was.suspicions, "suspicions", suspicions);
    tell(is.records - was.records, "changes of its list", records);
  }

  #most(watchedMs: number) {
    const { originals, network, processes } = this.#sim;
    // Allow for the legacy protocol's calls to and from each simulated legacy peer.
    const calls = originals.length * watchedMs * 0.02;
    const periods = watchedMs / this.#pingPeriodMs;
    // Suspicions are allowed with packet loss, and after connections were dropped silently. A dead link is detected
    // only when it is next used, which may be a minute later.
    const hasDeadLinks = processes.some(({ host }) => host.forgottenAtMs > 0);
    return {
      messages: MESSAGES_PER_PERIOD * periods + MESSAGES_MORE + calls * this.#before.size,
      dials: (DIALS_PER_SECOND * watchedMs) / 1_000 + DIALS_MORE + calls,
      // Allow one record change for each pair of a legacy and a native peer. A legacy peer may notice only during this
      // observation that an old connection to a vanished machine is dead. It then deletes the peer that has since
      // started at that address, and that peer refutes the deletion.
      records: originals.length * this.#before.size,
      suspicions: network.isSound && !hasDeadLinks ? 0 : Number.POSITIVE_INFINITY,
    };
  }
}

function doneBy({ host, native, peer }: SimPeer): ActivityCounters {
  const { messagesSent: messages, dials } = host.counters;
  const suspicions = native?.counters.suspicions ?? 0;
  return { messages, dials, suspicions, records: peer.stats().rumorsNew };
}
