// The protocol core for requests. It dispatches frames and link events to the parts that send, serve and relay
// requests.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type {
  Service,
  ServiceContext,
  ServiceFacts,
  ServiceFrames,
} from "../../mesh/core/service.js";
import { IncomingRequests, type ServedRequest } from "./incoming-requests.js";
import { LEAVE_NOTICE, LeaveNotices } from "./leave-notices.js";
import type { Outcome, QuestionId, Request, RequestMessage } from "./message.js";
import { ANSWER_KEPT_MS } from "./message-timing.js";
import { OutgoingRequests } from "./outgoing-requests.js";
import type { Reply } from "./question-target.js";
import { RelayedQuestions } from "./relayed-questions.js";

/**
 * Callbacks from the request protocol to the code that faces the application. They run after the protocol has finished
 * handling the current event, never in the middle of it.
 */
export interface RequestsListener {
  /** Runs the handler for a request. */
  onServe(served: ServedRequest): void;
  /** Aborts a running handler, because no caller is waiting for its answer. */
  onAbort(serveId: number, reason: string): void;
  /** Reports one member's reply to a request that the application sent. */
  onReply(id: number, reply: Reply): void;
}

/**
 * The fraction of the drain timeout for which a leaving peer waits for other members to acknowledge its leave notice.
 * The limit keeps a stalled member from using up the whole timeout.
 */
const ACKNOWLEDGEMENT_SHARE = 1 / 5;

/**
 * The request protocol of one peer. It sends this peer's requests, serves incoming requests, and relays requests for
 * other members.
 */
export class RequestsCore implements Service<RequestMessage> {
  readonly outgoing: OutgoingRequests;
  readonly incoming: IncomingRequests;
  readonly relayed: RelayedQuestions;
  readonly #context: ServiceContext;
  readonly #notices: LeaveNotices;
  #isNotifying = false;
  #drain: { acknowledgedByMs: number; readonly endsAtMs: number; onDrained(): void } | undefined;

  readonly frames: ServiceFrames<RequestMessage> = {
    request: (link, request, now) => {
      this.#context.links.onRequest(link);
      if (request.name === LEAVE_NOTICE) this.#onLeaveNotice(link, request, now);
      else this.#onMessage(link.address, request, now);
    },
    answers: ({ address }, answers, now) => this.#onMessage(address, answers, now),
    cancel: ({ address }, cancel, now) => this.#onMessage(address, cancel, now),
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }, now) => {
      this.#notify(link);
      this.outgoing.onLinkReady(link, now);
    },
    "link-over": ({ link }, now) => {
      this.#notices.onLinkOver(link.linkId);
      this.relayed.onLinkOver(link, now);
      this.outgoing.onLinkOver(link, now);
    },
    "member-dead": ({ address, status }, now) => {
      this.outgoing.onMemberDead(address, status, now);
      this.incoming.onMemberDead(address, now);
    },
    "clock-stepped": ({ byMs }, now) => {
      if (byMs < ANSWER_KEPT_MS) return;
      this.outgoing.onSlept();
      this.incoming.onSlept(byMs, now);
    },
  };

  constructor(context: ServiceContext, listener: RequestsListener) {
    const { membership, later } = context;
    this.#context = context;
    this.#notices = new LeaveNotices(context);
    this.relayed = new RelayedQuestions(context);
    this.outgoing = new OutgoingRequests({
      ...context,
      // Keep allowing requests to a leaving member while that member awaits an answer from one of our handlers. The
      // member is still running during that time, and our handler may need to call it.
      isLeaving: ({ linkId, address }) =>
        this.#notices.isLeaving(linkId) && !this.incoming.isAwaited(address),
      sendToSelf: (message, now) => this.#onMessage(membership.address, message, now),
      onReply: (id, reply) => later(() => listener.onReply(id, reply)),
      onIdle: (address) => this.#notices.acknowledge(address),
    });
    this.incoming = new IncomingRequests({
      ...context,
      serve: (served) => later(() => listener.onServe(served)),
      abort: (serveId, reason) => later(() => listener.onAbort(serveId, reason)),
      reply: (replyTo, question, outcome, now) => this.#reply(replyTo, question, outcome, now),
    });
  }

  /**
   * Prepares for a leave. Calls `onDrained` when all outgoing and incoming requests have completed, or after
   * `withinMs`. If `incoming.hasServed` is set, members are first notified to stop sending requests. Returns false, and
   * does not call `onDrained`, if `incoming.hasServed` is not set and no outgoing request is pending.
   */
  drain(withinMs: number, onDrained: () => void, now: number): boolean {
    if (!this.incoming.hasServed && this.outgoing.size === 0) return false;
    const acknowledgedByMs = now + withinMs * ACKNOWLEDGEMENT_SHARE;
    this.#drain = { acknowledgedByMs, endsAtMs: now + withinMs, onDrained };
    this.#isNotifying = this.incoming.hasServed;
    for (const link of this.#context.links.all()) this.#notify(link);
    return true;
  }

  /** Whether a linked member has announced that it is leaving, and accepts no new requests. */
  isLeaving(address: string): boolean {
    const link = this.#context.links.to(address);
    return link !== undefined && this.#notices.isLeaving(link.linkId);
  }

  isIdle(): boolean {
    return this.outgoing.size === 0 && this.#drain === undefined;
  }

  update(now: number): void {
    this.outgoing.update(now);
    const drain = this.#drain;
    if (drain === undefined) return;
    const isAcknowledged = this.#notices.isAcknowledged || now >= drain.acknowledgedByMs;
    const isIdle = this.outgoing.size === 0 && !this.incoming.isAwaited();
    if (!(isAcknowledged && isIdle) && now < drain.endsAtMs) return;
    this.#drain = undefined;
    this.#context.later(drain.onDrained);
  }

  onTimeout(now: number): void {
    this.outgoing.onTimeout(now);
    this.incoming.onTimeout(now);
    this.relayed.onTimeout(now);
    if (this.#drain !== undefined && now >= this.#drain.acknowledgedByMs) {
      this.#drain.acknowledgedByMs = Number.NEGATIVE_INFINITY;
    }
  }

  nextAtMs(): number {
    const atMs = Math.min(
      this.outgoing.nextAtMs(),
      this.incoming.nextAtMs(),
      this.relayed.nextAtMs(),
    );
    if (this.#drain === undefined) return atMs;
    const { acknowledgedByMs, endsAtMs } = this.#drain;
    return Math.min(atMs, Number.isFinite(acknowledgedByMs) ? acknowledgedByMs : endsAtMs);
  }

  #notify(link: ReadyLink): void {
    if (this.#isNotifying) this.#notices.send(link);
  }

  #onLeaveNotice(link: ReadyLink, notice: Request, now: number): void {
    const isRepeat = this.#notices.isLeaving(link.linkId);
    this.#notices.onNotice(link, notice);
    if (this.outgoing.loadOf(link.address) === 0) this.#notices.acknowledge(link.address);
    else if (!isRepeat) this.outgoing.onMemberLeaving(link.address, now);
  }

  #onMessage(from: string, message: RequestMessage, now: number): void {
    switch (message.type) {
      case "request":
        this.relayed.onRequest(from, message, now);
        if (message.route[0]?.relaysOnly !== true) this.incoming.onRequest(from, message, now);
        break;
      case "answers":
        if (this.#isNotifying) this.#notices.onAnswers(message);
        this.relayed.onAnswers(from, message, now);
        this.outgoing.onAnswers(from, message, now);
        break;
      case "cancel":
        this.relayed.onCancel(message);
        this.incoming.onCancel(message, now);
        break;
      default:
        message satisfies never;
    }
  }

  /**
   * Sends a request's outcome back towards the requester. If there is no link, nothing is sent: the requester retries
   * on the next link, and then gets the cached outcome.
   */
  #reply(replyTo: string, question: QuestionId, outcome: Outcome, now: number): void {
    if (this.relayed.onOwnOutcome(replyTo, question, outcome, now)) return;
    const { membership, links, send } = this.#context;
    const { process, id } = question;
    const isOwn = replyTo === membership.address;
    const answer = { address: "", outcome: isOwn ? copyOf(outcome) : outcome };
    const message = { type: "answers", process, id, answers: [answer] } as const;
    if (isOwn) return this.#onMessage(replyTo, message, now);
    const link = links.replyLinkTo(replyTo);
    if (link !== undefined) send(link.linkId, message);
  }
}

/** The application owns the buffer of an answer, which a pooled payload shares with others. */
function copyOf(outcome: Outcome): Outcome {
  if (outcome.type !== "answered") return outcome;
  const { encoding, data } = outcome.payload;
  return { type: "answered", payload: { encoding, data: data.slice() } };
}
