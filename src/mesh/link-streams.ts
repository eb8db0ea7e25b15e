// The message streams of all links: encodes and paces what is sent, and decodes what arrives.

import { LinkedQueue } from "../base/core/collections/linked-queue.js";
import type { Limits } from "../base/core/limits.js";
import { RejectionCounter } from "../base/core/rejection.js";
import { RateLimit } from "../base/core/throttling/rate-limit.js";
import { thrownText } from "../base/core/thrown.js";
import { FRAME_BYTES, LONG_FRAME_BYTES } from "../membership/core/replication/frame-batches.js";
import type { MessageLinks } from "../membership/driver/message-links.js";
import { MESSAGE_FRAMES_FACTOR } from "../membership/driver/message-links.js";
import type { Environment } from "../transport/host/environment.js";
import { FIRST_TUNNEL_ID } from "./core/ready-links.js";
import type { Message } from "./core/service.js";
import type { MessageCodec } from "./message-codec.js";
import { MessageInbox, MessageOutbox } from "./message-stream.js";

/**
 * The maximum bytes of application messages in one frame. It is also the number of unsent bytes at which a link stops
 * accepting more such frames. Both limits keep membership probes from waiting behind a long queue of messages.
 */
const WINDOW_BYTES = LONG_FRAME_BYTES;
/**
 * A link with a higher throughput than this may use long frames (up to `LONG_FRAME_BYTES`), which cost less per byte.
 * On a slower link, a long frame would take so long to arrive that the link would appear dead.
 */
const FAST_BYTES_PER_SECOND = 4 * 1_024 * 1_024;
/** The overhead of a frame, excluding its chunk of the stream. */
const FRAME_HEAD_BYTES = 16;
/**
 * The fraction of a link's frame rate limit that messages may use. At higher rates, messages are batched into shared
 * frames.
 */
const FRAMES_PART = 1 / 2;
/**
 * The maximum number of undecodable messages tolerated in one frame, before the link is closed. Some are tolerated
 * because they may be of kinds that only a later release knows.
 */
const MAX_UNREAD = 64;
/**
 * A received chunk is treated as corrupt if it is shorter than this and ends in the middle of a message. In every
 * release, a sender splits a message across chunks only if the chunk is far longer.
 */
const SHORT_PIECE_BYTES = 4_096;
const OUT_OF_STEP = "The stream of messages is out of step.";
/** While handling one frame, flush the replies after every batch of this many messages. */
const MESSAGES_AT_ONCE = 64;

/** The transport that a stream runs on: either direct links or tunnels. */
export type StreamLinks = Omit<MessageLinks, "checkClock" | "use" | "onSettled">;

export interface LinkStreamsContext {
  readonly environment: Pick<Environment, "now" | "setTimer">;
  readonly codec: MessageCodec;
  readonly limits: Pick<Limits, "maxFramesPerSecond" | "maxUnsentBytes">;
  readonly links: StreamLinks;
  readonly tunnels: StreamLinks;
  onMessage(linkId: number, message: Message): void;
  /** Called after each batch of `MESSAGES_AT_ONCE` messages of one frame, if more follow. */
  onBatch(): void;
  /** Called when a link starts or stops applying backpressure. */
  onFull(linkId: number, isFull: boolean): void;
}

/** The message streams of one link, in both directions. */
interface MessageStream {
  readonly linkId: number;
  readonly carrier: StreamLinks;
  readonly outbox: MessageOutbox<Message>;
  readonly inbox: MessageInbox;
  readonly rate: RateLimit;
  /**
   * Measures whether the link is fast enough for long frames. It is a token bucket that sent bytes drain, so the link
   * counts as fast while the bucket is less than half full.
   */
  readonly slowBytes: RateLimit;
  /** Whether messages have been queued since the last attempt to send. */
  isUnsent: boolean;
  /** Whether the link is applying backpressure: data is queued that the link cannot accept yet. */
  isFull: boolean;
  /** The size of this stream's buffered messages, as last reported to the link through `onHeld`. */
  heldBytes: number;
  cancelTimer: (() => void) | undefined;
}

/** Holds the message stream of each of a peer's links and tunnels. */
export class LinkStreams {
  readonly #context: LinkStreamsContext;
  readonly #framesPerSecond: number;
  /** Messages stay queued while the link has at least this many unsent bytes. */
  readonly #windowBytes: number;
  readonly #streams = new Map<number, MessageStream>();
  /** The links with new messages to send. */
  readonly #unsent = new LinkedQueue<number>();
  readonly #rejections = new RejectionCounter();

  constructor(context: LinkStreamsContext) {
    const { limits } = context;
    this.#context = context;
    this.#windowBytes = Math.min(WINDOW_BYTES, limits.maxUnsentBytes / 4);
    this.#framesPerSecond = Math.max(1, limits.maxFramesPerSecond * FRAMES_PART);
  }

  /** Whether all queued messages have been handed to their links. */
  get isIdle(): boolean {
    return [...this.#streams.values()].every(({ outbox }) => outbox.byteLength === 0);
  }

  onLinkOver(linkId: number): void {
    this.#streams.get(linkId)?.cancelTimer?.();
    this.#streams.delete(linkId);
  }

  onData(linkId: number, data: Uint8Array): void {
    const { codec, onMessage, onBatch } = this.#context;
    const stream = this.#streamOf(linkId);
    if (stream === undefined) return;
    const { carrier } = stream;
    let messages: Uint8Array[];
    try {
      if (data.length > WINDOW_BYTES) throw new Error("Too many messages came at once.");
      messages = stream.inbox.add(data);
      // A short chunk that ends mid-message indicates a corrupt length prefix. Fail now, because the decoder would
      // otherwise treat all later messages as part of that message.
      if (data.length < SHORT_PIECE_BYTES && stream.inbox.byteLength > 0)
        throw new Error(OUT_OF_STEP);
    } catch (error) {
      return closeUndecodable(stream, thrownText(error));
    }
    reportHeld(stream);
    const onMalformed = (): void => carrier.close(linkId, OUT_OF_STEP);
    let unread = 0;
    for (let index = 0; index < messages.length; index += 1) {
      // A small frame can request a huge amount of data. Flush between batches, so that a peer that does not read its
      // answers is disconnected in time.
      if (index > 0 && index % MESSAGES_AT_ONCE === 0) onBatch();
      if (!carrier.isOpen(linkId)) return;
      const message = codec.decode(messages[index] as Uint8Array, this.#rejections, onMalformed);
      for (const rejection of this.#rejections.take()) carrier.onRejected(linkId, rejection);
      if (message !== undefined) onMessage(linkId, message);
      else if (unread < MAX_UNREAD) unread += 1;
      else return closeUndecodable(stream, "Too many messages cannot be read.");
    }
  }

  onDrained(linkId: number): void {
    const stream = this.#streams.get(linkId);
    if (stream !== undefined && stream.outbox.byteLength > 0) this.#sendWaiting(stream);
  }

  /** Queues a message until {@link flush}, so that the messages for one peer are sent together. */
  add(linkId: number, message: Message): void {
    const stream = this.#streamOf(linkId);
    if (stream === undefined || !stream.carrier.isOpen(linkId)) return;
    stream.outbox.add(message);
    if (!stream.isUnsent) this.#unsent.push(linkId);
    stream.isUnsent = true;
  }

  flush(): void {
    while (this.#unsent.size > 0) this.onDrained(this.#unsent.shift() as number);
  }

  stop(): void {
    for (const linkId of this.#streams.keys()) this.onLinkOver(linkId);
  }

  /** Gets or creates a link's stream. Returns undefined if the link is closed. */
  #streamOf(linkId: number): MessageStream | undefined {
    const held = this.#streams.get(linkId);
    if (held !== undefined) return held;
    const carrier = linkId < FIRST_TUNNEL_ID ? this.#context.links : this.#context.tunnels;
    if (!carrier.isOpen(linkId)) return undefined;
    const now = this.#context.environment.now();
    const stream: MessageStream = {
      linkId,
      carrier,
      outbox: new MessageOutbox(this.#context.codec),
      inbox: new MessageInbox(),
      rate: new RateLimit(this.#framesPerSecond * MESSAGE_FRAMES_FACTOR, now),
      slowBytes: new RateLimit(FAST_BYTES_PER_SECOND, now),
      isUnsent: false,
      isFull: false,
      heldBytes: 0,
      cancelTimer: undefined,
    };
    this.#streams.set(linkId, stream);
    return stream;
  }

  #nextPiece({ outbox, slowBytes }: MessageStream, now: number): Uint8Array {
    const isFast = slowBytes.left(now) < FAST_BYTES_PER_SECOND / 2;
    const frameBytes = Math.min(this.#windowBytes, isFast ? LONG_FRAME_BYTES : FRAME_BYTES);
    const piece = outbox.take(frameBytes - FRAME_HEAD_BYTES);
    slowBytes.take(now, piece.length);
    return piece;
  }

  #sendWaiting(stream: MessageStream): void {
    const { linkId, carrier, outbox, rate } = stream;
    stream.cancelTimer?.();
    stream.cancelTimer = undefined;
    stream.isUnsent = false;
    while (outbox.byteLength > 0 && carrier.unsentBytes(linkId) < this.#windowBytes) {
      const now = this.#context.environment.now();
      if (!rate.take(now)) {
        const delayMs = rate.nextAtMs(now) - now;
        const onTime = (): void => this.onDrained(linkId);
        stream.cancelTimer = this.#context.environment.setTimer(onTime, delayMs);
        break;
      }
      carrier.send(linkId, this.#nextPiece(stream, now));
    }
    reportHeld(stream);
    const isFull = outbox.byteLength > 0;
    if (isFull === stream.isFull) return;
    stream.isFull = isFull;
    this.#context.onFull(linkId, isFull);
  }
}

function reportHeld(stream: MessageStream): void {
  const bytes = stream.outbox.byteLength + stream.inbox.byteLength;
  if (bytes === stream.heldBytes) return;
  stream.heldBytes = bytes;
  stream.carrier.onHeld(stream.linkId, bytes);
}

function closeUndecodable({ linkId, carrier }: MessageStream, fault: string): void {
  carrier.onRejected(linkId, { reason: "undecodable", count: 1, example: fault });
  carrier.close(linkId, fault);
}
