// The events that a subscriber reads: messages, invalid messages and gaps.

import type { MessageHeaders } from "../base/values/headers.js";
import type { LogId } from "./core/model/topic-frames.js";
import type { Cursor } from "./core/subscribing/cursor-trail.js";
import type { GapItem, GapReason, MessagesItem } from "./core/subscribing/subscriber-queue.js";

/** The fields that all topic events have. */
interface EventHead {
  /** The name of the topic. */
  readonly topic: string;
  /** The address of the publisher. It is not authenticated: a hostile member can forge it, also with TLS. */
  readonly from: string;
  /**
   * The position after this event. To resume from it, pass it as {@link SubscriptionOptions.from} to a later
   * subscription at any peer.
   */
  readonly cursor: string;
}

/** The fields that valid and invalid messages both have. */
interface MessageHead extends EventHead {
  /**
   * The message's ID, unique within the topic. It consists of the publisher's address, a generation that changes when
   * the publisher restarts, and the message's sequence number.
   */
  readonly id: string;
  /**
   * A hybrid logical timestamp for sorting the messages of different publishers. After a peer has seen a message, its
   * own messages get later timestamps, unless that message's timestamp was more than a minute ahead of the peer's
   * clock.
   */
  readonly clock: number;
  /** The headers, if the message was published with any. */
  readonly headers?: MessageHeaders;
}

/** A message of a topic. */
export interface ReceivedMessage<Value> extends MessageHead {
  readonly type: "message";
  /** The published value, after the topic's codec has decoded it and its schema has validated it. */
  readonly value: Value;
}

/** A message whose value the topic's codec could not decode, or its schema rejected. */
export interface UnreadableMessage extends MessageHead {
  readonly type: "invalid";
  /** Why the value could not be decoded or validated. */
  readonly reason: string;
  readonly value?: undefined;
}

/** A notice that this subscriber has missed messages, and will not receive them. */
export interface TopicGap extends EventHead {
  readonly type: "gap";
  /** The number of messages that are known to have been missed. */
  readonly missed: number;
  /**
   * True if the subscriber may have missed more messages than `missed` says. That happens, for example, after the
   * publisher crashed, or after the peers have forgotten how many messages it published.
   */
  readonly countUnknown: boolean;
  /** Why the messages were missed. */
  readonly reason: GapReason;
  readonly value?: undefined;
  readonly id?: undefined;
  readonly headers?: undefined;
}

/** An event that a subscriber reads: a message, an invalid message or a gap. Check `type` to tell them apart. */
export type TopicEvent<Value> = ReceivedMessage<Value> | UnreadableMessage | TopicGap;

/**
 * The size of the cache of publisher generations that are already formatted in base 36 for message IDs. Formatting a
 * generation costs more than the rest of a message's delivery.
 */
const MAX_GENERATION_TEXTS = 1_024;
const GENERATION_TEXTS = new Map<number, string>();
let latestLog: LogId | undefined;
let latestPrefix = "";
/**
 * The strings "00" to "99", used for the last two digits of message IDs. V8 caches the string of each number that it
 * formats, so formatting every whole sequence number would create many strings that survive garbage collection.
 */
const LAST_DIGITS = Array.from({ length: 100 }, (_, number) => String(number).padStart(2, "0"));

/** Formats a message ID from the publisher's address, the log's generation and the sequence number. */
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
/**
 * The `cursor` getter that all events share. With a separate closure for each event, V8 would store events in slow
 * dictionary mode.
 */
const LAZY_CURSOR = {
  enumerable: true,
  get(this: { readonly [PLACE]: Cursor }): string {
    return this[PLACE].toString();
  },
};

/**
 * Adds a `cursor` property to an event. The cursor is serialized only on demand, because it lists all publishers. The
 * property is an own property of the event, so that copies of the event include it.
 */
function withCursor<Event>(event: object, place: Cursor): Event {
  Object.defineProperty(event, PLACE, { value: place });
  return Object.defineProperty(event, "cursor", LAZY_CURSOR) as Event;
}

/** A message event under construction, whose value and headers are not set yet. */
export interface PartialMessageEvent {
  type: "message" | "invalid";
  readonly topic: string;
  readonly from: string;
  readonly id: string;
  readonly clock: number;
  readonly cursor: string;
  value?: unknown;
  reason?: string;
  headers?: MessageHeaders;
}

/** Creates the event that a subscriber receives for a queued message. The event's value and headers are not set yet. */
export function openMessage(
  { log, message }: MessagesItem,
  place: Cursor | string,
): PartialMessageEvent {
  const { topic, origin: from } = log;
  const { clock } = message;
  const id = messageId(log, message.sequence);
  return typeof place === "string"
    ? { type: "message", topic, from, id, clock, value: undefined, cursor: place }
    : withCursor({ type: "message", topic, from, id, clock, value: undefined }, place);
}

/** Creates the event for a gap that was taken from the queue. */
export function gapEvent({ log, missed, countUnknown, reason }: GapItem, place: Cursor): TopicGap {
  const { topic, origin: from } = log;
  return withCursor({ type: "gap", topic, from, missed, countUnknown, reason }, place);
}
