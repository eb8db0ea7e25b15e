// Drives the messages core: connects it to the native driver's links, the time and the application. Like the
// native driver, it uses no promises.

import { CAPABILITIES } from "../base/core/capabilities.js";
import type { Limits } from "../base/core/limits.js";
import { RateLimit } from "../base/core/rate-limit.js";
import { type Rejection, RejectionCounter } from "../base/core/rejection.js";
import { thrownText } from "../base/core/thrown.js";
import { WakeUpTimer } from "../base/wake-up-timer.js";
import { FRAME_BYTES } from "../membership/core/replication/frame-batches.js";
import type { EngineOrder } from "../peer/engine/engine-setup.js";
import type { ServedRequest } from "../requests/core/incoming-requests.js";
import type { Reply } from "../requests/core/question-target.js";
import type { Environment } from "../transport/host/environment.js";
import type { Membership } from "./core/member-lookup.js";
import { MessagesCore, type MessagesEffect } from "./core/messages-core.js";
import type { ReadyLink } from "./core/ready-links.js";
import { MessageCodec } from "./message-codec.js";
import { MAX_MESSAGE_STREAM_BYTES, MessageInbox, MessageOutbox } from "./message-stream.js";
import { MAX_ENCODED_BYTES, SendBacklog } from "./send-backlog.js";

/** The limit on message bytes in one frame, and on those queued before the next, so that probes can go in between. */
const WINDOW_BYTES = 65_536;
/** The overhead of a frame beside its piece. */
const FRAME_HEAD_BYTES = 16;
/** Messages may use this fraction of a link's frame rate. Beyond it they share frames. */
const FRAMES_PART = 1 / 2;
/**
 * Frames of messages may come this many times as often as `maxFramesPerSecond`, because sequential requests need
 * a frame each. Peers without the capability `requestHeaders` allow no more than for other frames.
 */
export const MESSAGE_FRAMES_FACTOR = 25;

/** Maximum number of unreadable messages in one frame. They may be of kinds that this version does not know. */
const MAX_UNREAD = 64;
/** After this many messages of one frame, the replies that they caused are sent. */
const MESSAGES_AT_ONCE = 64;

/** The links of the native driver, as messages use them. */
export interface MessageLinks {
  isOpen(linkId: number): boolean;
  /** Bytes that wait for the network, or for a slow reader. */
  unsentBytes(linkId: number): number;
  send(linkId: number, data: Uint8Array): void;
  /** Reports the bytes held for a link: queued messages, and incomplete incoming ones. */
  onHeld(linkId: number, bytes: number): void;
  /** Notifies all cores if the machine slept. */
  checkClock(): void;
  /** Opens a link to the member, or keeps it open. */
  use(address: string): void;
  /** Reports input that was rejected. */
  onRejected(linkId: number | undefined, rejection: Rejection): void;
  /** Closes a link whose stream can no longer be decoded. */
  close(linkId: number, reason: string): void;
  /** Carries out the effects of all cores. */
  drain(): void;
}

/** Receives the core's reports. */
export interface MessagesListener {
  onServe(request: ServedRequest): void;
  onAbort(serveId: number, reason: string): void;
  onReply(id: number, reply: Reply): void;
  onDrained(): void;
}

/** The options of a {@link MessagesDriver}. */
export interface MessagesDriverOptions {
  readonly core: MessagesCore;
  readonly environment: Environment;
  readonly codec: MessageCodec;
  readonly limits: Pick<Limits, "maxFramesPerSecond" | "maxUnsentBytes">;
  readonly links: MessageLinks;
  readonly listener: MessagesListener;
}

/** The engine's interface to messages: their driver, or a proxy for it in another thread. */
export type MessagesSide = Pick<
  MessagesDriver,
  | "onLinkReady"
  | "onLinkOver"
  | "onData"
  | "onDrained"
  | "onMemberDead"
  | "onClockStep"
  | "onLeave"
  | "step"
  | "settle"
  | "stop"
>;

/** What the engine provides to messages. */
export interface MessagesBase {
  readonly links: MessageLinks;
  readonly membership: Membership;
  /** The number that this process drew. */
  readonly process: number;
  readonly maxUnsentBytes: number;
  /** Whether a member may be at that address. */
  readonly isAllowed: ((address: string) => boolean) | undefined;
}

/** Creates the messages core and its driver. */
export function newMessagesDriver(
  { links, membership, process, maxUnsentBytes, isAllowed }: MessagesBase,
  { environment, options: { limits } }: EngineOrder,
  listener: MessagesListener,
): MessagesDriver {
  const core = new MessagesCore({
    random: environment.random,
    limits,
    process,
    membership,
    knowsRequests: (capabilities) => (capabilities & CAPABILITIES.requests) !== 0,
    knowsTopics: (capabilities) => (capabilities & CAPABILITIES.topics) !== 0,
    now: environment.now(),
  });
  const codec = new MessageCodec({ ...limits, isAllowed });
  return new MessagesDriver({
    core,
    codec,
    environment,
    links,
    listener,
    limits: { ...limits, maxUnsentBytes },
  });
}

/** The message streams of one link, in both directions. */
interface MessageStream {
  readonly outbox: MessageOutbox;
  readonly inbox: MessageInbox;
  /** Empty while the outbox has room. */
  readonly backlog: SendBacklog;
  rate: RateLimit;
  /** Whether data is waiting that the link cannot take yet. */
  isFull: boolean;
  cancelTimer: () => void;
}

/** Runs one messages core. */
export class MessagesDriver {
  readonly core: MessagesCore;
  readonly #environment: Environment;
  readonly #codec: MessageCodec;
  readonly #links: MessageLinks;
  readonly #listener: MessagesListener;
  readonly #framesPerSecond: number;
  /** The piece size of a frame, which every link accepts. */
  readonly #pieceBytes: number;
  /** Messages wait while more than this is unsent on the link. */
  readonly #windowBytes: number;
  readonly #wakeUp: WakeUpTimer;
  readonly #streams = new Map<number, MessageStream>();
  /** The links with new messages to send. */
  readonly #unsent = new Set<number>();
  /** True while a leave waits for published messages to be confirmed. */
  #isFlushing = false;
  #onSent: (() => void) | undefined;
  #cancelOnSent = (): void => {};
  #isDrainDue = false;
  #isStopped = false;

  constructor(options: MessagesDriverOptions) {
    this.core = options.core;
    this.#environment = options.environment;
    this.#codec = options.codec;
    this.#links = options.links;
    this.#listener = options.listener;
    this.#windowBytes = Math.min(WINDOW_BYTES, options.limits.maxUnsentBytes / 4);
    this.#pieceBytes = Math.min(this.#windowBytes, FRAME_BYTES) - FRAME_HEAD_BYTES;
    this.#framesPerSecond = Math.max(1, options.limits.maxFramesPerSecond * FRAMES_PART);
    this.#wakeUp = new WakeUpTimer(options.environment, () => {
      this.core.onTimeout(this.#environment.now());
      this.#links.drain();
    });
  }

  /** The time of an application's call. It checks the clock first, since the machine may just have slept. */
  now(): number {
    this.#links.checkClock();
    return this.#environment.now();
  }

  /** Carries out the effects of the application's calls. */
  drain(): void {
    this.#links.drain();
  }

  /** The same at the end of this tick, so that what the application does in one tick travels together. */
  drainSoon(): void {
    if (this.#isDrainDue) return;
    this.#isDrainDue = true;
    if (this.#environment.defer === undefined) this.#environment.setTimer(this.#drainNow, 0);
    else this.#environment.defer(this.#drainNow);
  }

  readonly #drainNow = (): void => {
    this.#isDrainDue = false;
    if (!this.#isStopped) this.#links.drain();
  };

  onLinkReady(link: ReadyLink): void {
    if ((link.capabilities & CAPABILITIES.requestHeaders) !== 0) {
      const perSecond = this.#framesPerSecond * MESSAGE_FRAMES_FACTOR;
      this.#streamOf(link.linkId).rate = new RateLimit(perSecond, this.#environment.now());
    }
    this.core.handle({ type: "link-ready", ...link }, this.#environment.now());
  }

  onLinkOver(linkId: number): void {
    this.#streams.get(linkId)?.cancelTimer();
    this.#streams.delete(linkId);
    this.core.handle({ type: "link-over", linkId }, this.#environment.now());
  }

  onMemberDead(address: string, status: "failed" | "left"): void {
    this.core.handle({ type: "member-dead", address, status }, this.#environment.now());
  }

  onClockStep(stepMs: number): void {
    this.core.onClockStep(stepMs, this.#environment.now());
  }

  /** This peer is leaving. Sends the queued messages, and then calls back as {@link onceSent} does. */
  onLeave(onSent: () => void, withinMs: number): void {
    this.#isFlushing = true;
    this.core.topics.queue.flush("neighbours", () => {
      this.#isFlushing = false;
    });
    this.drain();
    this.onceSent(onSent, withinMs);
  }

  /** Handles a piece of the other side's message stream. */
  onData(linkId: number, data: Uint8Array): void {
    const stream = this.#streamOf(linkId);
    let messages: Uint8Array[];
    try {
      if (data.length > WINDOW_BYTES) throw new Error("Too many messages came at once.");
      messages = stream.inbox.add(data);
    } catch (error) {
      return this.#breakOff(linkId, thrownText(error));
    }
    this.#links.onHeld(linkId, heldBytesOf(stream));
    let unread = 0;
    for (const [index, bytes] of messages.entries()) {
      if (index > 0 && index % MESSAGES_AT_ONCE === 0) {
        // A few bytes can request very many, so a peer that reads no answers must be evicted in between.
        this.step();
        this.settle();
      }
      if (!this.#links.isOpen(linkId)) return;
      const rejections = new RejectionCounter();
      const message = this.#codec.decode(bytes, rejections);
      for (const rejection of rejections.take()) this.#links.onRejected(linkId, rejection);
      if (message !== undefined) {
        this.core.handle({ type: "message", linkId, message }, this.#environment.now());
      } else if (unread < MAX_UNREAD) unread += 1;
      else return this.#breakOff(linkId, "Too many messages cannot be read.");
    }
  }

  #breakOff(linkId: number, fault: string): void {
    this.#links.onRejected(linkId, { reason: "undecodable", count: 1, example: fault });
    this.#links.close(linkId, fault);
  }

  /** The link has taken some of what was sent. */
  onDrained(linkId: number): void {
    const stream = this.#streams.get(linkId);
    if (stream !== undefined && stream.outbox.byteLength > 0) {
      this.#sendWaiting(linkId, stream);
      // Topics hold messages back while a link is full.
      if (!stream.isFull) this.drainSoon();
    }
    this.#checkSent();
  }

  /** Calls back once the links have taken all that this peer published and answered, or after `withinMs`. */
  onceSent(onSent: () => void, withinMs: number): void {
    if (!this.#isWaiting) return onSent();
    this.#onSent = onSent;
    this.#cancelOnSent = this.#environment.setTimer(() => {
      this.#onSent = undefined;
      onSent();
    }, withinMs);
  }

  /** Carries out the core's effects. Returns false if there were none. */
  step(): boolean {
    this.core.update(this.#environment.now());
    const effects = this.core.takeEffects();
    for (const effect of effects) this.#carryOut(effect);
    return effects.length > 0;
  }

  /** Call after the last step, so that the messages for one peer are sent together. */
  settle(): void {
    for (const linkId of this.#unsent) {
      const stream = this.#streams.get(linkId);
      if (stream !== undefined) this.#sendWaiting(linkId, stream);
    }
    this.#unsent.clear();
    this.#wakeUp.set(this.core.nextTimeoutMs());
    this.#checkSent();
  }

  checkWake(): void {
    this.#wakeUp.check();
  }

  /** Stops all timers and streams. */
  stop(): void {
    this.#isStopped = true;
    this.#wakeUp.cancel();
    this.#cancelOnSent();
    for (const { cancelTimer } of this.#streams.values()) cancelTimer();
    this.#streams.clear();
  }

  get #isWaiting(): boolean {
    if (this.#isFlushing) return true;
    for (const { outbox } of this.#streams.values()) if (outbox.byteLength > 0) return true;
    return false;
  }

  #checkSent(): void {
    const onSent = this.#onSent;
    if (onSent === undefined || this.#isWaiting) return;
    this.#onSent = undefined;
    this.#cancelOnSent();
    // Deferred, because the callback has frames of its own to send.
    this.#cancelOnSent = this.#environment.setTimer(onSent, 0);
  }

  #carryOut(effect: MessagesEffect): void {
    switch (effect.type) {
      case "send":
        this.#send(effect);
        break;
      case "use-link":
        this.#links.use(effect.address);
        break;
      case "serve":
        this.#listener.onServe(effect.served);
        break;
      case "abort":
        this.#listener.onAbort(effect.serveId, effect.reason);
        break;
      case "reply":
        this.#listener.onReply(effect.id, effect.reply);
        break;
      case "drained":
        // Not within this step: the leave that follows has its own messages to send.
        this.#environment.setTimer(() => this.#listener.onDrained(), 0);
        break;
      case "rejected":
        this.#links.onRejected(undefined, effect.rejection);
        break;
      default:
        effect satisfies never;
    }
  }

  #send({ linkId, message }: Extract<MessagesEffect, { type: "send" }>): void {
    if (!this.#links.isOpen(linkId)) return;
    const stream = this.#streamOf(linkId);
    stream.backlog.add(message);
    this.#encode(stream);
    this.#unsent.add(linkId);
  }

  #encode({ outbox, backlog }: MessageStream): void {
    while (outbox.byteLength < MAX_ENCODED_BYTES) {
      const message = backlog.take();
      if (message === undefined) return;
      const bytes = this.#codec.encode(message);
      // The receiver would close the link. Only a relayed message of the maximum size can grow beyond it.
      if (bytes.length <= MAX_MESSAGE_STREAM_BYTES) outbox.add(bytes);
    }
  }

  #streamOf(linkId: number): MessageStream {
    const held = this.#streams.get(linkId);
    if (held !== undefined) return held;
    const stream: MessageStream = {
      outbox: new MessageOutbox(),
      inbox: new MessageInbox(),
      backlog: new SendBacklog(),
      rate: new RateLimit(this.#framesPerSecond, this.#environment.now()),
      isFull: false,
      cancelTimer: () => {},
    };
    this.#streams.set(linkId, stream);
    return stream;
  }

  #sendWaiting(linkId: number, stream: MessageStream): void {
    const { outbox, rate } = stream;
    stream.cancelTimer();
    while (outbox.byteLength > 0 && this.#links.unsentBytes(linkId) < this.#windowBytes) {
      const now = this.#environment.now();
      if (!rate.take(now)) {
        const delayMs = rate.nextAtMs(now) - now;
        const onTime = (): void => this.onDrained(linkId);
        stream.cancelTimer = this.#environment.setTimer(onTime, delayMs);
        break;
      }
      this.#links.send(linkId, outbox.take(this.#pieceBytes));
      this.#encode(stream);
    }
    this.#links.onHeld(linkId, heldBytesOf(stream));
    const isFull = outbox.byteLength > 0;
    if (isFull === stream.isFull) return;
    stream.isFull = isFull;
    this.core.handle({ type: "link-full", linkId, isFull }, this.#environment.now());
  }
}

function heldBytesOf({ outbox, inbox, backlog }: MessageStream): number {
  return outbox.byteLength + inbox.byteLength + backlog.countedBytes;
}
