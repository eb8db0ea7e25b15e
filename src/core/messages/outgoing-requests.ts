// The asking side of requests. Tracks each question until every recipient has answered, failed or left, or
// until it times out.

import { bracketsHint } from "../base/address.js";
import type { FailureReason } from "../base/errors.js";
import type { Limits } from "../base/limits.js";
import type { Random } from "../base/random.js";
import type { Membership } from "./member-lookup.js";
import {
  type Answer,
  type Hop,
  MAX_ENDED,
  type Outcome,
  type Payload,
  type QuestionId,
  type Request,
  type RequestMessage,
  type RequestOwnership,
} from "./message.js";
import { hopTo, newTarget, type Target } from "./question-target.js";
import type { ReadyLink, ReadyLinks } from "./ready-links.js";
import { routesTo } from "./routes.js";

/** What the application asks. */
export interface Question {
  readonly name: string;
  readonly payload: Payload;
  readonly ownership?: RequestOwnership | undefined;
  readonly timeoutMs: number;
  /** Each once. */
  readonly targets: readonly string[];
}

/** What came of a question at one member, for whoever asked. */
export type Reply =
  | { readonly type: "answered"; readonly from: string; readonly payload: Payload }
  | {
      readonly type: "failed";
      readonly from: string;
      readonly reason: FailureReason;
      /** Of a handler's error; else empty. */
      readonly code: string;
      readonly message: string;
    };

/** What the asking side works on. */
export interface OutgoingContext {
  readonly membership: Membership;
  readonly limits: Pick<Limits, "maxRequests">;
  readonly links: ReadyLinks;
  /** The number of this process. */
  readonly process: number;
  readonly random: Random;
  /** Whether who is at the other end of a link knows requests. */
  isCapable(link: ReadyLink): boolean;
  send(linkId: number, message: RequestMessage): void;
  /** Asks our own handlers. */
  sendToSelf(message: RequestMessage, now: number): void;
  onReply(id: number, reply: Reply): void;
}

interface Asked {
  readonly id: number;
  readonly question: Question;
  readonly deadlineMs: number;
  /** Whoever has answered it may have forgotten it by now, and would run it again. */
  isForgotten: boolean;
  readonly targets: Map<string, Target>;
  /** Those linked to us who were to hand it on to others. */
  readonly firstHops: Set<string>;
  /** Who did not hand it on, or not all of what came back. */
  readonly avoided: Set<string>;
}

/** So many are asked over links of their own where there are none yet; more are asked over others. */
export const MAX_ASKED_BY_OWN_LINK = 8;
/** Questions to many that are over, the latest, of which whoever is asked next is told. */
const MAX_ENDED_QUESTIONS = 64;

const MAX_DRAWN = 2 ** 51;

/** The questions of this peer that are under way. */
export class OutgoingRequests {
  readonly #context: OutgoingContext;
  readonly #asked = new Map<number, Asked>();
  /** Answers that came, by who gave them: it need not keep them any longer. */
  readonly #ended = new Map<string, number[]>();
  /** The same of questions that went over others. */
  #endedQuestions: readonly number[] = [];
  /** Of the questions to one. */
  #lastId = -1;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(context: OutgoingContext) {
    this.#context = context;
  }

  /** How many questions are under way. */
  get size(): number {
    return this.#asked.size;
  }

  /** Asks; each of the targets ends with one reply, told under the id that this returns. */
  ask(question: Question, now: number): number {
    const id = this.#nextId(question.targets.length === 1);
    const deadlineMs = now + question.timeoutMs;
    const targets = new Map(question.targets.map((address) => [address, newTarget(address)]));
    const asked = {
      id,
      question,
      deadlineMs,
      isForgotten: false,
      targets,
      firstHops: new Set<string>(),
      avoided: new Set<string>(),
    };
    this.#asked.set(id, asked);
    this.#dueAtMs = Math.min(this.#dueAtMs, deadlineMs);
    const { maxRequests } = this.#context.limits;
    const isTooMuch = this.#asked.size > maxRequests;
    const message = `${maxRequests} requests of this peer are under way (limits.maxRequests): nothing was sent`;
    const live: Target[] = [];
    for (const target of [...targets.values()]) {
      if (isTooMuch) this.#fail(asked, target.address, "not-sent", message);
      else if (this.#isLive(asked, target, now)) live.push(target);
    }
    this.#askAll(asked, live, now);
    return id;
  }

  /** Nobody waits for the answers any longer. */
  cancel(id: number, now: number): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    const { links } = this.#context;
    const isOver = wentOnce(asked);
    if (isOver && asked.firstHops.size > 0) this.#noteEndedQuestion(id);
    for (const { address, linkId, isWanted } of asked.targets.values()) {
      if (isWanted) links.release(address);
      if (isOver && isWanted && linkId !== undefined) this.#noteEnded(address, id);
    }
    this.#asked.delete(id);
    this.#cancelAll(asked, now);
  }

  /** The process slept for so long that others have forgotten what they answered: what was asked is not asked again. */
  onSlept(): void {
    for (const asked of this.#asked.values()) {
      asked.isForgotten ||= [...asked.targets.values()].some(
        ({ generation }) => generation !== undefined,
      );
    }
  }

  onLinkReady({ address }: ReadyLink, now: number): void {
    for (const asked of this.#asked.values()) {
      const target = asked.targets.get(address);
      if (target?.isWanted === true && target.linkId === undefined) this.#send(asked, target, now);
    }
  }

  /** What was asked over a link is asked again: whoever has it already does not run it twice. */
  onLinkOver({ linkId, address }: ReadyLink, now: number): void {
    for (const asked of this.#asked.values()) {
      this.#askAnew(asked, new Set([address]), now, (target) => target.linkId === linkId);
    }
  }

  onMemberDead(address: string, status: "failed" | "left", now: number): void {
    this.#ended.delete(address);
    for (const asked of this.#asked.values()) {
      const target = asked.targets.get(address);
      if (target !== undefined) this.#failDead(asked, target, status);
      this.#askAnew(asked, new Set([address]), now, ({ way }) => way.includes(address));
    }
  }

  /** Answers that came from that member: its own, and those of others that it had the question for. */
  onAnswers(from: string, question: QuestionId, answers: readonly Answer[], now: number): void {
    const asked = this.#asked.get(question.id);
    if (asked === undefined || question.process !== this.#context.process) return;
    const lost = new Set<string>();
    for (const { address, outcome } of answers) {
      const subject = address === "" ? from : address;
      const target = asked.targets.get(subject);
      if (outcome.type === "lost") lost.add(subject);
      else if (target !== undefined && (subject === from || target.bearers.has(from))) {
        if (subject === from && wentOnce(asked)) this.#noteEnded(from, asked.id);
        this.#end(asked, replyOf(subject, outcome));
      }
    }
    if (lost.size === 0) return;
    this.#askAnew(asked, lost, now, ({ address, way }) => {
      return way[0] === from && [...way, address].some((hop) => lost.has(hop));
    });
  }

  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    for (const asked of this.#asked.values()) {
      if (now >= asked.deadlineMs) this.#timeOut(asked, now);
      else this.#dueAtMs = Math.min(this.#dueAtMs, asked.deadlineMs);
    }
  }

  nextAtMs(): number {
    return this.#asked.size === 0 ? Number.POSITIVE_INFINITY : this.#dueAtMs;
  }

  /** Whether a target is to be asked over a link; all others are seen to. */
  #isLive(asked: Asked, target: Target, now: number): boolean {
    const { membership } = this.#context;
    const { address } = target;
    if (address === membership.address) {
      target.generation = membership.generation();
      const request = this.#requestBy(asked, [hopTo(target)], this.#takeEnded(address), now);
      // A copy: what our handler does with it is not to change what others are asked.
      const payload = { ...request.payload, data: request.payload.data.slice() };
      this.#context.sendToSelf({ ...request, payload }, now);
      return false;
    }
    const peerStatus = membership.statusOf(address);
    if (peerStatus === "live") return true;
    if (peerStatus === "legacy") {
      const message = `${address} speaks the protocol of the original program, which has no requests`;
      this.#fail(asked, address, "unsupported", message);
      return false;
    }
    const what =
      peerStatus === "unknown" ? "is no member that this peer knows" : `has ${peerStatus}`;
    const advice = ["nothing was sent", bracketsHint(address)].filter((each) => each !== undefined);
    this.#fail(asked, address, "not-sent", `${address} ${what}: ${advice.join("; ")}`);
    return false;
  }

  /** Asks each over a link of its own, or, where too many such links would have to be made, over others. */
  #askAll(asked: Asked, targets: readonly Target[], now: number): void {
    if (isOver(asked, now)) return;
    const { links } = this.#context;
    const unlinked = targets.filter(({ address }) => links.to(address) === undefined);
    const routed =
      unlinked.length > MAX_ASKED_BY_OWN_LINK ? this.#askOverOthers(asked, targets, now) : NOBODY;
    for (const target of targets) {
      if (!routed.has(target.address)) this.#askDirectly(asked, target, now);
    }
  }

  /** Returns whom a way was found to. */
  #askOverOthers(asked: Asked, targets: readonly Target[], now: number): ReadonlySet<string> {
    const { links, membership } = this.#context;
    const { trees, ways } = routesTo({
      targets: new Set(targets.map(({ address }) => address)),
      linked: links.addressesWhere((link) => this.#context.isCapable(link)),
      overlay: membership.overlay(),
      avoided: new Set([...asked.avoided, membership.address]),
    });
    for (const tree of trees) {
      const [first] = tree;
      const link = first && links.to(first.address);
      if (link === undefined) continue;
      asked.firstHops.add(link.address);
      const route = tree.map((hop) => {
        return { ...hop, generation: asked.targets.get(hop.address)?.generation ?? 0 };
      });
      for (const { address } of tree) {
        const target = ways.has(address) ? asked.targets.get(address) : undefined;
        if (target === undefined) continue;
        target.linkId = link.linkId;
        target.way = ways.get(address) ?? [];
        target.bearers.add(link.address);
        target.generation ??= membership.generationOf(address);
      }
      this.#context.send(link.linkId, this.#requestBy(asked, route, this.#endedQuestions, now));
    }
    return new Set(ways.keys());
  }

  #askDirectly(asked: Asked, target: Target, now: number): void {
    target.way = [];
    if (!target.isWanted) this.#context.links.want(target.address, now);
    target.isWanted = true;
    this.#send(asked, target, now);
  }

  /** Over the link that there is; where there is none yet, once it is there. */
  #send(asked: Asked, target: Target, now: number): void {
    const { address } = target;
    const link = this.#context.links.to(address);
    if (link === undefined || isOver(asked, now)) return;
    if (!this.#context.isCapable(link)) {
      const message = `${address} runs a version of this package without requests: update it`;
      return this.#fail(asked, address, "unsupported", message);
    }
    const route = [hopTo(target)];
    target.generation ??= this.#context.membership.generationOf(address);
    target.linkId = link.linkId;
    this.#context.send(link.linkId, this.#requestBy(asked, route, this.#takeEnded(address), now));
  }

  /** The question did not get through somebody: it goes to those concerned by other ways. */
  #askAnew(
    asked: Asked,
    lost: ReadonlySet<string>,
    now: number,
    isConcerned: (target: Target) => boolean,
  ): void {
    const concerned = [...asked.targets.values()].filter(isConcerned);
    if (concerned.length === 0) return;
    for (const target of concerned) {
      target.linkId = undefined;
      for (const hop of [...target.way, target.address]) if (lost.has(hop)) asked.avoided.add(hop);
    }
    this.#askAll(asked, concerned, now);
  }

  #requestBy(
    { id, question, deadlineMs }: Asked,
    route: readonly Hop[],
    ended: readonly number[],
    now: number,
  ): Request {
    return {
      type: "request",
      process: this.#context.process,
      id,
      asker: "",
      name: question.name,
      payload: question.payload,
      ownership: question.ownership,
      timeoutMs: Math.max(1, Math.ceil(deadlineMs - now)),
      ended,
      route,
    };
  }

  /** Those who work on it, or hand it on, need not any longer. */
  #cancelAll({ id, firstHops, targets }: Asked, now: number): void {
    const { membership, process } = this.#context;
    const asked = [...targets.values()].filter(({ linkId }) => linkId !== undefined);
    this.#cancelAt(id, new Set([...firstHops, ...asked.map(({ address }) => address)]));
    if (targets.has(membership.address)) {
      this.#context.sendToSelf({ type: "cancel", process, id }, now);
    }
  }

  #cancelAt(id: number, addresses: Iterable<string>): void {
    const { links, process } = this.#context;
    for (const address of addresses) {
      const link = links.to(address);
      if (link !== undefined) this.#context.send(link.linkId, { type: "cancel", process, id });
    }
  }

  /**
   * A number, which tells whether others may hand it on. Who could guess the number of one that others hand on could
   * ask, or give it up, in our name.
   */
  #nextId(isToOne: boolean): number {
    if (!isToOne) return 2 + 2 * Math.floor(this.#context.random() * MAX_DRAWN);
    this.#lastId += 2;
    return this.#lastId;
  }

  #noteEndedQuestion(id: number): void {
    this.#endedQuestions = [...this.#endedQuestions, id].slice(-MAX_ENDED_QUESTIONS);
  }

  #takeEnded(address: string): readonly number[] {
    const ended = this.#ended.get(address) ?? [];
    this.#ended.delete(address);
    return ended;
  }

  #noteEnded(address: string, id: number): void {
    const ended = this.#ended.get(address);
    if (ended === undefined) this.#ended.set(address, [id]);
    else if (ended.length < MAX_ENDED) ended.push(id);
  }

  #failDead(asked: Asked, target: Target, status: "failed" | "left"): void {
    const { address, generation } = target;
    if (generation === undefined) {
      const message = `${address} has ${status} before the request was sent`;
      return this.#fail(asked, address, "not-sent", message);
    }
    const message = `${address} has ${status} before it answered`;
    this.#fail(asked, address, status === "left" ? "member-left" : "member-failed", message);
  }

  #timeOut(asked: Asked, now: number): void {
    const { timeoutMs } = asked.question;
    this.#cancelAll(asked, now);
    for (const { address, generation } of [...asked.targets.values()]) {
      if (generation === undefined) {
        const message = `there was no link to ${address} within ${timeoutMs} ms: nothing was sent`;
        this.#fail(asked, address, "not-sent", message);
      } else {
        const message = `${address} did not answer within ${timeoutMs} ms`;
        this.#fail(asked, address, "timed-out", message);
      }
    }
  }

  #fail(asked: Asked, from: string, reason: FailureReason, message: string): void {
    this.#end(asked, { type: "failed", from, reason, code: "", message });
  }

  #end(asked: Asked, reply: Reply): void {
    if (asked.targets.get(reply.from)?.isWanted === true) this.#context.links.release(reply.from);
    asked.targets.delete(reply.from);
    if (asked.targets.size === 0) this.#endQuestion(asked);
    this.#context.onReply(asked.id, reply);
  }

  #endQuestion(asked: Asked): void {
    this.#asked.delete(asked.id);
    if (asked.firstHops.size === 0) return;
    if (wentOnce(asked)) this.#noteEndedQuestion(asked.id);
    // Who was passed over later may still wait for what came by another way.
    else this.#cancelAt(asked.id, asked.firstHops);
  }
}

/** Else a copy that went another way may still come: then the question has to be remembered there. */
function wentOnce({ avoided }: Asked): boolean {
  return avoided.size === 0;
}

const NOBODY: ReadonlySet<string> = new Set();

function replyOf(from: string, outcome: Exclude<Outcome, { type: "lost" }>): Reply {
  if (outcome.type === "answered") return { type: "answered", from, payload: outcome.payload };
  const { type, code, reason: message } = outcome;
  const reason = type === "restarted" ? "member-failed" : type;
  return { type: "failed", from, reason, code, message };
}

/**
 * Whether its time has run out, which a process that stood still learns late: whoever has answered it has
 * forgotten it by now, and would run it again.
 */
function isOver({ deadlineMs, isForgotten }: Asked, now: number): boolean {
  return isForgotten || now >= deadlineMs;
}
