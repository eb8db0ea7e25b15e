// Drives the messages core: connects it to the native driver's links, the time and the application. Like the
// native driver, it uses no promises.

import type { Limits } from "../../core/base/limits.js";
import { RateLimit } from "../../core/base/rate-limit.js";
import { type Rejection, RejectionCounter } from "../../core/base/rejection.js";
import { thrownText } from "../../core/base/thrown.js";
import { CAPABILITIES } from "../../core/links/hello-validation.js";
import type { ServedRequest } from "../../core/messages/incoming-requests.js";
import type { Membership } from "../../core/messages/member-lookup.js";
import { MessagesCore, type MessagesEffect } from "../../core/messages/messages-core.js";
import type { Reply } from "../../core/messages/question-target.js";
import type { ReadyLink } from "../../core/messages/ready-links.js";
import { FRAME_BYTES } from "../../core/replication/frame-batches.js";
import { MessageCodec } from "../../wire/message-codec.js";
import {
  MAX_MESSAGE_STREAM_BYTES,
  MessageInbox,
  MessageOutbox,
} from "../../wire/message-stream.js";
import type { EngineOrder } from "../engine/engine-setup.js";
import { WakeUp } from "../engine/wake-up-timer.js";
import type { Environment } from "../environment.js";
import { MAX_ENCODED_BYTES, SendBacklog } from "./send-backlog.js";

/** The most of messages that goes in one frame, and that waits before the next: probes go between them. */
const WINDOW_BYTES = 65_536;
/** What a frame takes beside its piece. */
const FRAME_HEAD_BYTES = 16;
/** Of the frames that may come over a link in a second, messages take this part; then they share frames. */
const FRAMES_PART = 1 / 2;
/**
 * Frames of messages may come this many times as often as `maxFramesPerSecond`, because sequential requests need
 * a frame each. Peers without the capability `requestHeaders` allow no more than for other frames.
 */
export const MESSAGE_FRAMES_FACTOR = 25;

/** So many that came together may be of kinds that are not known here. */
const MAX_UNREAD = 64;
/** After so many messages that came together it is looked what they have us send. */
const MESSAGES_AT_ONCE = 64;

/** The links of the native driver, as messages use them. */
export interface MessageLinks {
  isOpen(linkId: number): boolean;
  /** Bytes that wait for the network, or for a slow reader. */
  unsentBytes(linkId: number): number;
  send(linkId: number, data: Uint8Array): void;
  /** So many bytes of messages wait for that link, or have come on it and are not complete. */
  onHeld(linkId: number, bytes: number): void;
  /** Tells all cores where the machine slept. */
  checkClock(): void;
  /** Sees to a link to that member. */
  use(address: string): void;
  /** What came on a link was not taken in. */
  onRejected(linkId: number | undefined, rejection: Rejection): void;
  /** Nothing of what comes on that link can be understood any more. */
  close(linkId: number, reason: string): void;
  /** Carries out what all cores ask for. */
  drain(): void;
}

/** Who is told what the core tells. */
export interface MessagesListener {
  onServe(request: ServedRequest): void;
  onAbort(serveId: number, reason: string): void;
  onReply(id: number, reply: Reply): void;
  onDrained(): void;
}

/** What a messages driver is made from. */
export interface MessagesDriverOptions {
  readonly core: MessagesCore;
  readonly environment: Environment;
  readonly codec: MessageCodec;
  readonly limits: Pick<Limits, "maxFramesPerSecond" | "maxUnsentBytes">;
  readonly links: MessageLinks;
  readonly listener: MessagesListener;
}

/** What the engine calls of messages: their driver, or the way to it in another thread. */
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

/** What the engine gives to messages. */
export interface MessagesBase {
  readonly links: MessageLinks;
  readonly membership: Membership;
  /** The number that this process drew. */
  readonly process: number;
  readonly maxUnsentBytes: number;
  /** Whether a member may be at that address. */
  readonly isAllowed: ((address: string) => boolean) | undefined;
}

/** Makes the core of messages, and its driver. */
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

/** What goes over one link, both ways. */
interface MessageStream {
  readonly outbox: MessageOutbox;
  readonly inbox: MessageInbox;
  /** Empty while the outbox has room. */
  readonly backlog: SendBacklog;
  rate: RateLimit;
  /** Whether something waits that the link does not take. */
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
  /** What goes in one frame: no more than any link takes. */
  readonly #pieceBytes: number;
  /** With more than this on its way, messages wait. */
  readonly #windowBytes: number;
  readonly #wakeUp: WakeUp;
  readonly #streams = new Map<number, MessageStream>();
  /** Those with something new to send. */
  readonly #unsent = new Set<number>();
  /** Who waits until all is sent. */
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
    this.#wakeUp = new WakeUp(options.environment, () => {
      this.core.onTimeout(this.#environment.now());
      this.#links.drain();
    });
  }

  /** The time at which the application does something. The machine may have slept, and nothing else happened since. */
  now(): number {
    this.#links.checkClock();
    return this.#environment.now();
  }

  /** What the application did is carried out. */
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

  /** This peer leaves: it sends what waits, and then calls back as {@link onceSent} does. */
  onLeave(onSent: () => void, withinMs: number): void {
    this.#isFlushing = true;
    this.core.topics.queue.flush("neighbours", () => {
      this.#isFlushing = false;
    });
    this.drain();
    this.onceSent(onSent, withinMs);
  }

  /** A piece of the other side's messages has come. */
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
        // A few bytes may ask for a great many: whoever reads no answers is to be let go meanwhile.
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

  /** Calls back once the links have all that this peer published and answered, or that time is over. */
  onceSent(onSent: () => void, withinMs: number): void {
    if (!this.#isWaiting) return onSent();
    this.#onSent = onSent;
    this.#cancelOnSent = this.#environment.setTimer(() => {
      this.#onSent = undefined;
      onSent();
    }, withinMs);
  }

  /** Carries out what the core asks for; false when that was nothing. */
  step(): boolean {
    this.core.update(this.#environment.now());
    const effects = this.core.takeEffects();
    for (const effect of effects) this.#carryOut(effect);
    return effects.length > 0;
  }

  /** After the last step: what goes to one peer goes together. */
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

  /** Does nothing any more. */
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
    // Not within: whoever is called has something to send itself.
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
