// The events that a subscriber reads: messages with their values, and what it has to know instead of them.

import type { MessageHeaders } from "../base/values/headers.js";
import type { Cursor } from "./core/cursor-trail.js";
import type { GapItem, GapReason, MessagesItem } from "./core/subscriber-queue.js";
import type { LogId } from "./core/topic-frames.js";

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
/** V8 caches the text of each number, so that it survives a collection. Ids take their last digits from here. */
const LAST_DIGITS = Array.from({ length: 100 }, (_, number) => String(number).padStart(2, "0"));

/** The id of a message. */
export function messageId(log: LogId, sequence: number): string {
  if (log !== latestLog) {
    if (GENERATION_TEXTS.size >= MAX_GENERATION_TEXTS) GENERATION_TEXTS.clear();
    const generation = GENERATION_TEXTS.get(log.generation) ?? log.generation.toString(36);
    GENERATION_TEXTS.set(log.generation, generation);
    latestLog = log;
    latestPrefix = `${log.origin}/${generation}${log.isDirect === true ? "-direct" : ""}/`;
  }
  if (sequence < 100) return latestPrefix + sequence;
  return latestPrefix + Math.floor(sequence / 100) + LAST_DIGITS[sequence % 100];
}

const PLACE = Symbol("place");
/** All events share one getter: with a closure each, V8 would keep every event as a dictionary. */
const LAZY_CURSOR = {
  enumerable: true,
  get(this: { readonly [PLACE]: Cursor }): string {
    return this[PLACE].toString();
  },
};

/** A cursor names all publishers, so it is written on demand. It is an own property, so that copies have it. */
function withCursor<Event>(event: object, place: Cursor): Event {
  Object.defineProperty(event, PLACE, { value: place });
  return Object.defineProperty(event, "cursor", LAZY_CURSOR) as Event;
}

/** A message whose value and headers are yet to be set. */
export interface OpenMessage {
  type: "message" | "invalid";
  readonly topic: string;
  readonly from: string;
  readonly id: string;
  readonly clock: number;
  readonly cursor: string;
  value?: unknown;
  reason?: string;
  headers?: MessageHeaders;
  headersLost?: true;
}

/** The event of the message that was just taken, without its value and headers. */
export function openMessage(
  { log, batch, message }: MessagesItem,
  place: Cursor | string,
): OpenMessage {
  const { topic, origin: from } = log;
  const { clock } = message;
  const id = messageId(log, message.sequence);
  const event: OpenMessage =
    typeof place === "string"
      ? { type: "message", topic, from, id, clock, value: undefined, cursor: place }
      : withCursor({ type: "message", topic, from, id, clock, value: undefined }, place);
  // A publisher marks the presence of headers by an odd clock.
  if (batch.isStripped && clock % 2 === 1) event.headersLost = true;
  return event;
}

/** The event of a gap. */
export function gapEvent({ log, missed, countUnknown, reason }: GapItem, place: Cursor): TopicGap {
  const { topic, origin: from } = log;
  return withCursor({ type: "gap", topic, from, missed, countUnknown, reason }, place);
}
