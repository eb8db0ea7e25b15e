// The `Topic` class that applications use, with its options and the validation of names and values.

import { isUint8Array } from "node:util/types";
import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { knownOptions } from "../base/input/call-options.js";
import { isRefusal, quotingError, warnOfRefusal } from "../base/input/refusals.js";
import { optionText } from "../base/input/wrong-input.js";
import type { Logger } from "../base/logger.js";
import type { WaitOptions } from "../base/time/waits.js";
import { isTraced, traced } from "../base/traces.js";
import { encodeHeaders, type MessageHeaders } from "../base/values/headers.js";
import {
  borrowedPayloadOf,
  type Codec,
  checkCodec,
  decodePayload,
} from "../base/values/payload-encoding.js";
import {
  checkSchema,
  issuesText,
  type StandardSchema,
  validate,
} from "../base/values/standard-schema.js";
import type { PublishedValue, ReceivedValue, ValueOptions } from "../base/values/value-options.js";
import { checkName } from "../base/values/value-options.js";
import type { MessageContent } from "./core/model/message-batch.js";
import type { Retention } from "./core/model/topic-frames.js";
import type { Selector } from "./core/model/topic-patterns.js";
import { DEFAULT_RETENTION } from "./core/state/topic-log.js";
import type { Publisher } from "./publisher.js";
import type { Subscription } from "./subscription.js";
import type { TopicDetail } from "./topic-stats.js";

/** Options of {@link Peer.topic}. */
export interface TopicOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = Uint8Array,
> extends ValueOptions<Schema, Value> {
  /**
   * How many of this peer's messages every member keeps for subscribers that start later or were disconnected. Default
   * 256 messages, 1 MiB and 60 s; members drop what exceeds any of the three. With `false`, messages are sent only to
   * the members that have a subscriber, and nothing is kept.
   */
  readonly retain?: Partial<Retention> | boolean | undefined;
}

/** Options of {@link Topic.subscribe}. */
export interface SubscriptionOptions {
  /**
   * Where to start reading. `now`, the default, starts with messages published from now on. `retained` starts with all
   * retained messages. The `cursor` of an event from the same topic or pattern starts after that event.
   */
  readonly from?: "now" | "retained" | (string & {}) | undefined;
  /** Aborting this signal ends the subscription. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link Topic.publish}. */
export interface PublishOptions {
  /** Text headers that are delivered with the value. */
  readonly headers?: MessageHeaders | undefined;
}

/** Options of {@link Topic.send}. If the call times out or is aborted while it waits, the message is not published. */
export interface SendOptions extends PublishOptions, WaitOptions {}

/** The options of one subscription, together with the schema and the codec that decode its messages. */
export interface SubscriptionSettings extends SubscriptionOptions {
  readonly schema?: StandardSchema | undefined;
  readonly codec?: Codec | undefined;
}

/** The limits and services of a peer that all its `Topic` objects share. */
export interface TopicParts {
  readonly maxPayloadBytes: number;
  readonly logger: Logger;
  readonly publisher: Publisher;
  subscribe(selector: Selector, settings: SubscriptionSettings): Subscription<unknown>;
  inspect(topic: string): TopicDetail;
}

const TOPIC_OPTIONS = ["schema", "codec", "retain"];
const PUBLISH_OPTIONS = ["headers"];
const SEND_OPTIONS = ["headers", "signal", "timeoutMs"];
const NO_OPTIONS = {};

/** One topic, as {@link Peer.topic} returns it. It holds no resources, and need not be closed. */
export class Topic<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array> {
  /** The name of the topic. */
  readonly name: string;
  readonly #parts: TopicParts;
  readonly #schema: StandardSchema | undefined;
  readonly #codec: Codec | undefined;
  readonly #retention: Retention | undefined;

  /** @internal */
  constructor(parts: TopicParts, name: string, options: TopicOptions<Schema, Value>) {
    const { schema, codec, retain } = knownOptions("topic", options, TOPIC_OPTIONS);
    checkName(name, "the name of a topic");
    refuseWildcard(name);
    checkSchema(schema);
    checkCodec(codec);
    this.#parts = parts;
    this.name = name;
    this.#schema = schema;
    this.#codec = codec;
    this.#retention = retentionOf(retain);
  }

  /**
   * Queues a value for all subscribers, including those of this peer, and returns the ID of the message. A topic with
   * neither a schema nor a codec accepts only bytes. With only a schema, bytes are sent as they are and other values as
   * JSON.
   *
   * ```ts
   * peer.topic("news").publish(Buffer.from("hello"));
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE for a value that the schema rejects, that cannot be encoded, or that is
   * longer than `limits.maxPayloadBytes`; INVALID_OPTION for bad headers, or beyond `limits.maxTopics`;
   * TOO_MANY_MESSAGES when the publish queue is full or beyond `limits.maxPublishedPerSecond` (use {@link Topic.send}
   * to wait instead); STOPPED.
   */
  publish(value: PublishedValue<Schema, Value>, options: PublishOptions = NO_OPTIONS): string {
    knownOptions("publish", options, PUBLISH_OPTIONS);
    return this.#submit("publish", value, options ?? NO_OPTIONS);
  }

  /**
   * Publishes like {@link Topic.publish}, but waits while the publish queue is more than half full or
   * `limits.maxPublishedPerSecond` is reached. Resolves with the id once the message is queued; {@link Peer.flush}
   * waits for its delivery. Calls on one topic keep their order.
   *
   * @throws {@link GossipError} As `publish`, but TOO_MANY_MESSAGES only after `timeoutMs`. Whatever the signal was
   * aborted with.
   */
  send(value: PublishedValue<Schema, Value>, options: SendOptions = NO_OPTIONS): Promise<string> {
    try {
      knownOptions("send", options, SEND_OPTIONS);
      return this.#submit("send", value, options ?? NO_OPTIONS);
    } catch (error) {
      if (!isRefusal(error)) return Promise.reject(error);
      warnOfRefusal(this.#parts.logger, "topic.send", error);
      return kept(Promise.reject(error));
    }
  }

  /**
   * Subscribes to the messages that any member publishes on this topic, including this peer. The subscription ends when
   * you stop iterating, the signal is aborted or the peer stops. Each call returns an independent subscription. On a
   * topic without retention, await {@link Subscription.ready} before you rely on messages from other members.
   *
   * ```ts
   * for await (const event of peer.topic("news").subscribe({ from: "retained" })) {
   *   if (event.type === "message") console.log(event.from, event.value);
   *   if (event.type === "gap") console.log(`missed ${event.missed}`);
   * }
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION for a cursor that is malformed or belongs to another topic, or beyond
   * `limits.maxTopics`; REGISTRY_FULL; STOPPED.
   */
  subscribe(options: SubscriptionOptions = {}): Subscription<ReceivedValue<Schema, Value>> {
    const settings = {
      ...knownOptions("subscribe", options, ["from", "signal"]),
      schema: this.#schema,
      codec: this.#codec,
    };
    const subscription = this.#parts.subscribe({ name: this.name, isPattern: false }, settings);
    return subscription as Subscription<ReceivedValue<Schema, Value>>;
  }

  /**
   * Returns the topic's publishers and its latest retained messages, for diagnostics. It does not subscribe, and the
   * messages do not count as delivered.
   */
  inspect(): TopicDetail {
    return this.#parts.inspect(this.name);
  }

  #submit<Way extends "publish" | "send">(
    way: Way,
    value: unknown,
    options: SendOptions,
  ): ReturnType<Publisher[Way]> {
    const { name } = this;
    const content = this.#contentOf(value, options);
    const submit = (sent: MessageContent) =>
      this.#parts.publisher[way](name, sent, this.#retention, options) as ReturnType<
        Publisher[Way]
      >;
    if (!isTraced(name)) return submit(content);
    const headers = { ...options.headers };
    return traced({ type: "publish", name, headers }, () =>
      submit({ ...content, headers: encodeHeaders(headers) }),
    );
  }

  /**
   * Validates and encodes a value and its headers. The returned payload may be the application's own array, not a copy.
   */
  #contentOf(value: unknown, options: PublishOptions): MessageContent {
    const { maxPayloadBytes } = this.#parts;
    const headers = encodeHeaders(options.headers);
    if (this.#schema === undefined && this.#codec === undefined) {
      if (!isUint8Array(value)) {
        throw invalidValue("this topic takes a Uint8Array: give it a schema, or codec: json()");
      }
      if (value.length <= maxPayloadBytes) return { encoding: "bytes", payload: value, headers };
    }
    const sent = borrowedPayloadOf(value, maxPayloadBytes, this.#codec);
    // Validate the value as subscribers will receive it. For example, JSON turns a date into a string.
    if (this.#schema !== undefined) checkValue(decodePayload(sent, this.#codec), this.#schema);
    return { encoding: sent.encoding, payload: sent.data, headers };
  }
}

function checkValue(value: unknown, schema: StandardSchema): void {
  const result = validate(schema, value);
  if ("then" in result) {
    void kept(result);
    throw invalidValue(
      "the schema of a topic must be synchronous, and this one returned a promise",
    );
  }
  if (result.issues === undefined) return;
  const summary = "the value does not match the topic's schema";
  throw quotingError(summary, `${summary}: ${issuesText(result.issues)}`);
}

function retentionOf(given: TopicOptions["retain"] = true): Retention | undefined {
  if (typeof given === "boolean") return given ? DEFAULT_RETENTION : undefined;
  if (typeof given !== "object" || given === null)
    throw invalid(`retain must be false, or { messages, bytes, forMs }, not ${optionText(given)}`);
  const known = knownOptions("a topic's retain", given, Object.keys(DEFAULT_RETENTION));
  for (const [name, value] of Object.entries(known)) {
    if (value === undefined || (Number.isSafeInteger(value) && value >= 0)) continue;
    throw invalid(`retain.${name} is ${optionText(value)}: give a whole number, 0 or more`);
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

function invalidValue(message: string): GossipError {
  return new GossipError("INVALID_VALUE", message);
}

/** Refuses a name that is written like a pattern, because the application expects it to match other topics. */
function refuseWildcard(name: string): void {
  if (!/\*$|(^|\.)(\*\.|>$)/.test(name)) return;
  const message = `topic(${JSON.stringify(name)}) expands no wildcard: to read many topics, call peer.subscribe with a pattern such as "room.*"`;
  throw new GossipError("INVALID_OPTION", message);
}
