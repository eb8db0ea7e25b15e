// The serving side of requests. It deduplicates requests so that each runs only once, and runs them in arrival order,
// within each handler's concurrency limit.

import { BusyMap } from "../../base/core/collections/busy-map.js";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import { LinkedQueue, type QueueNode } from "../../base/core/collections/linked-queue.js";
import { nextTickMs } from "../../base/core/timing/ticks.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import {
  BUILT_IN_REQUESTS,
  type FailedOutcome,
  type Outcome,
  type QuestionId,
  type Request,
} from "./message.js";
import { ANSWER_KEPT_MS, LATE_COPY_MS, SWEEP_MS } from "./message-timing.js";
import { bytesOf } from "./question-target.js";

/** The capacity of one handler. */
interface HandlerBounds {
  /** Maximum number of requests that run concurrently. */
  readonly concurrency: number;
  /** Maximum number of requests that are queued while the handler is at its concurrency limit. */
  readonly maxWaiting: number;
}

/** A request for a handler of the application. */
export interface ServedRequest {
  /** The id to pass to `onAnswered` with the handler's outcome. */
  readonly serveId: number;
  readonly from: string;
  readonly request: Pick<Request, "name" | "payload" | "headers" | "ownership">;
}

export interface IncomingContext extends ServiceContext {
  /** Runs a handler of the application. */
  serve(served: ServedRequest): void;
  /** Aborts a running handler, because no caller is waiting for its answer. */
  abort(serveId: number, reason: string): void;
  /** Sends a request's outcome to `replyTo`, the member from which the latest copy of the request arrived. */
  reply(replyTo: string, question: QuestionId, outcome: Outcome, now: number): void;
}

/**
 * The state of one incoming request. It is "open" until it has an outcome. After that it is remembered for a while, so
 * that a duplicate does not run.
 */
interface Incoming extends QuestionId {
  readonly serveId: number;
  readonly asker: string;
  readonly deadlineMs: number;
  readonly handler: Handler;
  /** The bytes charged to {@link MAX_HANDLER_BYTES}. */
  readonly bytes: number;
  /**
   * The member on whose link the request first arrived, which may be a relay. This address cannot be forged, unlike
   * `asker`, which names the original requester.
   */
  readonly deliveredBy: string;
  replyTo: string;
  /** The request message, kept only while the request is queued. */
  request: Request | undefined;
  /**
   * This request's linked-list node. While the request waits, the node is in its handler's queue. After the request has
   * an outcome, the node is in the list of requests that are remembered for deduplication.
   */
  node: QueueNode<Incoming> | undefined;
  /**
   * This request's node in the list of cached answers. The oldest answers in that list are evicted when their total
   * size exceeds the limit.
   */
  keptNode: QueueNode<Incoming> | undefined;
  outcome: Outcome | undefined;
  forgetAtMs: number;
}

interface Handler {
  readonly bounds: HandlerBounds;
  readonly waiting: LinkedQueue<Incoming>;
  /** The number of queued requests, by the member that delivered them. */
  readonly waitingOf: Map<string, number>;
  running: number;
  bytes: number;
}

/** The maximum total size of cached answers. Above it, the oldest are evicted. */
export const MAX_KEPT_ANSWER_BYTES = 64 * 1_024 * 1_024;
/** The maximum total size of one handler's running and queued requests. */
export const MAX_HANDLER_BYTES = 512 * 1_024 * 1_024;
/** An estimate of the memory that a request uses in addition to its payload. */
const REQUEST_OVERHEAD_BYTES = 2_048;
const MAX_REMEMBERED_REFUSALS = 4_096;

/** Queues, deduplicates and dispatches the requests that this peer's handlers receive. */
export class IncomingRequests {
  /** Whether this peer has ever had a handler for a request that is not in `BUILT_IN_REQUESTS`. */
  hasServed = false;
  readonly #context: IncomingContext;
  readonly #handlers = new Map<string, Handler>();
  readonly #held = new Map<number, BusyMap<number, Incoming>>();
  /** For each requesting member, the number of its requests that are queued or running. */
  readonly #openOf = new Map<string, number>();
  /**
   * The completed requests that are kept for deduplication, oldest first. They are grouped by the member from which
   * each request arrived, which may be a relay.
   */
  readonly #remembered = new Map<string, LinkedQueue<Incoming>>();
  readonly #kept = new LinkedQueue<Incoming>();
  /**
   * The most recently refused requests, by request id. A duplicate of a refused request must be refused too, because
   * the requester has been told that the request did not run.
   */
  readonly #refusals = new Map<number, { readonly process: number; readonly outcome: Outcome }>();
  readonly #running = new BusyMap<number, Incoming>();
  /** The number of incoming requests that are queued, running, or remembered for deduplication. */
  size = 0;
  #keptBytes = 0;
  #lastId = 0;
  #sweepAtMs = Number.POSITIVE_INFINITY;

  constructor(context: IncomingContext) {
    this.#context = context;
  }

  /**
   * Whether the member `asker` is waiting for an answer from this peer. Without an argument, whether any member is
   * waiting for an answer.
   */
  isAwaited(asker?: string): boolean {
    return asker === undefined ? this.#openOf.size > 0 : this.#openOf.has(asker);
  }

  addHandler(name: string, bounds: HandlerBounds): void {
    this.hasServed ||= !BUILT_IN_REQUESTS.includes(name);
    const waiting = new LinkedQueue<Incoming>();
    this.#handlers.set(name, { bounds, waiting, waitingOf: new Map(), running: 0, bytes: 0 });
  }

  /** Removes a handler. Its running requests are still answered, and its queued requests fail with `no-handler`. */
  deleteHandler(name: string, now: number): void {
    const waiting = this.#handlers.get(name)?.waiting;
    this.#handlers.delete(name);
    while (waiting?.first !== undefined) this.#end(waiting.first, noHandler(name), now);
  }

  /**
   * Handles a request delivered by the member `replyTo`. A duplicate does not run again, and gets the cached outcome if
   * there is one.
   */
  onRequest(replyTo: string, request: Request, now: number): void {
    const { process, id } = request;
    for (const ended of request.ended) this.#forget(this.#find({ process, id: ended }));
    const held = this.#find(request);
    if (held !== undefined) held.replyTo = replyTo;
    const refused = this.#refusals.get(id);
    const known = held ?? (refused?.process === process ? refused : undefined);
    if (known === undefined) this.#accept(replyTo, request, now);
    else if (known.outcome !== undefined) this.#context.reply(replyTo, request, known.outcome, now);
  }

  /** Sends the outcome of a handler that has finished, and starts the next queued request. */
  onAnswered(serveId: number, outcome: Outcome, now: number): void {
    const incoming = this.#running.take(serveId);
    if (incoming === undefined) return;
    incoming.handler.running -= 1;
    incoming.handler.bytes -= incoming.bytes;
    if (incoming.outcome === undefined) this.#end(incoming, outcome, now);
    this.#serveNext(incoming.handler, now);
  }

  /**
   * Aborts a request that its sender has cancelled. If the request is unknown, it is recorded as refused, because the
   * cancel may have overtaken the request on another link.
   */
  onCancel(question: QuestionId, now: number): void {
    const incoming = this.#find(question);
    if (incoming !== undefined) return this.#abort(incoming, "the caller no longer waits", now);
    const refusal = { process: question.process, outcome: refused("too-late", TOO_LATE) };
    setLatest(this.#refusals, question.id, refusal, MAX_REMEMBERED_REFUSALS);
  }

  onMemberDead(address: string, now: number): void {
    if (!this.isAwaited(address)) return;
    for (const incoming of this.#all()) {
      if (incoming.asker === address) this.#abort(incoming, `${address} is dead`, now);
    }
  }

  /**
   * Called after the process was suspended for `forMs`. Refuses the queued requests whose deadline passed during that
   * time.
   */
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
    for (const [process, held] of this.#held) if (held.size === 0) this.#held.delete(process);
    for (const [from, queue] of this.#remembered)
      if (queue.size === 0) this.#remembered.delete(from);
    this.#sweepAtMs = this.size === 0 ? Number.POSITIVE_INFINITY : nextTickMs(now, SWEEP_MS);
  }

  nextAtMs(): number {
    return this.#sweepAtMs;
  }

  #accept(replyTo: string, request: Request, now: number): void {
    const asker = request.asker === "" ? replyTo : request.asker;
    const handler = this.#handlers.get(request.name);
    if (handler !== undefined) this.#evictForFairness(replyTo, handler, now);
    const refusal = this.#refusal(request, asker, handler);
    if (refusal !== undefined || handler === undefined) {
      const outcome = refusal ?? noHandler(request.name);
      setLatest(
        this.#refusals,
        request.id,
        { process: request.process, outcome },
        MAX_REMEMBERED_REFUSALS,
      );
      return this.#context.reply(replyTo, request, outcome, now);
    }
    this.#lastId += 1;
    const incoming: Incoming = {
      process: request.process,
      id: request.id,
      serveId: this.#lastId,
      asker,
      deadlineMs: now + request.timeoutMs,
      handler,
      bytes: bytesOf(request) + REQUEST_OVERHEAD_BYTES,
      deliveredBy: replyTo,
      replyTo,
      request,
      node: undefined,
      keptNode: undefined,
      outcome: undefined,
      forgetAtMs: Number.POSITIVE_INFINITY,
    };
    const held = this.#held.get(request.process);
    if (held === undefined)
      this.#held.set(request.process, new BusyMap<number, Incoming>().set(request.id, incoming));
    else held.set(request.id, incoming);
    add(this.#openOf, asker, 1);
    this.size += 1;
    this.#sweepAtMs = Math.min(this.#sweepAtMs, nextTickMs(now, SWEEP_MS));
    handler.bytes += incoming.bytes;
    if (handler.running < handler.bounds.concurrency) return this.#serve(incoming, request);
    incoming.node = handler.waiting.push(incoming);
    add(handler.waitingOf, replyTo, 1);
  }

  /** Returns the outcome with which the request is refused, or undefined if there is no reason to refuse it. */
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

  /**
   * Shares capacity fairly between members when a new request arrives:
   *
   * - If the handler's queue is full, the member with the most queued requests has its newest one refused.
   * - If `maxRequests` is reached, the member with the most completed requests has its oldest one forgotten.
   *
   * In both cases, that member must have at least two more such requests than the member that delivered the new
   * request.
   */
  #evictForFairness(broughtBy: string, { waiting, waitingOf, bounds }: Handler, now: number): void {
    if (waiting.size >= bounds.maxWaiting) {
      const heaviest = heaviestBeside(waitingOf, broughtBy, (count) => count);
      const newest = heaviest && waiting.findLast((each) => each.deliveredBy === heaviest);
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
    const { handler, node, deliveredBy: broughtBy } = incoming;
    incoming.request = undefined;
    if (node === undefined) return;
    handler.waiting.remove(node);
    add(handler.waitingOf, broughtBy, -1);
    incoming.node = undefined;
  }

  /** Sends a request's outcome, and caches it in case the message is lost and the requester retries. */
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

  /**
   * Closes a request whose answer is not needed any more. It stops counting towards the requester's
   * `maxRequestsPerMember` immediately, but counts towards the handler's concurrency until the handler returns.
   */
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
    let remembered = this.#remembered.get(incoming.deliveredBy);
    if (remembered === undefined) {
      remembered = new LinkedQueue();
      this.#remembered.set(incoming.deliveredBy, remembered);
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

  #find(question: QuestionId): Incoming | undefined {
    return this.#held.get(question.process)?.get(question.id);
  }

  #forget(incoming: Incoming | undefined): void {
    if (incoming?.outcome === undefined || incoming.node === undefined) return;
    this.#remembered.get(incoming.deliveredBy)?.remove(incoming.node);
    incoming.node = undefined;
    this.#dropAnswer(incoming);
    const held = this.#held.get(incoming.process);
    held?.take(incoming.id);
    // Delete the sender's empty table of requests right away if empty tables are piling up, as they could if a sender
    // forged many process IDs. Normally the periodic sweep deletes empty tables.
    if (held?.size === 0 && this.#held.size > this.size + 1) this.#held.delete(incoming.process);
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

/**
 * Returns the key with the highest count. Returns undefined unless that count is at least two more than the count of
 * the key `other`.
 */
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

function refused(code: string, reason: string): FailedOutcome {
  return { type: "refused", code, reason };
}

function noHandler(name: string): FailedOutcome {
  return { type: "no-handler", code: "", reason: `the member has no handler for "${name}"` };
}

function sizeOf(outcome: Outcome): number {
  return outcome.type === "answered" ? outcome.payload.data.length : 0;
}
