// Application messaging as a pure state machine beside the membership core. Its inputs are links, members,
// messages and the application's calls; its outputs are effects.

import type { Limits } from "../base/limits.js";
import { MAX_CLOCK_ERROR_MS } from "../base/own-record.js";
import type { Random } from "../base/random.js";
import type { Rejection } from "../base/rejection.js";
import { type HandlerBounds, IncomingRequests, type ServedRequest } from "./incoming-requests.js";
import type { Membership } from "./member-lookup.js";
import { isAboutTopics, type Message, type Outcome, type RequestMessage } from "./message.js";
import { ANSWER_KEPT_MS } from "./message-timing.js";
import { OutgoingRequests, type Question, type Reply } from "./outgoing-requests.js";
import { type ReadyLink, ReadyLinks } from "./ready-links.js";
import { RelayedQuestions } from "./relayed-questions.js";
import type { Retention } from "./topic-frames.js";
import type { TopicMessage } from "./topic-log.js";
import { TopicOverlay } from "./topic-overlay.js";
import { type PublishedMessage, Topics } from "./topics.js";

/** What the core is told. */
export type MessagesInput =
  | ({ readonly type: "link-ready" } & ReadyLink)
  | { readonly type: "link-over"; readonly linkId: number }
  | { readonly type: "message"; readonly linkId: number; readonly message: Message }
  /** So much waits for a link that no more should come; or there is room again. */
  | { readonly type: "link-full"; readonly linkId: number; readonly isFull: boolean }
  | { readonly type: "member-dead"; readonly address: string; readonly status: "failed" | "left" };

/** What the core asks for, and what it tells. */
export type MessagesEffect =
  | { readonly type: "send"; readonly linkId: number; readonly message: Message }
  /** See to a link to that member, and that it stays. */
  | { readonly type: "use-link"; readonly address: string }
  /** A question for a handler of the application. */
  | ({ readonly type: "serve" } & ServedRequest)
  /** Nobody waits for that answer any longer. */
  | { readonly type: "abort"; readonly serveId: number; readonly reason: string }
  /** Something of a message was not taken in. */
  | { readonly type: "rejected"; readonly rejection: Rejection }
  /** What came of a question of the application at one member. */
  | { readonly type: "reply"; readonly id: number; readonly reply: Reply };

/** What a messages core is made from. */
export interface MessagesCoreOptions {
  readonly membership: Membership;
  readonly limits: Limits;
  /** The number of this process, as its hellos tell it. */
  readonly process: number;
  readonly random: Random;
  /** Whether a peer with those capabilities knows requests. */
  readonly knowsRequests: (capabilities: number) => boolean;
  /** The same of topics. */
  readonly knowsTopics: (capabilities: number) => boolean;
  /** When the core is made. */
  readonly now: number;
}

/** Requests and questions of one peer. */
export class MessagesCore {
  readonly #membership: Membership;
  readonly #links: ReadyLinks;
  readonly #outgoing: OutgoingRequests;
  readonly #incoming: IncomingRequests;
  readonly #relayed: RelayedQuestions;
  /** What is published to everyone. */
  readonly topics: Topics;
  readonly #topicOverlay: TopicOverlay;
  readonly #knowsTopics: (capabilities: number) => boolean;
  readonly #fullLinks = new Set<number>();
  #effects: MessagesEffect[] = [];

  constructor(options: MessagesCoreOptions) {
    const { membership, limits, process, random, knowsRequests } = options;
    this.#membership = membership;
    this.#knowsTopics = options.knowsTopics;
    this.topics = this.#makeTopics(options);
    this.#links = new ReadyLinks((address) => this.#effects.push({ type: "use-link", address }));
    this.#topicOverlay = new TopicOverlay({
      links: this.#links,
      topics: this.topics,
      neighbours: () => membership.neighbours(),
      isLive: (address) => membership.statusOf(address) === "live",
    });
    const overLinks = {
      limits,
      links: this.#links,
      isCapable: ({ capabilities }: ReadyLink) => knowsRequests(capabilities),
      hasRoom: (linkId: number) => !this.#fullLinks.has(linkId),
      send: (linkId: number, message: Message) => this.#send(linkId, message),
    };
    this.#relayed = new RelayedQuestions({ ...overLinks, address: membership.address });
    this.#outgoing = new OutgoingRequests({
      ...overLinks,
      membership,
      process,
      random,
      sendToSelf: (message, now) => this.#onMessage(membership.address, message, now),
      onReply: (id, reply) => this.#effects.push({ type: "reply", id, reply }),
    });
    this.#incoming = new IncomingRequests({
      limits,
      generation: () => membership.generation(),
      serve: (request) => this.#effects.push({ type: "serve", ...request }),
      abort: (serveId, reason) => this.#effects.push({ type: "abort", serveId, reason }),
      reply: (replyTo, { process, id }, outcome, now) => {
        if (this.#relayed.onOwnOutcome(replyTo, { process, id }, outcome, now)) return;
        const answers = [{ address: "", outcome }];
        this.#sendTo(replyTo, { type: "answers", process, id, answers }, now);
      },
    });
  }

  /** How many questions of ours are under way, how many of others are held here, or go over us; and of topics. */
  get sizes() {
    const { topicCount: topics, byteLength: retainedBytes } = this.topics.table;
    return {
      topics,
      retainedBytes,
      ownRequests: this.#outgoing.size,
      heldRequests: this.#incoming.size,
      relayedRequests: this.#relayed.size,
    };
  }

  // What the application does.

  /** Asks members; each ends with a `reply` effect of the id that this returns. */
  ask(question: Question, now: number): number {
    return this.#outgoing.ask(question, now);
  }

  /** The application waits for no more replies. */
  cancel(id: number, now: number): void {
    this.#outgoing.cancel(id, now);
  }

  /** Begins to answer requests of that name, with `serve` effects; false where something does already. */
  addHandler(name: string, bounds: HandlerBounds): boolean {
    return this.#incoming.addHandler(name, bounds);
  }

  deleteHandler(name: string, now: number): void {
    this.#incoming.deleteHandler(name, now);
  }

  /** The application has answered what a `serve` effect asked. */
  answer(serveId: number, outcome: Outcome, now: number): void {
    this.#incoming.onAnswered(serveId, outcome, now);
  }

  /** Sends a message to all subscribers of a topic. */
  publish(
    topic: string,
    value: Pick<TopicMessage, "encoding" | "payload">,
    retention: Retention,
    now: number,
  ): PublishedMessage {
    this.#topicOverlay.activate(now);
    return this.topics.publish(topic, value, retention, now);
  }

  // What happens.

  /** This machine's clock went ahead by that much of the one that `now` is on: it was set, or the machine slept. */
  onClockStep(byMs: number, now: number): void {
    if (byMs < ANSWER_KEPT_MS) return;
    this.#outgoing.onSlept();
    this.#incoming.onSlept(byMs, now);
    // No clock was wrong by as much: the machine slept.
    if (byMs > MAX_CLOCK_ERROR_MS) this.topics.onSlept(byMs, now);
  }

  handle(input: MessagesInput, now: number): void {
    switch (input.type) {
      case "link-ready":
        this.#links.add(input, now);
        if (this.#knowsTopics(input.capabilities)) this.#topicOverlay.onLinkReady(input, now);
        this.#outgoing.onLinkReady(input, now);
        break;
      case "link-full":
        if (input.isFull) this.#fullLinks.add(input.linkId);
        else this.#fullLinks.delete(input.linkId);
        break;
      case "link-over": {
        this.#fullLinks.delete(input.linkId);
        this.#topicOverlay.onLinkOver(input.linkId, now);
        const link = this.#links.delete(input.linkId, now);
        if (link === undefined) break;
        this.#relayed.onLinkOver(link, now);
        this.#outgoing.onLinkOver(link, now);
        break;
      }
      case "message": {
        const link = this.#links.get(input.linkId);
        const { message } = input;
        if (isAboutTopics(message)) this.#topicOverlay.onFrame(input.linkId, message, now);
        else if (link !== undefined) this.#onMessage(link.address, message, now);
        break;
      }
      case "member-dead":
        this.#outgoing.onMemberDead(input.address, input.status, now);
        this.#incoming.onMemberDead(input.address, now);
        break;
      default:
        input satisfies never;
    }
  }

  onTimeout(now: number): void {
    this.#links.onTimeout(now);
    this.#outgoing.onTimeout(now);
    this.#incoming.onTimeout(now);
    this.#relayed.onTimeout(now);
    this.topics.onTimeout(now);
  }

  /** To be called after each step: members may have changed. */
  update(now: number): void {
    this.topics.update(now);
    this.#topicOverlay.update(now);
  }

  /** When {@link onTimeout} has something to do; undefined for never. A call before is a no-op. */
  nextTimeoutMs(): number | undefined {
    const atMs = Math.min(
      this.#links.nextAtMs(),
      this.#outgoing.nextAtMs(),
      this.#incoming.nextAtMs(),
      this.#relayed.nextAtMs(),
      this.topics.nextTimeoutAtMs,
    );
    return atMs === Number.POSITIVE_INFINITY ? undefined : atMs;
  }

  /** Gives what is to be done since the last call, in order. */
  takeEffects(): readonly MessagesEffect[] {
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return effects;
  }

  #makeTopics({ membership, limits, now }: MessagesCoreOptions): Topics {
    return new Topics(
      {
        address: membership.address,
        generation: () => membership.generation(),
        limits,
        wallMs: (at) => membership.wallMs(at),
        generationOf: (address) => membership.generationOf(address),
        isLive: (address) => membership.statusOf(address) === "live",
        send: (linkId, message) => this.#send(linkId, message),
        hasRoom: (linkId) => !this.#fullLinks.has(linkId),
        reject: (reason, example) => {
          this.#effects.push({ type: "rejected", rejection: { reason, count: 1, example } });
        },
      },
      now,
    );
  }

  #onMessage(from: string, message: RequestMessage, now: number): void {
    switch (message.type) {
      case "request":
        this.#relayed.onRequest(from, message, now);
        if (message.route[0]?.relaysOnly !== true) this.#incoming.onRequest(from, message, now);
        break;
      case "answers":
        this.#relayed.onAnswers(from, message, now);
        this.#outgoing.onAnswers(from, message, message.answers, now);
        break;
      case "cancel":
        this.#relayed.onCancel(message);
        this.#incoming.onCancel(from, message, now);
        break;
      default:
        message satisfies never;
    }
  }

  /** Without a link it is not sent: who waits for it asks again. */
  #sendTo(address: string, message: RequestMessage, now: number): void {
    if (address === this.#membership.address) return this.#onMessage(address, message, now);
    const link = this.#links.to(address);
    if (link !== undefined) this.#send(link.linkId, message);
  }

  #send(linkId: number, message: Message): void {
    this.#effects.push({ type: "send", linkId, message });
  }
}
