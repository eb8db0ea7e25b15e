// Checks two ordering guarantees of topics without retention:
//
// - A publisher's messages stay in order across its topics.
// - If a member subscribes and then sends a message or request, the receiver learns of the subscription first.

import type { Peer } from "../../../src/peer/peer.js";
import { SUBSCRIPTION_TABLES } from "../../../src/registry/core/recent-subscriptions.js";
import type { Violate } from "../../../src/simulator/checkers/violation.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";
import type { TopicEvent } from "../../../src/topics/subscription.js";

/**
 * For at least this long after a member subscribes, its messages and requests cannot overtake that subscription. The
 * checker ignores older subscriptions.
 */
const RECENT_MS = 30_000;

interface Subscribed {
  readonly address: string;
  readonly generation: number;
  readonly atMs: number;
}

/** Checks that one subscriber reads each publisher's messages in order, across all topics. */
export class PublisherOrder {
  /** The logical timestamp (`clock`) of the latest message from each process instance of a publisher. */
  readonly #clocks = new Map<string, number>();

  /** Records an event. Returns a violation message if it is out of order. */
  onEvent(event: TopicEvent<unknown>): string | undefined {
    if (event.type === "gap") return undefined;
    const boot = event.id.slice(0, event.id.lastIndexOf("/"));
    const isLate = event.clock <= (this.#clocks.get(boot) ?? -1);
    this.#clocks.set(boot, event.clock);
    return isLate ? `was given ${event.id} after a later message of its publisher` : undefined;
  }
}

/**
 * Checks that when a member subscribes and then sends a message or request, the receiver learns of the subscription
 * first. The message or request carries the subscription's name, so that the checker can match them.
 */
export class SubscriptionOrder {
  readonly #sim: Simulator;
  readonly #violate: Violate;
  readonly #subscribed = new Map<string, Subscribed>();

  constructor(sim: Simulator, violate: Violate) {
    this.#sim = sim;
    this.#violate = violate;
  }

  subscribe(peer: Peer, name: string): void {
    const { address, generation } = peer.runtime.mesh.context.membership;
    // Subscribe with a pattern, because a pattern does not count against `limits.maxTopics`.
    peer.subscribe(`${name}.*`);
    this.#subscribed.set(name, { address, generation: generation(), atMs: this.#sim.nowMs });
  }

  /**
   * Stops checking a member's subscriptions after some peer has removed the member from its list. That peer has
   * forgotten the subscriptions, so the ordering guarantee no longer applies to them.
   */
  onRemoved(member: string): void {
    for (const [name, { address }] of this.#subscribed) {
      if (address === member) this.#subscribed.delete(name);
    }
  }

  onReceived(peer: Peer, name: string): void {
    const subscribed = this.#subscribed.get(name);
    if (subscribed === undefined || peer.isEnding) return;
    const { address, generation, atMs } = subscribed;
    const { mesh, features } = peer.runtime;
    const isListed = mesh.context.membership.generationOf(address) === generation;
    if (!isListed || this.#sim.nowMs - atMs >= RECENT_MS) return;
    const owners = features.registry.core.ownersOf(SUBSCRIPTION_TABLES.patterns, `${name}.*`);
    if (owners.has(address)) return;
    const observer = peer.address;
    const message = `${observer} got ${name} of ${address} before its subscription`;
    this.#violate("messages", message, { observer });
  }
}
