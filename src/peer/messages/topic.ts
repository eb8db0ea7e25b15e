// Topics as an application holds them: it publishes values on them, and subscribes to those of all members.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../../core/base/errors.js";
import type { Limits } from "../../core/base/limits.js";
import { RateLimit } from "../../core/base/rate-limit.js";
import type { Retention } from "../../core/messages/topic-frames.js";
import { DEFAULT_RETENTION } from "../../core/messages/topic-log.js";
import { TopicPositions } from "../../core/messages/topic-positions.js";
import type { ReadFrom } from "../../core/messages/topics.js";
import { MAX_TOPIC_BYTES } from "../../wire/topic-codec.js";
import { knownOptions, unknownOption } from "../options/call-options.js";
import type { MessagesDriver } from "./messages-driver.js";
import { payloadOf, sentValue } from "./payload-encoding.js";
import {
  issuesText,
  type SchemaInput,
  type SchemaOutput,
  type StandardSchema,
} from "./standard-schema.js";
import { messageId, type Subscription, TopicSubscription } from "./subscription.js";
import { TopicCounters, type TopicDetail, type TopicStats, topicDetail } from "./topic-stats.js";

/** The type that a topic accepts under its schema; bytes without a schema. */
export type PublishedValue<Schema> = Schema extends StandardSchema
  ? SchemaInput<Schema>
  : Uint8Array;
/** The type that subscribers get under the topic's schema; bytes without a schema. */
export type ReceivedValue<Schema> = Schema extends StandardSchema
  ? SchemaOutput<Schema>
  : Uint8Array;

/** Options of {@link Peer.topic}. */
export interface TopicOptions<Schema extends StandardSchema | undefined = undefined> {
  /**
   * The schema of values. `publish` refuses values that do not match; subscribers are told when such a value
   * arrives.
   */
  readonly schema?: Schema;
  /**
   * How much of this peer's messages each peer keeps, for subscribers that come later or were away. Default
   * 256 messages, of 1 MiB in all, for 60 s; peers drop what exceeds any of the three.
   */
  readonly retain?: Partial<Retention> | undefined;
}

/** Options of {@link Topic.subscribe}. */
export interface SubscriptionOptions {
  /**
   * Where to begin: `now`, the default, with what is published from now on; `retained` with all that is still
   * there; a `cursor` after the event that had it.
   */
  readonly from?: "now" | "retained" | (string & {}) | undefined;
  /** Ends the subscription when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** What the topics of one peer have in common. */
interface TopicsParts {
  readonly limits: Limits;
  readonly driver: MessagesDriver;
  readonly rate: RateLimit;
  readonly subscriptions: Set<TopicSubscription>;
  readonly counters: TopicCounters;
  isStopped: boolean;
}

/** The topics that one peer's application uses. */
export class Topics {
  readonly #parts: TopicsParts | undefined;

  /** Without a driver this peer speaks no protocol that has topics. */
  constructor(limits: Limits, driver: MessagesDriver | undefined) {
    if (driver === undefined) return;
    const rate = new RateLimit(limits.maxPublishedPerSecond, driver.now());
    const counters = new TopicCounters(limits.maxTopics);
    this.#parts = { limits, driver, rate, counters, subscriptions: new Set(), isStopped: false };
  }

  open<Schema extends StandardSchema | undefined>(
    name: string,
    options: TopicOptions<Schema>,
  ): Topic<Schema> {
    const { schema, retain } = knownOptions(options);
    const parts = this.#parts;
    if (parts === undefined) {
      throw invalid('this peer has no topics: it was started with failureDetection "immediate"');
    }
    checkName(name);
    const retention = retentionOf(retain);
    return new Topic(parts, name, schema as Schema, retention);
  }

  stats(): readonly TopicStats[] {
    return this.#parts?.counters.stats(this.#parts.driver.core.topics.table) ?? [];
  }

  /** No more messages come; those that wait can still be read. */
  stop(): void {
    if (this.#parts === undefined) return;
    this.#parts.isStopped = true;
    for (const subscription of this.#parts.subscriptions) subscription.end();
  }
}

/** One topic, as {@link Peer.topic} gives it. */
export class Topic<Schema extends StandardSchema | undefined = undefined> {
  /** Its name. */
  readonly name: string;
  readonly #parts: TopicsParts;
  readonly #schema: Schema;
  readonly #retention: Retention;

  /** @internal */
  constructor(parts: TopicsParts, name: string, schema: Schema, retention: Retention) {
    this.#parts = parts;
    this.name = name;
    this.#schema = schema;
    this.#retention = retention;
  }

  /**
   * Sends a value to all subscribers, those of this peer included, and returns the id of the message. Bytes are
   * sent as they are, and all else as JSON.
   *
   * @throws {@link GossipError} INVALID_VALUE for what the schema does not allow, JSON has no place for, or is
   * longer than `limits.maxPayloadBytes`; INVALID_OPTION for more topics than `limits.maxTopics`; TOO_MANY_MESSAGES beyond
   * `limits.maxPublishedPerSecond`, or where some would be lost before they have gone out; STOPPED.
   */
  publish(value: PublishedValue<Schema>): string {
    const { limits, driver, rate, isStopped } = this.#parts;
    if (isStopped) throw new GossipError("STOPPED", "the peer has stopped: start a new one");
    checkBytes(value, this.#schema);
    const sent = payloadOf(value, limits.maxPayloadBytes);
    const { encoding, data: payload } = sent;
    // As the subscribers will get it: JSON makes a text of a date.
    checkValue(sentValue(sent), this.#schema);
    const now = driver.now();
    if (!rate.take(now)) {
      const message = `more than ${limits.maxPublishedPerSecond} messages in a second (limits.maxPublishedPerSecond): put several values into one, or wait`;
      throw new GossipError("TOO_MANY_MESSAGES", message);
    }
    if (driver.core.topics.isOverrun(this.name, payload.length)) {
      const message = `what was published on ${this.name} has not gone out yet: wait a moment, or publish less at once`;
      throw new GossipError("TOO_MANY_MESSAGES", message);
    }
    openName(this.#parts, this.name);
    const published = driver.core.publish(this.name, { encoding, payload }, this.#retention, now);
    this.#parts.counters.onPublished(this.name);
    driver.drain();
    return messageId(published.log, published.message.sequence);
  }

  /**
   * The messages of all members, this peer included, from the moment of this call: until the reader stops,
   * the signal is aborted or the peer stops. Each call gives a reader of its own.
   *
   * @throws {@link GossipError} INVALID_OPTION for what is no cursor, or for too many topics; STOPPED.
   */
  subscribe(options: SubscriptionOptions = {}): Subscription<ReceivedValue<Schema>> {
    const { driver, subscriptions, isStopped } = this.#parts;
    const { from = "now", signal } = knownOptions(options);
    if (isStopped) throw new GossipError("STOPPED", "the peer has stopped: start a new one");
    const start = startOf(from);
    openName(this.#parts, this.name);
    const { topics } = driver.core;
    const subscription = new TopicSubscription(
      this.#schema,
      (reader) => {
        signal?.removeEventListener("abort", onAbort);
        topics.unsubscribe(this.name, reader);
        subscriptions.delete(subscription);
      },
      (item) => this.#parts.counters.onRead(this.name, item),
    );
    const onAbort = (): void => void subscription.return();
    const onItem = (): void => subscription.onItem();
    subscription.begin(topics.subscribe(this.name, start, onItem, driver.now()));
    subscriptions.add(subscription);
    signal?.addEventListener("abort", onAbort, { once: true });
    if (signal?.aborted === true) onAbort();
    return subscription as unknown as Subscription<ReceivedValue<Schema>>;
  }

  /** The publishers and the latest retained messages, for diagnosis. It does not subscribe, and counts no delivery. */
  inspect(): TopicDetail {
    const { driver } = this.#parts;
    const now = driver.now();
    return topicDetail([...driver.core.topics.table.of(this.name)], now);
  }
}

/** The name counts until its last subscription ends, or for ever once something was published. */
function openName({ driver, limits: { maxTopics } }: TopicsParts, name: string): void {
  if (driver.core.topics.open(name)) return;
  throw invalid(`there are ${maxTopics} topics already (limits.maxTopics): use fewer names`);
}

function checkBytes(value: unknown, schema: StandardSchema | undefined): void {
  if (schema !== undefined || isUint8Array(value)) return;
  const message = "a topic without a schema takes a Uint8Array: give the topic a schema";
  throw new GossipError("INVALID_VALUE", message);
}

/** What is sent is the value itself: whoever gets it has the schema make of it what it makes. */
function checkValue(value: unknown, schema: StandardSchema | undefined): void {
  if (schema === undefined) return;
  const result = schema["~standard"].validate(value);
  if ("then" in result) {
    result.catch(() => {});
    const message = "the schema of a topic has to check at once, and this one gives a promise";
    throw new GossipError("INVALID_VALUE", message);
  }
  if (result.issues === undefined) return;
  const message = `the value is not what the topic takes: ${issuesText(result.issues)}`;
  throw new GossipError("INVALID_VALUE", message);
}

function startOf(from: string): ReadFrom {
  if (from === "now" || from === "retained") return from;
  const positions = TopicPositions.parse(String(from));
  if (positions !== undefined) return positions;
  throw invalid('from is neither "now" nor "retained" nor the cursor of a message');
}

function checkName(name: string): void {
  const bytes = typeof name === "string" ? Buffer.byteLength(name) : 0;
  if (bytes >= 1 && bytes <= MAX_TOPIC_BYTES) return;
  throw invalid(`the name of a topic has 1 to ${MAX_TOPIC_BYTES} bytes in UTF-8`);
}

function retentionOf(given: TopicOptions["retain"] = {}): Retention {
  if (typeof given !== "object") throw invalid("retain is given as { messages, bytes, forMs }");
  const known = Object.keys(DEFAULT_RETENTION);
  for (const [name, value] of Object.entries(given)) {
    if (!known.includes(name)) throw unknownOption(`retain.${name}`, known);
    if (value === undefined || (Number.isSafeInteger(value) && value >= 0)) continue;
    throw invalid(`retain.${name} is ${value}: give a whole number, 0 or more`);
  }
  const { messages, bytes, forMs } = DEFAULT_RETENTION;
  return {
    messages: given.messages ?? messages,
    bytes: given.bytes ?? bytes,
    forMs: given.forMs ?? forMs,
  };
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_OPTION", message);
}
