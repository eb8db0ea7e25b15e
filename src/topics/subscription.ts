// The async iterator through which one subscriber reads. It decodes and validates each message only when the
// application reads it.

import type { AsyncItems } from "../base/async-items.js";
import { thrownText } from "../base/core/thrown.js";
import { queueMicrotask } from "../base/platform-timers.js";
import type { WaitOptions } from "../base/time/waits.js";
import { decodeHeaders } from "../base/values/headers.js";
import { type Codec, decodePayload, jsonIn } from "../base/values/payload-encoding.js";
import {
  issuesText,
  type SchemaResult,
  type StandardSchema,
  validate,
} from "../base/values/standard-schema.js";
import type { Cursor } from "./core/subscribing/cursor-trail.js";
import type {
  MessagesItem,
  ReaderItem,
  SubscriberQueue,
} from "./core/subscribing/subscriber-queue.js";
import {
  gapEvent,
  openMessage,
  type PartialMessageEvent,
  type TopicEvent,
} from "./topic-events.js";

export type { ReceivedMessage, TopicEvent, TopicGap, UnreadableMessage } from "./topic-events.js";

/** The result of {@link Peer.flush} and {@link Subscription.ready}. */
export interface Confirmation {
  /**
   * The addresses of the live members that are legacy peers. These members cannot send
   * confirmations. They also cannot send or receive messages on topics that have no retention.
   */
  readonly unsupported: readonly string[];
}

/** An async iterator over the messages and gaps of one subscriber, in order. */
export interface Subscription<Value> extends AsyncItems<TopicEvent<Value>> {
  /**
   * The position after the last event that was read. Before any event has been read, it is the position at which the
   * subscription began.
   */
  readonly cursor: string;
  /**
   * Resolves once all live members know of this subscription. The subscription then receives every message that those
   * members publish, or a gap if it misses some. Members that fail or leave are not waited for.
   *
   * @throws {@link GossipError} NOT_READY after `timeoutMs`; STOPPED. Whatever the signal was aborted with.
   */
  ready(options?: WaitOptions): Promise<Confirmation>;
}

export interface SubscriptionParts {
  readonly schema: StandardSchema | undefined;
  readonly codec: Codec | undefined;
  /** Opens the subscriber's queue. `onItem` is called whenever the queue grows. */
  open(onItem: () => void): SubscriberQueue;
  onRead(item: ReaderItem): void;
  onEnd(reader: SubscriberQueue): void;
  ready(options: WaitOptions, reader: SubscriberQueue | undefined): Promise<Confirmation>;
}

type Result = IteratorResult<TopicEvent<unknown>, undefined>;

const DONE = { value: undefined, done: true } as const;

/**
 * Implements `Subscription`: takes messages and gaps from a subscriber's queue, and converts them into the events that
 * the application iterates over.
 */
export class TopicSubscription implements Subscription<unknown> {
  readonly #parts: SubscriptionParts;
  /** The subscriber's queue. It is released when the application stops reading, and only `#finalCursor` is kept. */
  #reader: SubscriberQueue | undefined;
  #finalCursor: Cursor | undefined;
  readonly #waiting: ((result: Result | Promise<Result>) => void)[] = [];
  #isWaking = false;
  #isOver = false;

  constructor(parts: SubscriptionParts) {
    this.#parts = parts;
    this.#reader = parts.open(() => this.#wakeSoon());
  }

  get cursor(): string {
    return String(this.#reader?.cursor ?? this.#finalCursor);
  }

  ready(options: WaitOptions = {}): Promise<Confirmation> {
    return this.#parts.ready(options, this.#reader);
  }

  /** Ends the subscription. Queued events can still be read. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#reader !== undefined) this.#parts.onEnd(this.#reader);
    this.#wakeSoon();
  }

  next(): Promise<Result> {
    const result = this.#waiting.length === 0 ? this.#take() : undefined;
    if (result !== undefined) return Promise.resolve(result);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Called when the application stops reading, for example by `break`. Discards the queued events. */
  return(): Promise<Result> {
    this.end();
    this.#finalCursor ??= this.#reader?.cursor;
    this.#reader = undefined;
    return Promise.resolve(DONE);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Resolves pending `next` calls in a microtask, so that the application's codec or schema never runs while the topics
   * core is in the middle of handling an event.
   */
  #wakeSoon(): void {
    if (this.#isWaking || this.#waiting.length === 0) return;
    this.#isWaking = true;
    queueMicrotask(() => {
      this.#isWaking = false;
      while (this.#waiting.length > 0) {
        const result = this.#take();
        if (result === undefined) return;
        this.#waiting.shift()?.(result);
      }
    });
  }

  #take(): Result | Promise<Result> | undefined {
    const reader = this.#reader;
    const item = reader?.take();
    if (reader === undefined || item === undefined) return this.#isOver ? DONE : undefined;
    this.#parts.onRead(item);
    if (item.type === "gap") return { value: gapEvent(item, reader.cursor), done: false };
    const event = openMessage(item, reader.place);
    try {
      return this.#complete(event, item);
    } catch (error) {
      return refused(event, thrownText(error));
    }
  }

  #valueOf({ log, batch, message }: MessagesItem): unknown {
    const { schema, codec } = this.#parts;
    const { encoding, end } = message;
    if (codec === undefined && schema !== undefined && encoding === "json")
      return jsonIn(batch.bytes, end - message.payloadLength, end);
    // The batch is shared with other subscribers, so the application gets a copy of the payload. A raw payload of a
    // retained topic gets its own `ArrayBuffer`, so `value.buffer` contains only the value.
    const mayBeView = codec !== undefined || log.isDirect === true;
    const data = mayBeView ? message.viewOfCopy() : message.copyPayload();
    const isRaw = schema === undefined && codec === undefined;
    return isRaw ? data : decodePayload({ encoding, data }, codec);
  }

  #complete(event: PartialMessageEvent, item: MessagesItem): Result | Promise<Result> {
    const { schema } = this.#parts;
    const { headers } = item.message;
    if (headers !== undefined) event.headers = decodeHeaders(headers);
    const value = this.#valueOf(item);
    if (schema === undefined) return accepted(event, value);
    const result = validate(schema, value);
    if (!("then" in result)) return validated(event, result);
    return Promise.resolve(result)
      .then((outcome) => validated(event, outcome))
      .catch((error) => refused(event, thrownText(error)));
  }
}

function validated(event: PartialMessageEvent, result: SchemaResult<unknown>): Result {
  return result.issues === undefined
    ? accepted(event, result.value)
    : refused(event, issuesText(result.issues));
}

function accepted(event: PartialMessageEvent, value: unknown): Result {
  event.value = value;
  return { value: event as TopicEvent<unknown>, done: false };
}

function refused(event: PartialMessageEvent, reason: string): Result {
  event.type = "invalid";
  event.reason = reason;
  delete event.value;
  return { value: event as TopicEvent<unknown>, done: false };
}
