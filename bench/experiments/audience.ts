// A simulated cluster in which every peer subscribes to one topic. It records which messages each peer received, when,
// and over how many hops.

import { SubscriberAccount } from "../../src/simulator/checkers/subscribers.js";
import type { SimProcess } from "../../src/simulator/world/processes.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Retention } from "../../src/topics/core/model/topic-frames.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";

/** The delay between any two hosts. */
export const ONE_WAY_MS = 0.5;
const TOPIC = "news";
const WARM_UP_MS = 3_000;
/**
 * The interval, in virtual time, at which `Audience.pass` checks whether its condition is met or the CPU budget has run
 * out.
 */
const STEP_MS = 5;

/** The cluster's parameters. */
export interface AudienceOptions {
  readonly seed: number;
  readonly peers: number;
  readonly lossRate?: number;
  readonly budget: Budget;
}

interface Sent {
  readonly atMs: number;
  /** The number of hops that the message took to reach each host, by host index. */
  readonly hops: Uint8Array;
}

/** Creates a converged, warmed-up cluster for the experiments on topics. */
export function restingCluster({ seed, peers, lossRate = 0, budget }: AudienceOptions): Cluster {
  const network = { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 0 }, lossRate };
  const cluster = new Cluster({ seed, peers, start: "converged", network });
  cluster.pass(WARM_UP_MS, budget);
  return cluster;
}

/** Subscribes every peer of a simulated cluster to one topic through the public API, and measures the deliveries. */
export class Audience {
  readonly cluster: Cluster;
  /** The time from publication to delivery, for each delivery. */
  readonly latenciesMs: number[] = [];
  /** The id of the latest message that each peer got. */
  readonly latest: Map<SimPeer, string> = new Map();
  lastHop = 0;
  /** The number of messages that subscribers were told they had missed, through gap events. */
  missed = 0;
  /** The number of messages that arrived twice, out of order, or after a loss that no gap reported. */
  faults = 0;
  readonly #budget: Budget;
  readonly #sent = new Map<string, Sent>();
  /**
   * For each peer, the process that sent the latest frame that the peer received. It is used to count a message's hops.
   */
  readonly #senders = new Map<SimPeer, SimProcess | undefined>();

  constructor(options: AudienceOptions) {
    this.#budget = options.budget;
    this.cluster = restingCluster(options);
    this.cluster.sim.observe({
      onStep: (peer, kind, other) => {
        if (kind === "request") this.#senders.set(peer, other);
      },
    });
    for (const peer of this.cluster.sim.peers) void this.#read(peer);
    this.cluster.startCounting();
  }

  /** The fraction of the expected deliveries (every message to every peer) that have been made. */
  get delivered(): number {
    return this.latenciesMs.length / (this.#sent.size * this.cluster.sim.peers.length);
  }

  /** How many copies of each message a peer received, on average. It is 1 if there were no duplicates. */
  get copies(): number {
    const { peers } = this.cluster.sim;
    const logs = peers.flatMap(({ topicLogs }) => [...topicLogs]);
    const copies = logs.reduce((sum, log) => sum + log.copies, 0);
    return copies / (this.#sent.size * (peers.length - 1));
  }

  publish({ peer }: SimPeer, bytes: number, retain?: Partial<Retention>): void {
    const { sim } = this.cluster;
    const id = peer.topic(TOPIC, { retain }).publish(new Uint8Array(bytes));
    this.#sent.set(id, { atMs: sim.nowMs, hops: new Uint8Array(sim.peers.length) });
  }

  /**
   * Advances virtual time for `durationMs`, or until `isDone` returns true. Returns false if the CPU budget ran out.
   */
  async pass(durationMs: number, isDone = (): boolean => false): Promise<boolean> {
    for (let ms = 0; ms < durationMs && !isDone(); ms += STEP_MS) {
      if (this.#budget.isSpent) return false;
      await this.cluster.sim.runForAsync(STEP_MS);
    }
    return true;
  }

  /**
   * Advances time until every peer has every message, for at most `withinMs`. Returns false if the CPU budget ran out.
   */
  deliver(withinMs: number): Promise<boolean> {
    return this.pass(withinMs, () => this.delivered >= 1);
  }

  async #read(peer: SimPeer): Promise<void> {
    const account = new SubscriberAccount();
    for await (const event of peer.peer.topic(TOPIC).subscribe()) {
      if (account.onEvent(event) !== undefined) this.faults += 1;
      if (event.type === "gap") this.missed += event.missed;
      else this.#onMessage(peer, event.id, event.from);
    }
  }

  #onMessage(peer: SimPeer, id: string, from: string): void {
    const sent = this.#sent.get(id);
    if (sent === undefined) throw new Error(`${peer.address} got ${id}, which nobody published`);
    this.latest.set(peer, id);
    this.latenciesMs.push(this.cluster.sim.nowMs - sent.atMs);
    const sender = this.#senders.get(peer);
    if (from === peer.address || sender === undefined) return;
    const hop = 1 + (sent.hops[sender.host.index] ?? 0);
    sent.hops[peer.index] = hop;
    this.lastHop = Math.max(this.lastHop, hop);
  }
}
