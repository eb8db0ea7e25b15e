// One subscriber of a topic, as it reads: messages with their values, and what it has to know instead of them.

import { thrownText } from "../../core/base/thrown.js";
import type {
  GapReason,
  ReaderItem,
  SubscriberQueue,
} from "../../core/messages/subscriber-queue.js";
import type { LogId } from "../../core/messages/topic-frames.js";
import type { Cursor } from "../../core/messages/topic-positions.js";
import type { AsyncItems } from "../async-items.js";
import { checkedValue } from "./payload-encoding.js";
import type { StandardSchema } from "./standard-schema.js";

/** What is told of a message, whether its value could be read or not. */
interface MessageHead {
  /** The address of the member that published it. It is not authenticated: a hostile member can forge it, also with TLS. */
  readonly from: string;
  /** No other message has it; it names the publisher, when that one started, and which of its messages it is. */
  readonly id: string;
  /** Where to go on after it: {@link SubscriptionOptions.from} of a later subscription, of any peer. */
  readonly cursor: string;
  /**
   * A hybrid logical clock: whoever had seen a message writes a later one. For those who want to sort the
   * messages of several publishers.
   */
  readonly clock: number;
}

/** A message of a topic. */
export interface ReceivedMessage<Value> extends MessageHead {
  /** The tag of the union. */
  readonly type: "message";
  /** What was published, as the topic's schema makes it. */
  readonly value: Value;
}

/** A message whose value the topic's schema does not allow. */
export interface UnreadableMessage extends MessageHead {
  /** The tag of the union. */
  readonly type: "invalid";
  /** What is wrong with it. */
  readonly reason: string;
  /** Not there. */
  readonly value?: undefined;
}

/** Messages that this subscriber will not get. */
export interface TopicGap {
  /** The tag of the union. */
  readonly type: "gap";
  /** The address of the member that published them. */
  readonly from: string;
  /** How many; 0 for a restart of the publisher by which none is known to be lost. */
  readonly missed: number;
  /** Why. */
  readonly reason: GapReason;
  /** As that of a message. */
  readonly cursor: string;
  /** Not there. */
  readonly value?: undefined;
  /** Not there. */
  readonly id?: undefined;
}

/** What a subscriber of a topic gets. */
export type TopicEvent<Value> = ReceivedMessage<Value> | UnreadableMessage | TopicGap;

/** The events of one subscriber, in their order. */
export type Subscription<Value> = AsyncItems<TopicEvent<Value>>;

type Result = IteratorResult<TopicEvent<unknown>, undefined>;
type WithoutCursor<Event> = Event extends unknown ? Omit<Event, "cursor"> : never;

const DONE = { value: undefined, done: true } as const;
const PLACE = Symbol("place");
/**
 * A cursor names all publishers, so it is written out only on demand. All events share one getter: with a closure
 * each, V8 would keep every event as a dictionary.
 */
const LAZY_CURSOR = {
  enumerable: true,
  get(this: { readonly [PLACE]: Cursor }): string {
    return this[PLACE].toString();
  },
};
/** Writing a generation in base 36 costs far more than the rest of an id. */
const ID_PREFIXES = new WeakMap<LogId, string>();

/** Reads what a reader of the core is given. */
export class TopicSubscription implements Subscription<unknown> {
  readonly #schema: StandardSchema | undefined;
  readonly #onEnd: (reader: SubscriberQueue) => void;
  readonly #onRead: ((item: ReaderItem) => void) | undefined;
  #reader: SubscriberQueue | undefined;
  #waiting: ((result: Result | Promise<Result>) => void)[] = [];
  #isOver = false;

  constructor(
    schema: StandardSchema | undefined,
    onEnd: (reader: SubscriberQueue) => void,
    onRead?: (item: ReaderItem) => void,
  ) {
    this.#schema = schema;
    this.#onEnd = onEnd;
    this.#onRead = onRead;
  }

  /** How far the reader has read, also before its first event. Empty after `return()`. */
  get cursor(): string {
    return this.#reader?.cursor.toString() ?? "";
  }

  begin(reader: SubscriberQueue): void {
    this.#reader = reader;
  }

  /** Something came. */
  onItem(): void {
    while (this.#waiting.length > 0) {
      const event = this.#take();
      if (event === undefined) return;
      this.#waiting.shift()?.(event);
    }
  }

  /** No more comes; what waits can still be read. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#reader !== undefined) this.#onEnd(this.#reader);
    for (const resolve of this.#waiting) resolve(DONE);
    this.#waiting = [];
  }

  next(): Promise<Result> {
    const event = this.#take();
    if (event !== undefined) return event;
    if (this.#isOver) return Promise.resolve(DONE);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** The reader stopped reading, as by `break`. */
  return(): Promise<Result> {
    this.end();
    this.#reader = undefined;
    return Promise.resolve(DONE);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #take(): Promise<Result> | undefined {
    const reader = this.#reader;
    const item = reader?.take();
    if (reader === undefined || item === undefined) return undefined;
    this.#onRead?.(item);
    return eventOf(item, reader.cursor, this.#schema);
  }
}

function eventOf(
  item: ReaderItem,
  place: Cursor,
  schema: StandardSchema | undefined,
): Promise<Result> {
  if (item.type === "gap") {
    const { origin: from, missed, reason } = item;
    return Promise.resolve(resultOf({ type: "gap", from, missed, reason }, place));
  }
  const { encoding, clock, sequence, payload } = item.message;
  const from = item.log.origin;
  const id = messageId(item.log, sequence);
  // A copy: what is held here is given to others too. JSON is only parsed.
  const data = schema !== undefined && encoding === "json" ? payload : payload.slice();
  const messageOf = (value: unknown) =>
    resultOf({ type: "message", value, from, id, clock }, place);
  if (schema === undefined) return Promise.resolve(messageOf(data));
  // The application is called once what led to it is done with.
  return Promise.resolve()
    .then(() => checkedValue({ encoding, data }, schema))
    .then(messageOf, (error) =>
      resultOf({ type: "invalid", reason: thrownText(error), from, id, clock }, place),
    );
}

function resultOf(event: WithoutCursor<TopicEvent<unknown>>, place: Cursor): Result {
  Object.defineProperty(event, PLACE, { value: place });
  Object.defineProperty(event, "cursor", LAZY_CURSOR);
  return { value: event as TopicEvent<unknown>, done: false };
}

/** What names a message among all. */
export function messageId(log: LogId, sequence: number): string {
  let prefix = ID_PREFIXES.get(log);
  if (prefix === undefined) {
    prefix = `${log.origin}/${log.generation.toString(36)}/`;
    ID_PREFIXES.set(log, prefix);
  }
  return prefix + sequence;
}
