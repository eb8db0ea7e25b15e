// The topics of one peer's application, from its first message to its leave.

import { knownOptions } from "../base/call-options.js";
import { GossipError } from "../base/core/errors.js";
import type { Limits } from "../base/core/limits.js";
import type { Logger } from "../base/logger.js";
import { queueMicrotask } from "../base/platform-timers.js";
import { checkCodec } from "../base/values/payload-encoding.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import { WAIT_OPTIONS, type WaitOptions, Waits } from "../base/waits.js";
import type { MessagesDriver } from "../mesh/messages-driver.js";
import type { Environment } from "../transport/host/environment.js";
import { patternFault, selectorOf } from "./core/topic-patterns.js";
import { FOUND_WITHIN_MS, HEAD_KEPT_MS } from "./core/topic-timing.js";
import { Publisher, stopped } from "./publisher.js";
import type { Confirmation, Subscription } from "./subscription.js";
import { Subscriptions } from "./subscriptions.js";
import {
  checkName,
  type ReceivedValue,
  type SubscriptionOptions,
  Topic,
  type TopicOptions,
  type TopicParts,
  type ValueOptions,
} from "./topic.js";
import { TopicCounters, type TopicStats, topicDetail } from "./topic-stats.js";

/** The interval between checks of whether this peer has joined. */
const JOIN_POLL_MS = 20;
/** Maximum number of addresses named in an error or a log line. */
const NAMED_MEMBERS = 5;

/** Options of {@link Peer.subscribe}. */
export interface PatternOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = Uint8Array,
> extends ValueOptions<Schema, Value>,
    SubscriptionOptions {}

/** What the topics need from their peer. */
export interface PeerTopicsContext {
  readonly limits: Limits;
  readonly environment: Environment;
  readonly logger: Logger;
  /** Undefined for a peer that speaks only the legacy protocol. */
  readonly driver: MessagesDriver | undefined;
  /** Whether this peer has seeds and has met no member yet. */
  isSeeking(): boolean;
  leadsToOthers(): boolean;
  /** Whether its data directory names members. */
  readonly hasFormerMembers: boolean;
  readonly listenAddress: string;
  /** The exchanges that ended with two equal member lists; undefined while this peer is alone. */
  agreements(): number | undefined;
  /** The live members that have no subscriptions and confirmations. */
  unsupported(): string[];
}

/** The topics of one peer. */
export class PeerTopics {
  readonly #context: PeerTopicsContext;
  readonly #counters: TopicCounters;
  readonly #waits: Waits;
  readonly #parts: (TopicParts & { readonly driver: MessagesDriver }) | undefined;
  #isLeaving = false;
  #isStopped = false;
  #isLooking = false;

  constructor(context: PeerTopicsContext) {
    const { limits, environment, driver } = context;
    const counters = new TopicCounters(limits.maxTopics);
    this.#context = context;
    this.#counters = counters;
    this.#waits = new Waits(environment);
    if (driver === undefined) return;
    const { topics } = driver.core;
    topics.isSeeking = () =>
      context.isSeeking() || (context.leadsToOthers() && context.agreements() === 0);
    // Members may come without a seed: those that it saved, or those that remember its address.
    const foundWithinMs = context.listenAddress.endsWith(":0") ? 0 : FOUND_WITHIN_MS;
    topics.aloneAtMs =
      environment.now() + (context.hasFormerMembers ? HEAD_KEPT_MS : foundWithinMs);
    this.#parts = {
      driver,
      logger: context.logger,
      maxPayloadBytes: limits.maxPayloadBytes,
      publisher: new Publisher({ limits, driver, environment, counters }),
      subscriptions: new Subscriptions({
        limits,
        driver,
        counters,
        ready: (options) => this.#ready(driver, options),
      }),
      inspect: (topic) => topicDetail(topics.table.of(topic), this.#committedAtMs(driver)),
    };
  }

  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: TopicOptions<Schema, Value>,
  ): Topic<Schema, Value> {
    // During a leave, handlers that are still running may publish.
    if (this.#isLeaving || this.#isStopped) throw stopped();
    return new Topic(this.#supported, name, options);
  }

  subscribe<Schema extends StandardSchema | undefined, Value>(
    pattern: string,
    options: PatternOptions<Schema, Value>,
  ): Subscription<ReceivedValue<Schema, Value>> {
    knownOptions("subscribe", options, ["schema", "codec", "from", "signal"], this.#context.logger);
    checkCodec(options.codec);
    checkName(pattern, "a pattern");
    const fault = patternFault(pattern);
    if (fault !== undefined) {
      const message = `the pattern "${pattern}" is malformed: ${fault}. Write it like "room.*" or "room.>"`;
      throw new GossipError("INVALID_OPTION", message);
    }
    return this.#supported.subscriptions.add(selectorOf(pattern), options) as Subscription<
      ReceivedValue<Schema, Value>
    >;
  }

  async flush(options: WaitOptions): Promise<Confirmation> {
    if (this.#isStopped) throw stopped();
    const { driver, publisher } = this.#supported;
    const { queue } = driver.core.topics;
    const begin = (onDone: () => void): (() => void) => {
      publisher.release();
      return queue.flush("all", onDone);
    };
    return await this.#confirmed(driver, options, begin, () => queue.awaited);
  }

  stats(): readonly TopicStats[] {
    const driver = this.#parts?.driver;
    if (driver === undefined) return [];
    const now = this.#committedAtMs(driver);
    return this.#counters.stats(driver.core.topics.table.all(), now);
  }

  /** Publishes what waits, and refuses further messages. The driver then waits for their delivery. */
  onLeave(): void {
    this.#isLeaving = true;
    this.#parts?.publisher.release();
    this.#parts?.publisher.close();
  }

  /** Ends all subscriptions. Queued messages can still be read. */
  stop(): void {
    this.#isStopped = true;
    this.#waits.stop();
    if (this.#parts === undefined) return;
    const { driver, publisher, subscriptions } = this.#parts;
    const { queue } = driver.core.topics;
    publisher.close();
    this.#committedAtMs(driver);
    subscriptions.stop();
    if (!this.#isLeaving || queue.length === 0) return;
    const message = `left with ${queue.length} published messages that may not have been delivered: ${this.#whyNot(queue.awaited)}`;
    this.#context.logger.warn({ messages: queue.length }, message);
  }

  get #supported() {
    if (this.#parts !== undefined) return this.#parts;
    const message = 'this peer has no topics: it was started with failureDetection "immediate"';
    throw new GossipError("INVALID_OPTION", message);
  }

  /** Commits the messages of this turn, so that they show in the logs. */
  #committedAtMs(driver: MessagesDriver): number {
    const now = this.#context.environment.now();
    driver.core.topics.commit(now);
    return now;
  }

  #ready(driver: MessagesDriver, options: WaitOptions): Promise<Confirmation> {
    knownOptions("ready", options, WAIT_OPTIONS, this.#context.logger);
    const { registry, topics } = driver.core;
    const begin = (onDone: () => void): (() => void) => {
      let cancel = (): void => {};
      const confirm = (): void => {
        const now = this.#context.environment.now();
        // A peer that is still joining does not yet list the members that must confirm.
        if (topics.isJoining(now))
          cancel = this.#context.environment.setTimer(confirm, JOIN_POLL_MS);
        else cancel = registry.confirm(onDone, now);
        driver.drainSoon();
      };
      confirm();
      return () => cancel();
    };
    return this.#confirmed(driver, options, begin, () => registry.awaited);
  }

  async #confirmed(
    driver: MessagesDriver,
    options: WaitOptions,
    begin: (onDone: () => void) => () => void,
    awaited: () => readonly string[],
  ): Promise<Confirmation> {
    let isDone = false;
    const cancel = begin(() => {
      isDone = true;
      this.#lookSoon();
    });
    driver.drainSoon();
    try {
      await this.#waits.until(
        () => isDone,
        options,
        () => this.#whyNot(awaited()),
      );
    } finally {
      cancel();
    }
    return { unsupported: this.#context.unsupported() };
  }

  /** One check covers all the waits that end together. */
  #lookSoon(): void {
    if (this.#isLooking) return;
    this.#isLooking = true;
    queueMicrotask(() => {
      this.#isLooking = false;
      this.#waits.look();
    });
  }

  #whyNot(awaited: readonly string[]): string {
    if (awaited.length === 0)
      return "this peer has not joined its cluster, or an older member is slow";
    const more =
      awaited.length > NAMED_MEMBERS ? ` and ${awaited.length - NAMED_MEMBERS} more` : "";
    return `no confirmation from ${awaited.slice(0, NAMED_MEMBERS).join(", ")}${more}`;
  }
}
