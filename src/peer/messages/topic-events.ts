// The events that a subscriber reads: messages with their values, and what it has to know instead of them.

import type { GapItem, GapReason, MessagesItem } from "../../core/messages/subscriber-queue.js";
import type { LogId } from "../../core/messages/topic-frames.js";
import type { Cursor } from "../../core/messages/topic-positions.js";
import type { MessageHeaders } from "./headers.js";

/** What all events have. */
interface EventHead {
  /** The name of the topic. */
  readonly topic: string;
  /** The address of the publisher. It is not authenticated: a hostile member can forge it, also with TLS. */
  readonly from: string;
  /** The position after this event, for {@link SubscriptionOptions.from} of a later subscription at any peer. */
  readonly cursor: string;
}

/** What a message has, whether its value could be read or not. */
interface MessageHead extends EventHead {
  /** Unique within the topic. It names the publisher, one of its logs, and the message's number there. */
  readonly id: string;
  /** A hybrid logical clock for sorting across publishers: a peer that has seen a message writes a later one. */
  readonly clock: number;
  /** The headers, if the message was published with any. */
  readonly headers?: MessageHeaders;
  /** Set if the message had headers, and a relay of an older release dropped them. */
  readonly headersLost?: true;
}

/** A message of a topic. */
export interface ReceivedMessage<Value> extends MessageHead {
  /** The tag of the union. */
  readonly type: "message";
  /** What was published, as the topic's codec and schema make it. */
  readonly value: Value;
}

/** A message whose value the topic's codec or schema refuses. */
export interface UnreadableMessage extends MessageHead {
  /** The tag of the union. */
  readonly type: "invalid";
  /** What is wrong with it. */
  readonly reason: string;
  /** Absent. */
  readonly value?: undefined;
}

/** Messages that this subscriber will not get. */
export interface TopicGap extends EventHead {
  /** The tag of the union. */
  readonly type: "gap";
  /** The number of messages that are known to be missed. */
  readonly missed: number;
  /** True if more may be missed, for example after the publisher's crash or once its log has been forgotten. */
  readonly countUnknown: boolean;
  /** Why they are missed. */
  readonly reason: GapReason;
  /** Absent. */
  readonly value?: undefined;
  /** Absent. */
  readonly id?: undefined;
  /** Absent. */
  readonly headers?: undefined;
}

/** What a subscriber of a topic gets. */
export type TopicEvent<Value> = ReceivedMessage<Value> | UnreadableMessage | TopicGap;

/** The generations whose text is remembered: writing one in base 36 costs more than the rest of a delivery. */
const MAX_GENERATION_TEXTS = 1_024;
const GENERATION_TEXTS = new Map<number, string>();
let latestLog: LogId | undefined;
let latestPrefix = "";

/** The id of a message. */
export function messageId(log: LogId, sequence: number): string {
  if (log !== latestLog) {
    if (GENERATION_TEXTS.size >= MAX_GENERATION_TEXTS) GENERATION_TEXTS.clear();
    const generation = GENERATION_TEXTS.get(log.generation) ?? log.generation.toString(36);
    GENERATION_TEXTS.set(log.generation, generation);
    latestLog = log;
    latestPrefix = `${log.origin}/${generation}${log.isDirect === true ? "-direct" : ""}/`;
  }
  return latestPrefix + sequence;
}

/** An event of any type. The fields that vary are assigned by the functions below. */
class Event {
  /** A cursor names all publishers, so it is written only on demand. It is an own property, so that copies have it. */
  static readonly #LAZY_CURSOR = {
    enumerable: true,
    get(this: Event): string {
      return this.#place.toString();
    },
  };

  type: TopicEvent<unknown>["type"];
  readonly from: string;
  readonly #topic: string;
  readonly #place: Cursor;

  constructor(
    type: TopicEvent<unknown>["type"],
    { origin, topic }: LogId,
    place: Cursor,
    isOfPattern: boolean,
  ) {
    this.type = type;
    this.from = origin;
    this.#topic = topic;
    this.#place = place;
    Object.defineProperty(this, "cursor", Event.#LAZY_CURSOR);
    if (isOfPattern) Object.defineProperty(this, "topic", { value: topic, enumerable: true });
  }

  get topic(): string {
    return this.#topic;
  }
}

/** A message whose value and headers are yet to be set. */
export interface OpenMessage {
  type: "message" | "invalid";
  id: string;
  clock: number;
  value?: unknown;
  reason?: string;
  headers?: MessageHeaders;
  headersLost?: true;
}

/** The event of the message that was just taken, without its value and headers. */
export function openMessage(
  { log, batch, message }: MessagesItem,
  place: Cursor,
  isOfPattern: boolean,
): OpenMessage {
  const event = new Event("message", log, place, isOfPattern) as unknown as OpenMessage;
  event.id = messageId(log, message.sequence);
  event.clock = message.clock;
  // A publisher marks the presence of headers by an odd clock.
  if (batch.isStripped && message.clock % 2 === 1) event.headersLost = true;
  return event;
}

/** The event of a gap. */
export function gapEvent(
  { log, missed, countUnknown, reason }: GapItem,
  place: Cursor,
  isOfPattern: boolean,
): TopicGap {
  return Object.assign(new Event("gap", log, place, isOfPattern), {
    missed,
    countUnknown,
    reason,
  }) as unknown as TopicGap;
}
