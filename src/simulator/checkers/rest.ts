// Checks that some time after the last fault, a cluster has as few messages, dials and suspicions as one that never had
// any. Permanent differences, flapping and endless redials all show in that cost.

import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/** A cluster is watched for this many ping periods, and for at least this time. */
const WATCHED_PERIODS = 20;
const WATCHED_MS = 10_000;
/** The messages that a peer at rest sends per period: its exchanges, and its answers to those of others. */
const MESSAGES_PER_PERIOD = 6;
/** An extra allowance for an exchange with a non-neighbour, and a few dials. */
const MESSAGES_MORE = 40;
/** A peer's dials: to failed members, to seeds that are not members, and to non-neighbours. */
const DIALS_PER_SECOND = 0.5;
const DIALS_MORE = 8;
/** A peer with more dead members than this also dials that many of the latest, every two seconds. */
const RECENTLY_LOST = 4;
/** A seed that has gone is redialled at least once a second, so that it is found when it restarts. */
const GONE_SEED_DIALS_PER_SECOND = 2;

/** One peer's activity counters. */
interface Done {
  readonly messages: number;
  readonly dials: number;
  readonly suspicions: number;
  readonly records: number;
}

/** A cluster that is watched while nothing happens in it. */
export class RestWatch {
  readonly #sim: Simulator;
  readonly #pingPeriodMs: number;
  readonly #violate: Violate;
  readonly #startMs: number;
  readonly #before: ReadonlyMap<SimPeer, Done>;
  /** The peers that have yielded their address. If one resumes, the cluster is no longer at rest. */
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

  /** The minimum time to watch. */
  get leastMs(): number {
    return Math.max(WATCHED_MS, WATCHED_PERIODS * this.#pingPeriodMs);
  }

  /** Reports any activity beyond that of a cluster at rest since the watch began. */
  check(): void {
    if (this.#still.some((peer) => peer.isRunning && !peer.hasYielded)) return;
    for (const [peer, was] of this.#before) if (peer.isRunning) this.#checkPeer(peer, was);
  }

  #checkPeer(peer: SimPeer, was: Done): void {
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
    // Each original is asked, and asks, by calls of its own dialect.
    const calls = originals.length * watchedMs * 0.02;
    const periods = watchedMs / this.#pingPeriodMs;
    // With packet loss, suspicions come and go. A dead link is found only when it is next used, which may be a minute
    // later.
    const hasDeadLinks = processes.some(({ host }) => host.forgottenAtMs > 0);
    return {
      messages: MESSAGES_PER_PERIOD * periods + MESSAGES_MORE + calls * this.#before.size,
      dials: (DIALS_PER_SECOND * watchedMs) / 1_000 + DIALS_MORE + calls,
      // An original may only now find that its connection to a vanished machine is dead. It deletes whichever peer is
      // there by then, and that peer refutes it: once for each such pair.
      records: originals.length * this.#before.size,
      suspicions: network.isSound && !hasDeadLinks ? 0 : Number.POSITIVE_INFINITY,
    };
  }
}

function doneBy({ host, native, peer }: SimPeer): Done {
  const { messagesSent: messages, dials } = host.counters;
  const suspicions = native?.counters.suspicions ?? 0;
  return { messages, dials, suspicions, records: peer.stats().rumorsNew };
}
