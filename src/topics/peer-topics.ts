// Connects the application's topic calls to the topics core, and flushes published messages when the peer leaves.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError, stopped } from "../base/core/errors.js";
import type { QueueFill } from "../base/core/limits.js";
import { knownOptions } from "../base/input/call-options.js";
import { noConfirmation, WAIT_OPTIONS, type WaitOptions, Waits } from "../base/time/waits.js";
import { checkCodec } from "../base/values/payload-encoding.js";
import { checkSchema, type StandardSchema } from "../base/values/standard-schema.js";
import { checkName, type ReceivedValue, type ValueOptions } from "../base/values/value-options.js";
import type { MemberMap } from "../membership/member-map.js";
import type { Feature, FeatureContext, LeaveSteps } from "../mesh/feature.js";
import { SUBSCRIPTION_TABLES } from "../registry/core/recent-subscriptions.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { patternFault, type Selector, selectorOf } from "./core/model/topic-patterns.js";
import { FOUND_WITHIN_MS, HEAD_KEPT_MS } from "./core/model/topic-timing.js";
import type { ReadFrom } from "./core/subscribing/local-subscribers.js";
import type { SubscriberQueue } from "./core/subscribing/subscriber-queue.js";
import { TopicPositions } from "./core/subscribing/topic-positions.js";
import { Topics } from "./core/topics.js";
import { Publisher, tooManyTopics } from "./publisher.js";
import { type Confirmation, type Subscription, TopicSubscription } from "./subscription.js";
import {
  type SubscriptionOptions,
  type SubscriptionSettings,
  Topic,
  type TopicOptions,
  type TopicParts,
} from "./topic.js";
import { topicCodec } from "./topic-codec.js";
import { TopicCounters, type TopicStats, topicDetail } from "./topic-stats.js";

/** Options of {@link Peer.subscribe}. */
export interface PatternOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = Uint8Array,
> extends ValueOptions<Schema, Value>,
    SubscriptionOptions {}

export interface PeerTopicsContext extends FeatureContext {
  readonly registry: PeerRegistry;
  /** Whether the peer's data directory lists members that the peer knew before its process restarted. */
  readonly hasFormerMembers: boolean;
  readonly hasFixedPort: boolean;
  /** When the peer started, by the monotonic clock. */
  readonly startedAtMs: number;
  members(): MemberMap;
}

/** The names of the bounded queues that topics report. */
export type TopicQueue =
  /**
   * The number of topics whose messages this peer retains. The number may exceed its limit, because topics that the
   * application itself uses are always kept.
   */
  | "topics"
  /** The total size of the topic messages that this peer keeps in memory, in bytes. */
  | "retainedBytes";

/** Implements the topic API of one peer: opening topics, pattern subscriptions, `flush` and statistics. */
export class PeerTopics implements Feature {
  readonly core: Topics;
  readonly publisher: Publisher;
  readonly #context: PeerTopicsContext;
  readonly #counters: TopicCounters;
  readonly #waits: Waits;
  readonly #parts: TopicParts;
  readonly #subscriptions = new Set<TopicSubscription>();
  #isLeaving = false;
  #isStopped = false;
  #cancelLeave = (): void => {};

  readonly leave: LeaveSteps = {
    flush: (onDone) => {
      const { mesh, environment, leaveTimeoutMs } = this.#context;
      const { queue } = this.core;
      this.#isLeaving = true;
      this.publisher.release();
      this.publisher.close();
      queue.listenAtMostUntil(this.#commit());
      const handOver = (): void => mesh.run((now) => this.core.positions.handOver(now));
      if (queue.length === 0) {
        handOver();
        return onDone();
      }
      const end = (): void => {
        cancelFlush();
        this.#cancelLeave();
        handOver();
        mesh.run(() => mesh.context.later(onDone));
      };
      const cancelFlush = queue.flush("neighbours", end);
      this.#cancelLeave = environment.setTimer(end, leaveTimeoutMs / 2);
    },
  };

  /** Calls `build` when another member publishes or subscribes. */
  static expect({ mesh, registry }: PeerTopicsContext, build: () => PeerTopics): void {
    mesh.expect(topicCodec, build);
    registry.core.expect([SUBSCRIPTION_TABLES.topics, SUBSCRIPTION_TABLES.patterns], build);
  }

  constructor(context: PeerTopicsContext) {
    const { mesh, join, registry, limits, environment, logger } = context;
    const counters = new TopicCounters(limits.maxTopics);
    // Decide how long to wait before assuming that this peer is alone. Even without seeds it may still find a cluster:
    // it may reach members that are saved in its data directory, or be contacted by members that remember its address.
    const foundWithinMs = context.hasFixedPort ? FOUND_WITHIN_MS : 0;
    const aloneAtMs =
      context.startedAtMs + (context.hasFormerMembers ? HEAD_KEPT_MS : foundWithinMs);
    const onRoom = (): void => this.publisher.onRoom();
    const parts = { ...mesh.context, registry: registry.core, join, aloneAtMs, onRoom };
    const topics = new Topics(parts, context.startedAtMs);
    mesh.add(topics);
    this.core = topics;
    this.publisher = new Publisher(context, topics, counters);
    this.#context = context;
    this.#counters = counters;
    this.#waits = new Waits(environment);
    this.#parts = {
      logger,
      maxPayloadBytes: limits.maxPayloadBytes,
      publisher: this.publisher,
      subscribe: (selector, settings) => this.#subscribe(selector, settings),
      inspect: (topic) => topicDetail(topics.table.of(topic), this.#commit()),
    };
  }

  get queues(): Record<TopicQueue, QueueFill> {
    const { topicCount, byteLength } = this.core.table;
    const { maxTopics, maxRetainedBytes } = this.#context.limits;
    return {
      topics: { length: topicCount, limit: maxTopics },
      retainedBytes: { length: byteLength, limit: maxRetainedBytes },
    };
  }

  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: TopicOptions<Schema, Value>,
  ): Topic<Schema, Value> {
    // `#isLeaving` is set only when a leave reaches its final flush of messages. Until then, the application's handlers
    // that are still running may open topics and publish.
    if (this.#isLeaving || this.#isStopped) throw stopped();
    return new Topic(this.#parts, name, options);
  }

  subscribe<Schema extends StandardSchema | undefined, Value>(
    pattern: string,
    options: PatternOptions<Schema, Value>,
  ): Subscription<ReceivedValue<Schema, Value>> {
    knownOptions("subscribe", options, ["schema", "codec", "from", "signal"]);
    checkSchema(options.schema);
    checkCodec(options.codec);
    checkName(pattern, "a pattern");
    const fault = patternFault(pattern);
    if (fault !== undefined) {
      const message = `the pattern "${pattern}" is malformed: ${fault}. Write it like "room.*" or "room.>"`;
      throw new GossipError("INVALID_OPTION", message);
    }
    return this.#subscribe(selectorOf(pattern), options) as Subscription<
      ReceivedValue<Schema, Value>
    >;
  }

  async flush(options: WaitOptions): Promise<Confirmation> {
    if (this.#isStopped) throw stopped();
    let isDone = false;
    const onDone = (): void => {
      isDone = true;
      this.#waits.checkSoon();
    };
    this.publisher.release();
    const cancel = this.#context.mesh.run((now) => {
      // Published messages may be held back while this peer waits to be discovered by an existing cluster. Limit that
      // wait to half of the flush's timeout. If the caller passed a signal, skip the wait, since the signal's timeout
      // is unknown.
      const { signal, timeoutMs = Infinity } = options;
      this.core.queue.listenAtMostUntil(signal === undefined ? now + timeoutMs / 2 : now);
      return this.core.queue.flush("all", onDone);
    });
    try {
      await this.#waits.until(
        () => isDone,
        options,
        () => this.#whyUnconfirmed(),
      );
    } finally {
      cancel();
    }
    return this.#confirmation();
  }

  stats(): readonly TopicStats[] {
    const now = this.#commit();
    return this.#counters.stats(this.core.table.all(), now);
  }

  /** Ends all subscriptions. Queued messages can still be read. */
  stop(): void {
    const { length } = this.core.queue;
    this.#isStopped = true;
    this.#cancelLeave();
    this.#waits.stop();
    this.publisher.close();
    this.#commit();
    for (const subscription of this.#subscriptions) subscription.end();
    if (!this.#isLeaving || length === 0) return;
    const message = `left with ${length} published messages that may not have been delivered: ${this.#whyUnconfirmed()}`;
    this.#context.logger.warn({ messages: length }, message);
  }

  #subscribe(selector: Selector, settings: SubscriptionSettings): TopicSubscription {
    const { limits, mesh } = this.#context;
    const { schema, codec, from = "now", signal } = settings;
    if (this.#isStopped) throw stopped();
    const start = startOf(from, selector);
    if (!selector.isPattern && !mesh.run((now) => this.core.admits(selector.name, now)))
      throw tooManyTopics(limits);
    const subscription = new TopicSubscription({
      schema,
      codec,
      ready: (options, reader) => this.#ready(options, reader),
      open: (onItem) => {
        const wake = (): void => {
          onItem();
          mesh.onReaderWoken();
        };
        return mesh.run((now) => this.core.subscribe(selector, start, wake, now));
      },
      onRead: (item) => this.#counters.onRead(item),
      onEnd: (reader) => {
        stopListening();
        this.#subscriptions.delete(subscription);
        if (!this.#isStopped) mesh.run((now) => this.core.unsubscribe(reader, now));
      },
    });
    const stopListening = onAbort(signal, () => void subscription.return());
    this.#subscriptions.add(subscription);
    if (signal?.aborted === true) void subscription.return();
    return subscription;
  }

  /**
   * Appends the messages that `publish` has buffered to their logs, so that statistics and flushes include them.
   * Returns the current time.
   */
  #commit(): number {
    return this.#context.mesh.run((now) => {
      this.core.commit(now);
      return now;
    });
  }

  async #ready(options: WaitOptions, reader: SubscriberQueue | undefined): Promise<Confirmation> {
    const { registry, join, environment } = this.#context;
    knownOptions("ready", options, WAIT_OPTIONS);
    // Also wait for the join to finish. A peer that is still joining does not yet know all the members that must
    // confirm the subscription.
    await registry.confirmed(options, { isJoined: () => !join.isLearning });
    if (reader !== undefined) reader.readyAtMs = Math.min(reader.readyAtMs, environment.now());
    return this.#confirmation();
  }

  #confirmation(): Confirmation {
    const { members, mesh } = this.#context;
    const { statusOf } = mesh.context.membership;
    return { unsupported: [...members().keys()].filter((at) => statusOf(at) === "legacy") };
  }

  #whyUnconfirmed(): string {
    const awaited = Array.from(this.core.queue.channels.linked, ({ address }) => address);
    if (awaited.length > 0) return noConfirmation(awaited);
    return "this peer has not joined its cluster";
  }
}

function startOf(from: string, selector: Selector): ReadFrom {
  if (from === "now" || from === "retained") return from;
  const positions = TopicPositions.parse(String(from), selector);
  if (typeof positions !== "string") return positions;
  const message =
    positions === "malformed"
      ? 'from must be "now", "retained" or the cursor of a message'
      : `from is a cursor of another topic or pattern than "${selector.name}": keep one cursor for each`;
  throw new GossipError("INVALID_OPTION", message);
}
