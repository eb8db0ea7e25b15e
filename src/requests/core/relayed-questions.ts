// Relays a request that is addressed to many members. The relay forwards it to its children in the routing tree, and
// sends their answers back towards the requester in batches.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import type { Answer, Answers, Hop, Outcome, QuestionId, Request } from "./message.js";
import { ANSWERS_FLUSH_MS } from "./message-timing.js";
import { treesBelow } from "./routes.js";

/** The state of a request that we forwarded on behalf of another member. */
interface Relayed extends QuestionId {
  /** The member that sent us the request. We send the answers back to that member. */
  readonly replyTo: string;
  readonly deadlineMs: number;
  /**
   * The recipients that have not answered, grouped by the child in the routing tree through which we asked them. If
   * this peer is a recipient too, the map has an entry under this peer's address until its own handler has answered.
   */
  readonly waiting: Map<string, Set<string>>;
  /**
   * The weight of this relayed request in the limits `maxRequests` and `maxRequestsPerMember`. A longer route gives a
   * higher weight.
   */
  weight: number;
  answers: Answer[];
  byteLength: number;
  /** When the buffered answers are sent back, even if others are still missing. */
  flushAtMs: number;
}

/**
 * The number of route entries that count as one request in the limits `maxRequests` and `maxRequestsPerMember`. A
 * relayed request's weight is its route length divided by this, rounded up.
 */
const HOPS_PER_REQUEST = 100;

/** Buffered answers are flushed before their total size would exceed this. */
export const MAX_WAITING_ANSWER_BYTES = 65_536;

/** Tracks the requests that this peer forwards on behalf of other members, and collects their answers. */
export class RelayedQuestions {
  readonly #context: ServiceContext;
  /**
   * The requests being relayed, keyed by request id and then by the member that sent them to this peer. A requester
   * whose route breaks retries on other routes, so one request may arrive from several members.
   */
  readonly #relayed = new Map<string, Map<string, Relayed>>();
  /**
   * The total weight of the requests that we are relaying for each sending member. It is checked against
   * `maxRequestsPerMember`.
   */
  readonly #weights = new Map<string, number>();
  #weight = 0;
  /** The number of requests that this peer is relaying. */
  size = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  /** Forwards a request that the member `replyTo` sent us to the next hops in the request's route. */
  onRequest(replyTo: string, request: Request, now: number): void {
    if (this.size === 0 && request.route.length <= 1) return;
    const [own] = request.route;
    const trees = treesBelow(request.route);
    if (own === undefined || trees.length === 0) return this.#answerAlone(request);
    const relayed = this.#hold(replyTo, request, now);
    if (relayed === undefined) {
      const answers = trees.flatMap(([child]) =>
        child === undefined ? [] : [lost(child.address)],
      );
      return this.#answer(replyTo, request, answers);
    }
    const { address } = this.#context.membership;
    if (!own.relaysOnly) relayed.waiting.set(address, new Set([address]));
    const asker = request.asker === "" ? replyTo : request.asker;
    for (const tree of trees) this.#forward(relayed, { ...request, asker, route: tree }, now);
    this.#settle(relayed);
  }

  /**
   * Adds the result of this peer's own handler to the batch of answers that this peer is collecting as the request's
   * relay. Returns false if the result was not added, in which case the caller must send the result itself.
   */
  onOwnOutcome(replyTo: string, question: QuestionId, outcome: Outcome, now: number): boolean {
    if (this.size === 0) return false;
    const { address } = this.#context.membership;
    let isTaken = false;
    for (const relayed of this.#ofQuestion(question)) {
      if (!relayed.waiting.delete(address)) continue;
      if (relayed.replyTo === replyTo) {
        this.#add(relayed, { address, outcome }, now);
        isTaken = true;
      }
      this.#settle(relayed);
    }
    return isTaken;
  }

  /** Handles answers from one of our children in the tree. */
  onAnswers(from: string, message: Answers, now: number): void {
    if (this.size === 0) return;
    for (const relayed of this.#ofQuestion(message))
      this.#take(relayed, from, message.answers, now);
  }

  /**
   * Stops tracking a cancelled request. Forwards the cancellation to our children in the routing tree that still owe
   * answers.
   */
  onCancel({ process, id }: QuestionId): void {
    for (const relayed of this.#ofQuestion({ process, id })) {
      this.#forget(relayed);
      for (const child of relayed.waiting.keys()) {
        const link = this.#context.links.to(child);
        if (link !== undefined) this.#context.send(link.linkId, { type: "cancel", process, id });
      }
    }
  }

  /**
   * When the link to a child in the routing tree closes, reports that child as `lost`, because requests or answers on
   * that link may not have arrived. The requester then finds another route.
   */
  onLinkOver({ address }: ReadyLink, now: number): void {
    for (const relayed of this.#all()) {
      if (!relayed.waiting.delete(address)) continue;
      this.#add(relayed, lost(address), now);
      this.#settle(relayed);
    }
  }

  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    for (const relayed of this.#all()) {
      if (now >= relayed.flushAtMs) this.#flush(relayed);
      if (now >= relayed.deadlineMs) this.#forget(relayed);
      else this.#dueBy(Math.min(relayed.flushAtMs, relayed.deadlineMs));
    }
  }

  nextAtMs(): number {
    return this.size === 0 ? Number.POSITIVE_INFINITY : this.#dueAtMs;
  }

  /**
   * Starts tracking a request that this peer is about to relay. Returns undefined if that would exceed a limit on
   * pending requests.
   */
  #hold(replyTo: string, request: Request, now: number): Relayed | undefined {
    const { process, id, timeoutMs, route } = request;
    const { maxRequests, maxRequestsPerMember } = this.#context.limits;
    const weight = Math.ceil(route.length / HOPS_PER_REQUEST);
    const weightOfAll = (this.#weights.get(replyTo) ?? 0) + weight;
    const isTooMuch = this.#weight + weight > maxRequests;
    if (weightOfAll > maxRequestsPerMember || isTooMuch) return undefined;

    const key = keyOf({ process, id });
    const ways = this.#relayed.get(key) ?? new Map<string, Relayed>();
    const held = ways.get(replyTo);
    if (held === undefined && this.size >= maxRequests) return undefined;
    this.#weights.set(replyTo, weightOfAll);
    this.#weight += weight;
    if (held !== undefined) {
      held.weight += weight;
      return held;
    }
    const relayed: Relayed = {
      process,
      id,
      replyTo,
      deadlineMs: now + timeoutMs,
      waiting: new Map(),
      weight,
      answers: [],
      byteLength: 0,
      flushAtMs: Number.POSITIVE_INFINITY,
    };
    this.#relayed.set(key, ways.set(replyTo, relayed));
    this.size += 1;
    this.#dueBy(relayed.deadlineMs);
    return relayed;
  }

  /**
   * Handles a request that is addressed only to this peer. This peer may also be relaying an earlier attempt of the
   * same request. If so, its own answer is left out of the batch of relayed answers, so that it is not delayed by other
   * members' answers.
   */
  #answerAlone(question: QuestionId): void {
    for (const relayed of this.#ofQuestion(question)) {
      if (relayed.waiting.delete(this.#context.membership.address)) this.#settle(relayed);
    }
  }

  #forward(relayed: Relayed, request: Request, now: number): void {
    const [child] = request.route;
    if (child === undefined) return;
    const { links, hasRoom } = this.#context;
    const link = links.to(child.address);
    // Do not forward on a link whose send buffer is full. A link that stays full is closed, and relaying other peers'
    // requests must not make us lose a neighbour.
    if (link === undefined || !hasRoom(link.linkId)) {
      return this.#add(relayed, lost(child.address), now);
    }
    const waiting = relayed.waiting.get(child.address) ?? [];
    relayed.waiting.set(child.address, new Set([...waiting, ...targetsOf(request.route)]));
    this.#context.send(link.linkId, request);
  }

  /**
   * Buffers the answers that arrived from `from`, a child in the routing tree. An answer is accepted only if we routed
   * the request to its recipient through that child, or if it reports a recipient as `lost`.
   */
  #take(relayed: Relayed, from: string, answers: readonly Answer[], now: number): void {
    const waiting = relayed.waiting.get(from);
    if (waiting === undefined) return;
    for (const { address, outcome } of answers) {
      const target = address === "" ? from : address;
      const isNew = waiting.delete(target) || outcome.type === "lost";
      if (isNew) this.#add(relayed, { address: target, outcome }, now);
    }
    if (waiting.size === 0) relayed.waiting.delete(from);
    this.#settle(relayed);
  }

  #add(relayed: Relayed, answer: Answer, now: number): void {
    const byteLength = bytesOf(answer);
    if (relayed.byteLength + byteLength > MAX_WAITING_ANSWER_BYTES) this.#flush(relayed);
    relayed.answers.push(answer);
    relayed.byteLength += byteLength;
    if (relayed.flushAtMs !== Number.POSITIVE_INFINITY) return;
    relayed.flushAtMs = now + ANSWERS_FLUSH_MS;
    this.#dueBy(relayed.flushAtMs);
  }

  /**
   * Once all answers to a relayed request have arrived, sends the buffered answers back and stops tracking the request.
   */
  #settle(relayed: Relayed): void {
    if (relayed.waiting.size > 0) return;
    this.#flush(relayed);
    this.#forget(relayed);
  }

  #forget(relayed: Relayed): void {
    const key = keyOf(relayed);
    const ways = this.#relayed.get(key);
    if (ways?.delete(relayed.replyTo) !== true) return;
    this.size -= 1;
    this.#weight -= relayed.weight;
    const left = (this.#weights.get(relayed.replyTo) ?? 0) - relayed.weight;
    if (left > 0) this.#weights.set(relayed.replyTo, left);
    else this.#weights.delete(relayed.replyTo);
    if (ways.size === 0) this.#relayed.delete(key);
  }

  #ofQuestion(question: QuestionId): readonly Relayed[] {
    return [...(this.#relayed.get(keyOf(question))?.values() ?? [])];
  }

  *#all(): Generator<Relayed> {
    for (const ways of this.#relayed.values()) yield* ways.values();
  }

  #flush(relayed: Relayed): void {
    const { answers, replyTo } = relayed;
    relayed.answers = [];
    relayed.byteLength = 0;
    relayed.flushAtMs = Number.POSITIVE_INFINITY;
    if (answers.length > 0) this.#answer(replyTo, relayed, answers);
  }

  #answer(replyTo: string, { process, id }: QuestionId, answers: readonly Answer[]): void {
    const link = this.#context.links.replyLinkTo(replyTo);
    if (link !== undefined)
      this.#context.send(link.linkId, { type: "answers", process, id, answers });
  }

  #dueBy(atMs: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, atMs);
  }
}

function keyOf({ process, id }: QuestionId): string {
  return `${process} ${id}`;
}

function lost(address: string): Answer {
  return { address, outcome: { type: "lost" } };
}

/** Returns the approximate size of an answer on the wire. */
function bytesOf({ address, outcome }: Answer): number {
  if (outcome.type === "answered") return address.length + outcome.payload.data.length;
  if (outcome.type === "lost") return address.length;
  return address.length + outcome.code.length + outcome.reason.length;
}

function targetsOf(tree: readonly Hop[]): string[] {
  return tree.filter(({ relaysOnly }) => !relaysOnly).map(({ address }) => address);
}
