// The answering side of requests. Each request runs once, however often it arrives, in the order and with the
// concurrency that its handler allows.

import { BusyMap } from "../../base/core/busy-map.js";
import { setLatest } from "../../base/core/latest-entries.js";
import { LinkedQueue, type QueueNode } from "../../base/core/linked-queue.js";
import { nextTickMs } from "../../base/core/ticks.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import {
  BUILT_IN_REQUESTS,
  type FailedOutcome,
  isToOne,
  type Outcome,
  type QuestionId,
  type Request,
} from "./message.js";
import { ANSWER_KEPT_MS, LATE_COPY_MS, SWEEP_MS } from "./message-timing.js";
import { bytesOf } from "./question-target.js";

/** The capacity of one handler. */
interface HandlerBounds {
  /** Requests that run at once. */
  readonly concurrency: number;
  /** Requests that wait for their turn. */
  readonly maxWaiting: number;
}

/** A request for a handler of the application. */
export interface ServedRequest {
  /** The number under which it is answered. */
  readonly serveId: number;
  readonly from: string;
  readonly request: Pick<Request, "name" | "payload" | "headers" | "ownership">;
}

/** The dependencies of {@link IncomingRequests}. */
export interface IncomingContext extends ServiceContext {
  /** Runs a handler of the application. */
  serve(served: ServedRequest): void;
  /** Nobody waits for that answer any longer. */
  abort(serveId: number, reason: string): void;
  /** Sends the outcome to the member that brought the latest copy of the request. */
  reply(replyTo: string, question: QuestionId, outcome: Outcome, now: number): void;
}

/** The scope within which an id is unique. */
type Owner = string | number;

/** One request. It is open until it has an outcome, and is then remembered so that a copy does not run. */
interface Incoming extends QuestionId {
  readonly serveId: number;
  readonly owner: Owner;
  readonly asker: string;
  readonly deadlineMs: number;
  readonly handler: Handler;
  /** The bytes charged to {@link MAX_HANDLER_BYTES}. */
  readonly bytes: number;
  /** The member that brought the first copy. Unlike `asker`, it cannot be forged. */
  readonly broughtBy: string;
  replyTo: string;
  /** Dropped once it waits no longer. */
  request: Request | undefined;
  /** Its position in the handler's queue while it waits, and later among the remembered requests. */
  node: QueueNode<Incoming> | undefined;
  /** Its position among the answers that take up bytes. */
  keptNode: QueueNode<Incoming> | undefined;
  outcome: Outcome | undefined;
  forgetAtMs: number;
}

interface Handler {
  readonly bounds: HandlerBounds;
  readonly waiting: LinkedQueue<Incoming>;
  /** The number of waiting requests that each member brought. */
  readonly waitingOf: Map<string, number>;
  running: number;
  bytes: number;
}

/** The size of all kept answers. Beyond it the oldest are dropped. */
export const MAX_KEPT_ANSWER_BYTES = 64 * 1_024 * 1_024;
/** The size of the requests that one handler runs or queues. */
export const MAX_HANDLER_BYTES = 512 * 1_024 * 1_024;
/** An estimate of the memory that a request takes beside its value. */
const REQUEST_OVERHEAD_BYTES = 2_048;
const MAX_REMEMBERED_REFUSALS = 4_096;

/** The requests of others, and the handlers of this peer. */
export class IncomingRequests {
  /** Whether the application has ever had a handler. */
  hasServed = false;
  readonly #context: IncomingContext;
  readonly #handlers = new Map<string, Handler>();
  readonly #held = new Map<Owner, BusyMap<number, Incoming>>();
  /** The number of open requests of each asker. */
  readonly #openOf = new Map<string, number>();
  /** Requests that have an outcome, oldest first, by the member that brought them. */
  readonly #remembered = new Map<string, LinkedQueue<Incoming>>();
  readonly #kept = new LinkedQueue<Incoming>();
  /** The latest refusals by id: a second copy must not run after the asker was told that nothing ran. */
  readonly #refusals = new Map<number, { readonly owner: Owner; readonly outcome: Outcome }>();
  readonly #running = new BusyMap<number, Incoming>();
  /** The number of open and remembered requests. */
  size = 0;
  #keptBytes = 0;
  #lastId = 0;
  #sweepAtMs = Number.POSITIVE_INFINITY;

  constructor(context: IncomingContext) {
    this.#context = context;
  }

  /** Whether an asker waits for an answer; without an argument, any asker. */
  isAwaited(asker?: string): boolean {
    return asker === undefined ? this.#openOf.size > 0 : this.#openOf.has(asker);
  }

  /** Begins to answer requests of that name. */
  addHandler(name: string, bounds: HandlerBounds): void {
    this.hasServed ||= !BUILT_IN_REQUESTS.includes(name);
    const waiting = new LinkedQueue<Incoming>();
    this.#handlers.set(name, { bounds, waiting, waitingOf: new Map(), running: 0, bytes: 0 });
  }

  /** Running requests are still answered; waiting ones fail. */
  deleteHandler(name: string, now: number): void {
    const waiting = this.#handlers.get(name)?.waiting;
    this.#handlers.delete(name);
    while (waiting?.first !== undefined) this.#end(waiting.first, noHandler(name), now);
  }

  /** A request came from `replyTo`. */
  onRequest(replyTo: string, request: Request, now: number): void {
    const { process, id } = request;
    for (const ended of request.ended) this.#forget(this.#find(replyTo, { process, id: ended }));
    const owner = ownerOf(replyTo, request);
    const held = this.#held.get(owner)?.get(id);
    if (held !== undefined) held.replyTo = replyTo;
    const refused = this.#refusals.get(id);
    const known = held ?? (refused?.owner === owner ? refused : undefined);
    if (known === undefined) this.#accept(replyTo, request, owner, now);
    else if (known.outcome !== undefined) this.#context.reply(replyTo, request, known.outcome, now);
  }

  /** The application has answered. */
  onAnswered(serveId: number, outcome: Outcome, now: number): void {
    const incoming = this.#running.take(serveId);
    if (incoming === undefined) return;
    incoming.handler.running -= 1;
    incoming.handler.bytes -= incoming.bytes;
    if (incoming.outcome === undefined) this.#end(incoming, outcome, now);
    this.#serveNext(incoming.handler, now);
  }

  /** A cancel may overtake its request on another link. */
  onCancel(from: string, question: QuestionId, now: number): void {
    const incoming = this.#find(from, question);
    if (incoming !== undefined) return this.#abort(incoming, "the caller no longer waits", now);
    const refusal = { owner: ownerOf(from, question), outcome: refused("too-late", TOO_LATE) };
    setLatest(this.#refusals, question.id, refusal, MAX_REMEMBERED_REFUSALS);
  }

  onMemberDead(address: string, now: number): void {
    if (!this.isAwaited(address)) return;
    for (const incoming of this.#all()) {
      if (incoming.asker === address) this.#abort(incoming, `${address} is dead`, now);
    }
  }

  /** The process slept for `forMs`. Waiting requests whose deadline passed meanwhile must not run. */
  onSlept(forMs: number, now: number): void {
    for (const incoming of this.#all()) {
      if (incoming.request === undefined || now + forMs < incoming.deadlineMs) continue;
      this.#end(incoming, refused("too-late", TOO_LATE), now);
    }
  }

  onTimeout(now: number): void {
    if (now < this.#sweepAtMs) return;
    for (const incoming of this.#all()) {
      if (now >= incoming.deadlineMs) this.#abort(incoming, TOO_LATE, now);
      if (now >= incoming.forgetAtMs) this.#forget(incoming);
    }
    for (const [owner, held] of this.#held) if (held.size === 0) this.#held.delete(owner);
    for (const [from, queue] of this.#remembered)
      if (queue.size === 0) this.#remembered.delete(from);
    this.#sweepAtMs = this.size === 0 ? Number.POSITIVE_INFINITY : nextTickMs(now, SWEEP_MS);
  }

  nextAtMs(): number {
    return this.#sweepAtMs;
  }

  #accept(replyTo: string, request: Request, owner: Owner, now: number): void {
    const asker = request.asker === "" ? replyTo : request.asker;
    const handler = this.#handlers.get(request.name);
    if (handler !== undefined) this.#makeRoom(replyTo, handler, now);
    const refusal = this.#refusal(request, asker, handler);
    if (refusal !== undefined || handler === undefined) {
      const outcome = refusal ?? noHandler(request.name);
      setLatest(this.#refusals, request.id, { owner, outcome }, MAX_REMEMBERED_REFUSALS);
      return this.#context.reply(replyTo, request, outcome, now);
    }
    this.#lastId += 1;
    const incoming: Incoming = {
      process: request.process,
      id: request.id,
      serveId: this.#lastId,
      owner,
      asker,
      deadlineMs: now + request.timeoutMs,
      handler,
      bytes: bytesOf(request) + REQUEST_OVERHEAD_BYTES,
      broughtBy: replyTo,
      replyTo,
      request,
      node: undefined,
      keptNode: undefined,
      outcome: undefined,
      forgetAtMs: Number.POSITIVE_INFINITY,
    };
    const held = this.#held.get(owner);
    if (held === undefined)
      this.#held.set(owner, new BusyMap<number, Incoming>().set(request.id, incoming));
    else held.set(request.id, incoming);
    add(this.#openOf, asker, 1);
    this.size += 1;
    this.#sweepAtMs = Math.min(this.#sweepAtMs, nextTickMs(now, SWEEP_MS));
    handler.bytes += incoming.bytes;
    if (handler.running < handler.bounds.concurrency) return this.#serve(incoming, request);
    incoming.node = handler.waiting.push(incoming);
    add(handler.waitingOf, replyTo, 1);
  }

  /** Why a request must not run. */
  #refusal(request: Request, asker: string, handler: Handler | undefined): Outcome | undefined {
    const { maxPayloadBytes, maxRequests, maxRequestsPerMember } = this.#context.limits;
    const askedBefore = request.route[0]?.generation ?? 0;
    if (askedBefore !== 0 && askedBefore < this.#context.membership.generation()) return RESTARTED;
    if (handler === undefined) return undefined;
    const { length } = request.payload.data;
    if (length > maxPayloadBytes) {
      const reason = `its value has ${length} bytes, and this peer takes ${maxPayloadBytes} (limits.maxPayloadBytes)`;
      return refused("payload-too-large", reason);
    }
    const { waiting, running, bounds, bytes } = handler;
    const isFull = running >= bounds.concurrency && waiting.size >= bounds.maxWaiting;
    if (isFull || bytes >= MAX_HANDLER_BYTES) {
      return refused(
        "busy",
        `the handler is busy with ${running} requests, and ${waiting.size} wait: send fewer at once`,
      );
    }
    if (this.size >= maxRequests) {
      return refused("busy", `${maxRequests} requests are held (limits.maxRequests)`);
    }
    if ((this.#openOf.get(asker) ?? 0) < maxRequestsPerMember) return undefined;
    const reason = `${maxRequestsPerMember} requests of this caller are held (limits.maxRequestsPerMember)`;
    return refused("busy", reason);
  }

  /** If all places are taken, the member that brought the most gives one up to a member that brought fewer. */
  #makeRoom(broughtBy: string, { waiting, waitingOf, bounds }: Handler, now: number): void {
    if (waiting.size >= bounds.maxWaiting) {
      const heaviest = heaviestBeside(waitingOf, broughtBy, (count) => count);
      const newest = heaviest && waiting.findLast((each) => each.broughtBy === heaviest);
      if (newest)
        this.#end(
          newest,
          refused("busy", "other callers are waiting for the handler too: send fewer at once"),
          now,
        );
    }
    if (this.size < this.#context.limits.maxRequests) return;
    const heaviest = heaviestBeside(this.#remembered, broughtBy, ({ size }) => size);
    this.#forget(this.#remembered.get(heaviest ?? "")?.first);
  }

  #serveNext(handler: Handler, now: number): void {
    while (handler.running < handler.bounds.concurrency) {
      const next = handler.waiting.first;
      if (next?.request === undefined) return;
      if (now >= next.deadlineMs) this.#abort(next, TOO_LATE, now);
      else this.#serve(next, next.request);
    }
  }

  #serve(incoming: Incoming, request: Request): void {
    const { serveId, asker: from, handler } = incoming;
    this.#dequeue(incoming);
    handler.running += 1;
    this.#running.set(serveId, incoming);
    this.#context.serve({ serveId, from, request });
  }

  #dequeue(incoming: Incoming): void {
    const { handler, node, broughtBy } = incoming;
    incoming.request = undefined;
    if (node === undefined) return;
    handler.waiting.remove(node);
    add(handler.waitingOf, broughtBy, -1);
    incoming.node = undefined;
  }

  /** Sends the outcome, and keeps it for an asker that does not get it. */
  #end(incoming: Incoming, outcome: Outcome, now: number): void {
    this.#close(incoming, outcome, now);
    if (sizeOf(outcome) > 0) {
      this.#keptBytes += sizeOf(outcome);
      while (this.#keptBytes > MAX_KEPT_ANSWER_BYTES && this.#kept.first !== undefined) {
        this.#dropAnswer(this.#kept.first);
      }
      incoming.keptNode = this.#kept.push(incoming);
    }
    this.#context.reply(incoming.replyTo, incoming, outcome, now);
  }

  /** Nobody waits for the outcome. The asker's place is free at once, and the handler's when it returns. */
  #abort(incoming: Incoming, reason: string, now: number): void {
    if (incoming.outcome !== undefined) return;
    this.#close(incoming, NOT_KEPT, now);
    if (this.#running.get(incoming.serveId)) this.#context.abort(incoming.serveId, reason);
  }

  #close(incoming: Incoming, outcome: Outcome, now: number): void {
    if (incoming.request !== undefined) incoming.handler.bytes -= incoming.bytes;
    this.#dequeue(incoming);
    add(this.#openOf, incoming.asker, -1);
    incoming.outcome = outcome;
    incoming.forgetAtMs = Math.min(incoming.deadlineMs, now + ANSWER_KEPT_MS) + LATE_COPY_MS;
    let remembered = this.#remembered.get(incoming.broughtBy);
    if (remembered === undefined) {
      remembered = new LinkedQueue();
      this.#remembered.set(incoming.broughtBy, remembered);
    }
    incoming.node = remembered.push(incoming);
  }

  #dropAnswer(incoming: Incoming): void {
    if (incoming.keptNode === undefined) return;
    this.#kept.remove(incoming.keptNode);
    this.#keptBytes -= sizeOf(incoming.outcome ?? NOT_KEPT);
    incoming.keptNode = undefined;
    incoming.outcome = NOT_KEPT;
  }

  #find(from: string, question: QuestionId): Incoming | undefined {
    return this.#held.get(ownerOf(from, question))?.get(question.id);
  }

  #forget(incoming: Incoming | undefined): void {
    if (incoming?.outcome === undefined || incoming.node === undefined) return;
    this.#remembered.get(incoming.broughtBy)?.remove(incoming.node);
    incoming.node = undefined;
    this.#dropAnswer(incoming);
    const held = this.#held.get(incoming.owner);
    held?.take(incoming.id);
    // The sweep removes empty tables, unless forged process numbers pile them up faster.
    if (held?.size === 0 && this.#held.size > this.size + 1) this.#held.delete(incoming.owner);
    this.size -= 1;
  }

  *#all(): Generator<Incoming> {
    for (const held of this.#held.values()) yield* held.values();
  }
}

function add(counts: Map<string, number>, key: string, change: 1 | -1): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}

/** The key with the highest count, if that exceeds the count of `other` by more than one. */
function heaviestBeside<Value>(
  values: ReadonlyMap<string, Value>,
  other: string,
  countOf: (value: Value) => number,
): string | undefined {
  const own = values.get(other);
  let most = (own === undefined ? 0 : countOf(own)) + 1;
  let heaviest: string | undefined;
  for (const [key, value] of values)
    if (countOf(value) > most) [most, heaviest] = [countOf(value), key];
  return heaviest;
}

const TOO_LATE = "the request timed out";

const NOT_KEPT: FailedOutcome = {
  type: "handler-failed",
  code: "ANSWER_NOT_KEPT",
  reason: "the link broke before the answer came, and the answer was not kept",
};

const RESTARTED: FailedOutcome = {
  type: "restarted",
  code: "",
  reason: "the member restarted before it answered",
};

/** Odd ids can be guessed, so they are valid only from the member that sent them first. */
function ownerOf(from: string, question: QuestionId): Owner {
  return isToOne(question) ? `${question.process} ${from}` : question.process;
}

function refused(code: string, reason: string): FailedOutcome {
  return { type: "refused", code, reason };
}

function noHandler(name: string): FailedOutcome {
  return { type: "no-handler", code: "", reason: `the member has no handler for "${name}"` };
}

function sizeOf(outcome: Outcome): number {
  return outcome.type === "answered" ? outcome.payload.data.length : 0;
}
