// Tracks the channels and patterns that each member subscribes to. Each subscription is a registry entry whose value is
// the number of subscribed clients. A failed member's subscriptions are remembered for a while, so that publishers keep
// queueing the messages for that member, or at least count them as missed.

import { textOfBytes } from "../base/core/byte-text.js";
import { setLatest } from "../base/core/collections/latest-entries.js";
import { SUBSCRIPTION_TABLES } from "../registry/core/recent-subscriptions.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { HEAD_KEPT_MS } from "../topics/core/model/topic-timing.js";
import { INBOX_PREFIX } from "../topics/topic-stats.js";
import { confirmedByAnswering } from "./answering-members.js";
import { type Audience, ChannelIndex, KINDS, type Kind } from "./channel-index.js";
import { keyOf, MAX_PATTERN_BYTES } from "./channel-messages.js";
import type { PubSubContext } from "./pubsub-context.js";
import { RecentChannels } from "./recent-channels.js";

interface Absence {
  /** The number of clients that the member had for each channel and pattern. */
  readonly counts: Record<Kind, Map<string, number>>;
  readonly untilMs: number;
  /** Whether the member's port is closed, so that it will not return for its messages. */
  hasCrashed: boolean;
}

const PORT_PROBE_MS = 1_000;

/** Returns the name of a member's inbox: the topic on which it receives the messages of all its channels. */
export function inboxOf(address: string): string {
  return INBOX_PREFIX + keyOf(address);
}

export class ChannelDirectory {
  readonly published = new RecentChannels();
  readonly #context: PubSubContext;
  readonly #registry: PeerRegistry;
  readonly #index = new ChannelIndex<string>();
  readonly #absences = new Map<string, Absence>();
  readonly #missedAtMs = new Map<string, number>();
  /**
   * The pending wait for other members to acknowledge our subscriptions. All calls to `confirmed` in the same tick
   * share it.
   */
  #confirming: Promise<readonly string[]> | undefined;

  constructor(context: PubSubContext) {
    this.#context = context;
    this.#registry = context.registry;
    const { core } = this.#registry;
    for (const kind of KINDS) {
      const table = SUBSCRIPTION_TABLES[kind];
      for (const key of core.keys(table)) {
        for (const [owner, value] of core.ownersOf(table, key))
          this.#onEntry(kind, key, owner, value);
      }
      core.observe(table, (key, owner, value) =>
        this.#onEntry(kind, key, owner, value && textOfBytes(value)),
      );
    }
  }

  /**
   * Returns the other members that subscribe to a channel, directly or by pattern. Each member is identified by its
   * inbox: the topic on which it receives pub/sub messages.
   */
  match(channel: string): readonly Audience<string>[] {
    this.#endAbsences();
    return this.#index.match(channel);
  }

  /** The number of a channel's subscriptions at other members. */
  countOf(key: string): number {
    return this.#index.countOf("channels", key);
  }

  /** The channels or patterns that other members subscribe to. */
  keysOf(kind: Kind): string[] {
    return this.#index.keysOf(kind);
  }

  hasClient(address: string): boolean {
    return this.#registry.core.ownersOf(SUBSCRIPTION_TABLES.topics, inboxOf(address)).has(address);
  }

  /** Whether the member has failed, and its subscriptions are still remembered. */
  isAbsent(address: string): boolean {
    return this.#absences.has(address);
  }

  /** The number of a channel's subscriptions at failed members that get a message if they return soon. */
  awaitedCount(channel: string): number {
    let total = 0;
    for (const [owner, { counts, hasCrashed }] of this.#absences) {
      if (hasCrashed || this.#context.topics.core.queue.channels.get(owner)?.isLagging) continue;
      for (const { pattern } of this.#index.match(channel)) {
        const count =
          pattern === undefined ? counts.channels.get(keyOf(channel)) : counts.globs.get(pattern);
        total += count ?? 0;
      }
    }
    return total;
  }

  /**
   * Returns the publish time of the latest message that the member at `address` missed. A member misses a message if
   * its subscription reaches this peer only after the message was published. Returns -Infinity if the member missed
   * none.
   */
  missedAtMs(address: string): number {
    return this.#missedAtMs.get(address) ?? Number.NEGATIVE_INFINITY;
  }

  /**
   * Announces in the registry how many of this peer's clients subscribe to a channel or pattern.
   *
   * @throws GossipError REGISTRY_FULL
   */
  announce(kind: Kind, key: string, count: number): void {
    if (count === 0) this.#registry.delete(SUBSCRIPTION_TABLES[kind], key);
    else this.#registry.set(SUBSCRIPTION_TABLES[kind], key, Buffer.from(String(count)));
  }

  /**
   * Resolves when all responsive members have acknowledged this peer's subscriptions, or the peer has stopped. The
   * result lists the members that did not acknowledge in time.
   */
  confirmed(): Promise<readonly string[]> {
    this.#confirming ??= Promise.resolve().then(() => {
      this.#confirming = undefined;
      return confirmedByAnswering(this.#context);
    });
    return this.#confirming;
  }

  #onEntry(kind: Kind, key: string, owner: string, value: string | undefined): void {
    const { mesh, limits } = this.#context;
    const { membership } = mesh.context;
    if (owner === membership.address || key.length > MAX_PATTERN_BYTES) return;
    this.#endAbsences();
    const inbox = inboxOf(owner);
    if (value !== undefined && !this.#index.has(kind, key, inbox)) {
      const atMs = this.published.latestAtMs(kind, key);
      if (atMs > this.missedAtMs(owner))
        setLatest(this.#missedAtMs, owner, atMs, limits.maxMembers);
    }
    if (value !== undefined) return this.#index.set(kind, key, inbox, Number(value) >>> 0);
    const total = this.#index.countOf(kind, key);
    this.#index.set(kind, key, inbox, 0);
    if (membership.statusOf(owner) !== "failed") return this.#index.prune(kind, key, inbox);
    const { counts } = this.#absences.get(owner) ?? this.#beginAbsence(owner);
    counts[kind].set(key, total - this.#index.countOf(kind, key));
  }

  #beginAbsence(owner: string): Absence {
    const { environment } = this.#context;
    const untilMs = environment.now() + HEAD_KEPT_MS;
    const counts = { channels: new Map(), globs: new Map() };
    const absence: Absence = { counts, untilMs, hasCrashed: false };
    this.#absences.set(owner, absence);
    environment.transport.probePort(owner, PORT_PROBE_MS, (outcome) => {
      absence.hasCrashed = outcome === "refused";
    });
    return absence;
  }

  #endAbsences(): void {
    for (const [owner, { counts, untilMs }] of this.#absences) {
      if (!this.#registry.core.hasCopyOf(owner) && this.#context.environment.now() < untilMs)
        continue;
      for (const kind of KINDS)
        for (const key of counts[kind].keys()) this.#index.prune(kind, key, inboxOf(owner));
      this.#absences.delete(owner);
    }
  }
}
