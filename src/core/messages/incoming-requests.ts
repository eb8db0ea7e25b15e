// The answering side of requests. Each request runs once, however often it arrives, in the order and with the
// concurrency that its handler allows.

import type { Limits } from "../base/limits.js";
import {
  type FailedOutcome,
  isToOne,
  NO_PAYLOAD,
  type Outcome,
  type Payload,
  type QuestionId,
  type Request,
  type RequestOwnership,
} from "./message.js";
import { ANSWER_KEPT_MS, LATE_COPY_MS, SWEEP_MS } from "./message-timing.js";

/** How much one handler does. */
export interface HandlerBounds {
  /** Questions that it works on at once. */
  readonly concurrency: number;
  /** Questions that wait for it. */
  readonly maxWaiting: number;
}

/** A question for a handler of the application. */
export interface ServedRequest {
  /** The number under which it is answered. */
  readonly serveId: number;
  readonly name: string;
  readonly from: string;
  readonly payload: Payload;
  readonly ownership: RequestOwnership | undefined;
}

/** What the answering side works on. */
export interface IncomingContext {
  readonly limits: Pick<Limits, "maxPayloadBytes" | "maxRequests" | "maxRequestsPerMember">;
  /** When this boot of ours began. */
  generation(): number;
  /** Has the application answer. */
  serve(request: ServedRequest): void;
  /** Nobody waits for that answer any longer. */
  abort(serveId: number, reason: string): void;
  /** Tells the outcome to whoever asked last. */
  reply(replyTo: string, question: QuestionId, outcome: Outcome, now: number): void;
}

/** One question of another, or of our own application. */
interface Incoming extends QuestionId {
  readonly serveId: number;
  readonly name: string;
  readonly asker: string;
  readonly deadlineMs: number;
  /** Given up once the handler has it. */
  payload: Payload;
  readonly ownership: RequestOwnership | undefined;
  /** By whom it came first: who asks may be anybody, by its own word. */
  readonly broughtBy: string;
  /** The peer that asked last: the asker, or one on the way to it. */
  replyTo: string;
  /** The one that works on it. */
  handler: Handler | undefined;
  /** Kept once it has ended, for an asker that did not get it. */
  outcome: Outcome | undefined;
  forgetAtMs: number;
}

interface Handler {
  readonly bounds: HandlerBounds;
  running: number;
  readonly waiting: Set<Incoming>;
  /** How many of these each has brought. */
  readonly waitingOf: Map<string, number>;
}

/** All answers that are kept take at most so much; the oldest are given up first. */
export const MAX_KEPT_ANSWER_BYTES = 16 * 1_024 * 1_024;

/** The questions of others, and the handlers of this peer. */
export class IncomingRequests {
  readonly #context: IncomingContext;
  readonly #handlers = new Map<string, Handler>();
  /** By whose they are, and the number of the question. */
  readonly #held = new Map<string, Map<number, Incoming>>();
  /** How many are held, by the address of the asker. */
  readonly #counts = new Map<string, number>();
  /** The same by who brought them. */
  readonly #brought = new Map<string, number>();
  readonly #served = new Map<number, Incoming>();
  #size = 0;
  #keptBytes = 0;
  #lastId = 0;
  #sweepAtMs = 0;

  constructor(context: IncomingContext) {
    this.#context = context;
  }

  /** How many questions are held, those answered lately included. */
  get size(): number {
    return this.#size;
  }

  /** Begins to answer questions of that name; false where something does already. */
  addHandler(name: string, bounds: HandlerBounds): boolean {
    if (this.#handlers.has(name)) return false;
    this.#handlers.set(name, { bounds, running: 0, waiting: new Set(), waitingOf: new Map() });
    return true;
  }

  /** What it works on is still answered; what waits is not. */
  deleteHandler(name: string, now: number): void {
    const handler = this.#handlers.get(name);
    this.#handlers.delete(name);
    for (const incoming of handler?.waiting ?? []) this.#end(incoming, noHandler(name), now);
  }

  /** A question came from `replyTo`. */
  onRequest(replyTo: string, request: Request, now: number): void {
    const { process, id, name, payload, timeoutMs } = request;
    for (const ended of request.ended) this.#forget(this.#find(replyTo, { process, id: ended }));
    const held = this.#find(replyTo, request);
    if (held !== undefined) {
      held.replyTo = replyTo;
      if (held.outcome !== undefined) this.#context.reply(replyTo, request, held.outcome, now);
      return;
    }
    const asker = request.asker === "" ? replyTo : request.asker;
    this.#makeRoom(replyTo, request.name, now);
    const refusal = this.#refusal(request, asker);
    if (refusal !== undefined) return this.#context.reply(replyTo, request, refusal, now);
    const deadlineMs = now + timeoutMs;
    this.#lastId += 1;
    const incoming: Incoming = {
      process,
      id,
      serveId: this.#lastId,
      name,
      asker,
      deadlineMs,
      payload,
      ownership: request.ownership,
      broughtBy: replyTo,
      replyTo,
      handler: undefined,
      outcome: undefined,
      forgetAtMs: deadlineMs,
    };
    if (this.#size === 0) this.#sweepAtMs = now + SWEEP_MS;
    this.#hold(incoming);
    this.#line(incoming);
    this.#serveNext(name, now);
  }

  /** The application has answered. */
  onAnswered(serveId: number, outcome: Outcome, now: number): void {
    const incoming = this.#served.get(serveId);
    if (incoming === undefined) return;
    if (incoming.outcome === undefined) this.#end(incoming, outcome, now);
    else this.#settle(incoming);
    this.#serveNext(incoming.name, now);
  }

  /** The asker waits no longer. It is remembered, so that a late copy does not run. */
  onCancel(from: string, question: QuestionId, now: number): void {
    const incoming = this.#find(from, question);
    if (incoming !== undefined) this.#abort(incoming, "the asker waits no longer", now);
  }

  /** The asker is dead, so nobody waits. */
  onMemberDead(address: string, now: number): void {
    for (const incoming of this.#all()) {
      if (incoming.asker === address) this.#abort(incoming, `${address} is dead`, now);
    }
  }

  /** The process slept for so long: what waits since before, and whose time is over, is not to run now. */
  onSlept(forMs: number, now: number): void {
    for (const incoming of this.#all()) {
      const isWaiting = incoming.outcome === undefined && incoming.handler === undefined;
      if (isWaiting && now + forMs >= incoming.deadlineMs)
        this.#end(incoming, refused("too-late", TOO_LATE), now);
    }
  }

  onTimeout(now: number): void {
    if (now < this.#sweepAtMs) return;
    this.#sweepAtMs = now + SWEEP_MS;
    for (const incoming of this.#all()) {
      if (now >= incoming.deadlineMs) this.#abort(incoming, TOO_LATE, now);
      if (now >= incoming.forgetAtMs) this.#forget(incoming);
    }
  }

  nextAtMs(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#sweepAtMs;
  }

  /** Why a question is not taken in; nothing of it runs. */
  #refusal({ name, payload, route }: Request, asker: string): FailedOutcome | undefined {
    const { maxPayloadBytes, maxRequests, maxRequestsPerMember } = this.#context.limits;
    const askedBefore = route[0]?.generation ?? 0;
    if (askedBefore !== 0 && askedBefore < this.#context.generation()) return RESTARTED;
    const handler = this.#handlers.get(name);
    if (handler === undefined) return noHandler(name);
    if (payload.data.length > maxPayloadBytes) {
      const reason = `its value has ${payload.data.length} bytes, and this peer takes ${maxPayloadBytes} (limits.maxPayloadBytes)`;
      return refused("payload-too-large", reason);
    }
    const { waiting, running, bounds } = handler;
    if (running >= bounds.concurrency && waiting.size >= bounds.maxWaiting) {
      return refused("busy", `${running} requests are worked on, and ${waiting.size} wait`);
    }
    if (this.#size >= maxRequests) {
      return refused("busy", `${maxRequests} requests are held (limits.maxRequests)`);
    }
    if ((this.#counts.get(asker) ?? 0) < maxRequestsPerMember) return undefined;
    const reason = `${maxRequestsPerMember} requests of this asker are held (limits.maxRequestsPerMember)`;
    return refused("busy", reason);
  }

  /** Where all places are taken, whoever brought the most gives one to who brought fewer. */
  #makeRoom(broughtBy: string, name: string, now: number): void {
    const handler = this.#handlers.get(name);
    if (handler !== undefined && handler.waiting.size >= handler.bounds.maxWaiting) {
      const heaviest = heaviestBeside(handler.waitingOf, broughtBy);
      const newest =
        heaviest === undefined
          ? undefined
          : Array.from(handler.waiting).findLast((each) => each.broughtBy === heaviest);
      if (newest !== undefined) this.#end(newest, refused("busy", "others wait too"), now);
    }
    if (this.#size < this.#context.limits.maxRequests) return;
    const heaviest = heaviestBeside(this.#brought, broughtBy);
    if (heaviest === undefined) return;
    for (const each of this.#all()) {
      if (each.broughtBy !== heaviest || each.outcome === undefined) continue;
      if (each.handler !== undefined) continue;
      return this.#forget(each);
    }
  }

  #serveNext(name: string, now: number): void {
    const handler = this.#handlers.get(name);
    if (handler === undefined) return;
    for (const incoming of handler.waiting) {
      if (handler.running >= handler.bounds.concurrency) return;
      if (now >= incoming.deadlineMs) {
        this.#abort(incoming, TOO_LATE, now);
        continue;
      }
      this.#unline(incoming);
      handler.running += 1;
      incoming.handler = handler;
      const { serveId, asker: from, payload, ownership } = incoming;
      this.#served.set(serveId, incoming);
      this.#context.serve({ serveId, name, from, payload, ownership });
      incoming.payload = NO_PAYLOAD;
    }
  }

  /** It has an outcome, which is kept for an asker that does not get it. */
  #end(incoming: Incoming, outcome: Outcome, now: number): void {
    this.#settle(incoming);
    this.#keep(incoming, outcome, now);
    this.#keptBytes += sizeOf(outcome);
    this.#context.reply(incoming.replyTo, incoming, outcome, now);
    for (const held of this.#all()) {
      if (this.#keptBytes <= MAX_KEPT_ANSWER_BYTES) return;
      if (held.outcome === undefined || held === incoming) continue;
      this.#keptBytes -= sizeOf(held.outcome);
      held.outcome = NOT_KEPT;
    }
  }

  #keep(incoming: Incoming, outcome: Outcome, now: number): void {
    incoming.outcome = outcome;
    incoming.forgetAtMs = Math.min(incoming.deadlineMs, now + ANSWER_KEPT_MS) + LATE_COPY_MS;
  }

  /** Nobody waits for its outcome; it is remembered, so that a late copy of it does not run. */
  #abort(incoming: Incoming, reason: string, now: number): void {
    if (incoming.outcome !== undefined) return;
    const isRunning = incoming.handler !== undefined;
    this.#keep(incoming, NOT_KEPT, now);
    if (!isRunning) return this.#settle(incoming);
    this.#context.abort(incoming.serveId, reason);
  }

  /** It waits no longer, and its handler no longer works on it. */
  #settle(incoming: Incoming): void {
    this.#unline(incoming);
    this.#served.delete(incoming.serveId);
    if (incoming.handler !== undefined) incoming.handler.running -= 1;
    incoming.handler = undefined;
    incoming.payload = NO_PAYLOAD;
  }

  #line(incoming: Incoming): void {
    const handler = this.#handlers.get(incoming.name);
    handler?.waiting.add(incoming);
    if (handler !== undefined) add(handler.waitingOf, incoming.broughtBy, 1);
  }

  #unline(incoming: Incoming): void {
    const handler = this.#handlers.get(incoming.name);
    if (handler?.waiting.delete(incoming)) add(handler.waitingOf, incoming.broughtBy, -1);
  }

  /** The question that `from` speaks of. */
  #find(from: string, question: QuestionId): Incoming | undefined {
    return this.#held.get(ownerOf(from, question))?.get(question.id);
  }

  #hold(incoming: Incoming): void {
    const { id, asker, broughtBy } = incoming;
    const owner = ownerOf(asker, incoming);
    const ofOwner = this.#held.get(owner) ?? new Map<number, Incoming>();
    this.#held.set(owner, ofOwner.set(id, incoming));
    add(this.#counts, asker, 1);
    add(this.#brought, broughtBy, 1);
    this.#size += 1;
  }

  #forget(incoming: Incoming | undefined): void {
    // What its handler still works on takes its place until it is done.
    if (incoming?.outcome === undefined || incoming.handler !== undefined) return;
    const { id, asker, broughtBy, outcome } = incoming;
    const owner = ownerOf(asker, incoming);
    const ofOwner = this.#held.get(owner);
    if (ofOwner?.delete(id) !== true) return;
    if (ofOwner.size === 0) this.#held.delete(owner);
    add(this.#counts, asker, -1);
    add(this.#brought, broughtBy, -1);
    this.#size -= 1;
    this.#keptBytes -= sizeOf(outcome);
  }

  *#all(): Generator<Incoming> {
    for (const ofOwner of this.#held.values()) yield* ofOwner.values();
  }
}

function add(counts: Map<string, number>, key: string, change: 1 | -1): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}

/** Who has the most, and more than one more than that one; undefined where nobody has. */
function heaviestBeside(counts: ReadonlyMap<string, number>, than: string): string | undefined {
  let [most, heaviest]: [number, string | undefined] = [(counts.get(than) ?? 0) + 1, undefined];
  for (const [key, count] of counts) if (count > most) [most, heaviest] = [count, key];
  return heaviest;
}

const TOO_LATE = "the asker's time is over";

const NOT_KEPT: FailedOutcome = {
  type: "handler-failed",
  code: "ANSWER_NOT_KEPT",
  reason: "the link broke before the answer came, and the answer was not kept",
};

const RESTARTED: FailedOutcome = {
  type: "restarted",
  code: "",
  reason: "it was restarted before it answered",
};

/** A question to many comes from whoever hands it on; one to us alone from its asker, or it is another. */
function ownerOf(from: string, question: QuestionId): string {
  return isToOne(question) ? `${question.process} ${from}` : `${question.process}`;
}

function refused(code: string, reason: string): FailedOutcome {
  return { type: "refused", code, reason };
}

function noHandler(name: string): FailedOutcome {
  return { type: "no-handler", code: "", reason: `nothing there handles "${name}"` };
}

function sizeOf(outcome: Outcome): number {
  return outcome.type === "answered" ? outcome.payload.data.length : 0;
}
