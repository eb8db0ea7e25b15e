// Relays a question to many: passes it down the tree, and sends the answers back up together.

import type { Limits } from "../base/limits.js";
import type { Answer, Answers, Hop, Message, Outcome, QuestionId, Request } from "./message.js";
import { ANSWERS_FLUSH_MS } from "./message-timing.js";
import type { ReadyLink, ReadyLinks } from "./ready-links.js";
import { treesBelow } from "./routes.js";

/** What the peer between works on. */
export interface RelayContext {
  /** Our own address. */
  readonly address: string;
  readonly limits: Pick<Limits, "maxRequests" | "maxRequestsPerMember">;
  readonly links: ReadyLinks;
  /** Whether who is at the other end of a link knows requests. */
  isCapable(link: ReadyLink): boolean;
  /** Whether a link takes more at present. */
  hasRoom(linkId: number): boolean;
  send(linkId: number, message: Message): void;
}

/** A question that went on over us. */
interface Relayed extends QuestionId {
  /** Who asked it of us: what comes back goes there. */
  readonly replyTo: string;
  readonly deadlineMs: number;
  /** Who has not answered, by whom we asked: one below us, or our own handler. */
  readonly waiting: Map<string, Set<string>>;
  /** What it counts for. */
  weight: number;
  answers: Answer[];
  byteLength: number;
  /** When the answers so far go back, be they all or not. */
  flushAtMs: number;
}

/** A question that goes to more counts as several. */
const HOPS_OF_ONE = 100;

/** Answers with so many bytes go back without waiting for more. */
export const MAX_WAITING_ANSWER_BYTES = 65_536;

/** The questions that go over this peer. */
export class RelayedQuestions {
  readonly #context: RelayContext;
  /** By the question, and by who asked it of us: an asker that lost one way finds others, which may meet here. */
  readonly #relayed = new Map<string, Map<string, Relayed>>();
  /** What all count for that came from one. */
  readonly #weights = new Map<string, number>();
  #weight = 0;
  #size = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(context: RelayContext) {
    this.#context = context;
  }

  /** How many are under way. */
  get size(): number {
    return this.#size;
  }

  /** A question came from `replyTo`; it goes on to those that its route has below us. */
  onRequest(replyTo: string, request: Request, now: number): void {
    if (this.#size === 0 && request.route.length <= 1) return;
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
    const { address } = this.#context;
    if (!own.relaysOnly) relayed.waiting.set(address, new Set([address]));
    const asker = request.asker === "" ? replyTo : request.asker;
    for (const tree of trees) this.#forward(relayed, { ...request, asker, route: tree }, now);
    this.#settle(relayed);
  }

  /** Our own handler has answered; false where its answer is to go by itself. */
  onOwnOutcome(replyTo: string, question: QuestionId, outcome: Outcome, now: number): boolean {
    if (this.#size === 0) return false;
    const { address } = this.#context;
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

  /** Answers that came from one that we asked. */
  onAnswers(from: string, message: Answers, now: number): void {
    if (this.#size === 0) return;
    for (const relayed of this.#ofQuestion(message))
      this.#take(relayed, from, message.answers, now);
  }

  /** Whoever asked waits no longer. */
  onCancel({ process, id }: QuestionId): void {
    for (const relayed of this.#ofQuestion({ process, id })) {
      this.#forget(relayed);
      for (const child of relayed.waiting.keys()) {
        const link = this.#context.links.to(child);
        if (link !== undefined) this.#context.send(link.linkId, { type: "cancel", process, id });
      }
    }
  }

  /** What was asked on a link may not have come, and the answers neither: the asker finds another way. */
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
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#dueAtMs;
  }

  /** The question as it is held; undefined where there is no room for it. */
  #hold(replyTo: string, request: Request, now: number): Relayed | undefined {
    const { process, id, timeoutMs, route } = request;
    const { maxRequests, maxRequestsPerMember } = this.#context.limits;
    const weight = Math.ceil(route.length / HOPS_OF_ONE);
    const weightOfAll = (this.#weights.get(replyTo) ?? 0) + weight;
    const isTooMuch = this.#weight + weight > maxRequests;
    if (weightOfAll > maxRequestsPerMember || isTooMuch) return undefined;

    const key = keyOf({ process, id });
    const ways = this.#relayed.get(key) ?? new Map<string, Relayed>();
    const held = ways.get(replyTo);
    if (held === undefined && this.#size >= maxRequests) return undefined;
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
    this.#size += 1;
    this.#dueBy(relayed.deadlineMs);
    return relayed;
  }

  /** Who asks us alone wants our answer at once, and not with those that we still wait for. */
  #answerAlone(question: QuestionId): void {
    for (const relayed of this.#ofQuestion(question)) {
      if (relayed.waiting.delete(this.#context.address)) this.#settle(relayed);
    }
  }

  #forward(relayed: Relayed, request: Request, now: number): void {
    const [child] = request.route;
    if (child === undefined) return;
    const { links, isCapable, hasRoom } = this.#context;
    const link = links.to(child.address);
    // A full link is cut in the end: what others ask is not to cost us a neighbour.
    if (link === undefined || !isCapable(link) || !hasRoom(link.linkId)) {
      return this.#add(relayed, lost(child.address), now);
    }
    const waiting = relayed.waiting.get(child.address) ?? [];
    relayed.waiting.set(child.address, new Set([...waiting, ...targetsOf(request.route)]));
    this.#context.send(link.linkId, request);
  }

  /** Takes the answers of those that `from` was to ask; nobody else is believed about them. */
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

  /** Once nobody is waited for, it is over here. */
  #settle(relayed: Relayed): void {
    if (relayed.waiting.size > 0) return;
    this.#flush(relayed);
    this.#forget(relayed);
  }

  #forget(relayed: Relayed): void {
    const key = keyOf(relayed);
    const ways = this.#relayed.get(key);
    if (ways?.delete(relayed.replyTo) !== true) return;
    this.#size -= 1;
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
    const link = this.#context.links.to(replyTo);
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

/** What it takes on the wire, about. */
function bytesOf({ address, outcome }: Answer): number {
  if (outcome.type === "answered") return address.length + outcome.payload.data.length;
  if (outcome.type === "lost") return address.length;
  return address.length + outcome.code.length + outcome.reason.length;
}

function targetsOf(tree: readonly Hop[]): string[] {
  return tree.filter(({ relaysOnly }) => !relaysOnly).map(({ address }) => address);
}
