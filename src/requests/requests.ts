// The application's side of requests. It validates and encodes requests for the core, and converts replies into answers
// or errors.

import { onAbort } from "../base/abort-listeners.js";
import { BusyMap } from "../base/core/collections/busy-map.js";
import { type FailureReason, GossipError } from "../base/core/errors.js";
import type { QueueFill } from "../base/core/limits.js";
import type { Payload } from "../base/core/payload.js";
import { thrownText } from "../base/core/thrown.js";
import { optionText } from "../base/input/wrong-input.js";
import { isTraced, type TracedCall, traced } from "../base/traces.js";
import { decodeHeaders, encodeHeaders, type MessageHeaders } from "../base/values/headers.js";
import {
  type Codec,
  checkedValue,
  decodePayload,
  pooledPayloadOf,
} from "../base/values/payload-encoding.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { MemberFilter } from "../membership/member-filter.js";
import type { Message } from "../mesh/core/service.js";
import type { Feature, LeaveSteps } from "../mesh/feature.js";
import type { RequestOwnership } from "./core/message.js";
import { MAX_REQUEST_TIMEOUT_MS, REQUEST_TIMEOUT_MS } from "./core/message-timing.js";
import type { Reply } from "./core/question-target.js";
import { RequestsCore } from "./core/requests-core.js";
import type { HandlersContext } from "./handlers.js";
import { Handlers } from "./handlers.js";
import { requestCodec } from "./request-codec.js";
import { type AnswerOf, type AnyDefinition, definitionOf } from "./request-definition.js";

/** Options of {@link Peer.request}. */
export interface RequestOptions<Result extends StandardSchema | undefined = undefined> {
  /**
   * The schema of the answer. Without it, the answer is returned as the handler sent it: as bytes, or as the parsed
   * JSON value.
   */
  readonly answer?: Result;
  /** A codec that encodes the request's value and its answer instead of JSON. Default none. */
  readonly codec?: Codec | undefined;
  /** A different codec for the answer. Default: `codec`. */
  readonly answerCodec?: Codec | undefined;
  /** Text headers, which the handler receives in its context. */
  readonly headers?: MessageHeaders | undefined;
  /** Cancels the request, and aborts the handler's signal. */
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for the answer. Default 10,000; 1 to 3,600,000. */
  readonly timeoutMs?: number | undefined;
  /** Only the owner of this key may run the request; any other member refuses it with NOT_OWNER. Default none. */
  readonly key?: string | undefined;
  /**
   * Used with `key`. The receiver refuses the request unless its own {@link Peer.epoch}, the hash of the set of key
   * owners, equals this value. Default: any in which it owns the key.
   */
  readonly epoch?: string | undefined;
  /**
   * Used with `key`. A text filter that selects the members among which keys are distributed. The receiver applies the
   * same filter to check that it owns the key. Default: all.
   */
  readonly where?: string | undefined;
}

/** Options of {@link Peer.ask}. */
export interface AskOptions<Result extends StandardSchema | undefined = undefined>
  extends Omit<RequestOptions<Result>, "key" | "epoch" | "where"> {
  /**
   * Selects the members to ask, with a function or a text filter as in {@link Peer.members}. Default: all members, this
   * peer included.
   */
  readonly where?: MemberFilter | undefined;
}

/** The names of the options common to all methods that send a request. */
export const SEND_OPTIONS = ["signal", "timeoutMs", "headers", "answer", "codec", "answerCodec"];

const NONE_SENT: RequestFigures["requestsSent"] = {
  answered: 0,
  cancelled: 0,
  "not-sent": 0,
  "no-handler": 0,
  refused: 0,
  "handler-failed": 0,
  "timed-out": 0,
  "member-failed": 0,
  "member-left": 0,
  unsupported: 0,
};

/** The options common to all methods that send a request. */
export type SendOptions = Omit<AskOptions<StandardSchema | undefined>, "where">;

/** A validated and encoded request. It can be sent more than once. */
export interface PreparedRequest {
  readonly definition: AnyDefinition;
  readonly payload: Payload;
  readonly headers: Uint8Array | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Receives the replies to a request that was sent to one or more members. */
interface ReplyListener {
  /** Called once for each recipient of the request. */
  onReply(reply: Reply): void;
  /**
   * Called once if the request is abandoned, because the peer has stopped or the caller's signal was aborted. No more
   * replies follow.
   */
  onGivenUp(reason: unknown): void;
}

interface Asked {
  readonly listener: ReplyListener;
  readonly stopListening: () => void;
  /** The number of the request's recipients that have not replied. */
  left: number;
}

/** The statistics about requests in {@link Peer.stats}. */
export interface RequestFigures {
  /**
   * The number of this peer's own requests that have completed, by outcome. A request to many members counts once for
   * each of them.
   */
  readonly requestsSent: Readonly<Record<"answered" | "cancelled" | FailureReason, number>>;
  /** The number of requests that were dispatched to this peer's handlers, by outcome. */
  readonly requestsHandled: Readonly<Record<"answered" | "failed", number>>;
}

/** The names of the request queues in the peer's statistics. */
export type RequestQueue =
  /** This peer's outgoing requests that are pending. */
  | "ownRequests"
  /** Incoming requests that are queued, running, or remembered for deduplication. */
  | "heldRequests"
  /** Requests that this peer is relaying for other members. */
  | "relayedRequests";

/** One member's reply to a request that was sent to several members: an answer or a failure. */
export type QuestionReply<Answer = unknown> =
  | {
      readonly type: "answered";
      /** The address of the member. */
      readonly from: string;
      readonly value: Answer;
    }
  | {
      readonly type: "failed";
      readonly from: string;
      /** Why the request failed. The reason also shows whether the handler may have run. */
      readonly reason: FailureReason;
      /** A human-readable description of the failure. */
      readonly message: string;
      /** The `code` of the handler's error, if it has one. */
      readonly code?: string;
    };

/** The request feature of a peer: sends the application's requests, and owns its handlers. */
export class Requests implements Feature {
  readonly handlers: Handlers;
  readonly #context: HandlersContext;
  readonly #core: RequestsCore;
  readonly #asked = new BusyMap<number, Asked>();
  readonly #sent = { ...NONE_SENT };
  #isDraining = false;
  #stopped: GossipError | undefined;

  readonly leave: LeaveSteps = {
    finish: (onDone) => {
      const { mesh, leaveTimeoutMs } = this.#context;
      this.handlers.directory.withdrawAll();
      const onDrained = (): void => {
        this.#isDraining = false;
        if (this.#stopped === undefined) onDone();
      };
      this.#isDraining = mesh.run((now) => this.#core.drain(leaveTimeoutMs, onDrained, now));
      if (!this.#isDraining) onDone();
    },
  };

  constructor(context: HandlersContext) {
    const { mesh } = context;
    this.#context = context;
    const send = (linkId: number, frame: Message & { readonly asker?: string }): void => {
      // Send the requester's recent subscriptions before the request, so that the request cannot overtake them. The
      // requester is `frame.asker` for a request that we relay, and otherwise this peer.
      context.registry.core.sendAhead(linkId, frame.asker || undefined);
      mesh.context.send(linkId, frame);
    };
    const coreContext = { ...mesh.context, send };
    this.#core = new RequestsCore(coreContext, {
      onServe: (served) => this.handlers.onServe(served),
      onAbort: (serveId, reason) => this.handlers.onAbort(serveId, reason),
      onReply: (id, reply) => this.#onReply(id, reply),
    });
    this.handlers = new Handlers(context, this.#core);
    mesh.add(this.#core, requestCodec);
  }

  get figures(): RequestFigures {
    return { requestsSent: { ...this.#sent }, requestsHandled: { ...this.handlers.counts } };
  }

  get queues(): Record<RequestQueue, QueueFill> {
    const { outgoing, incoming, relayed } = this.#core;
    const limit = this.#context.limits.maxRequests;
    return {
      ownRequests: { length: outgoing.size, limit },
      heldRequests: { length: incoming.size, limit },
      relayedRequests: { length: relayed.size, limit },
    };
  }

  /**
   * Whether this peer is leaving and still waits for a request handler to finish. That handler may need to send
   * requests of its own.
   */
  get isFinishingWork(): boolean {
    return this.#isDraining && this.handlers.isWorking;
  }

  /** The number of our requests that a member has not answered yet. */
  loadOf(address: string): number {
    return this.#core.outgoing.loadOf(address);
  }

  /** Whether a linked member has announced that it is leaving, and accepts no new requests. */
  isLeaving(address: string): boolean {
    return this.#core.isLeaving(address);
  }

  /**
   * Validates and encodes a request.
   *
   * @throws GossipError INVALID_VALUE or INVALID_OPTION.
   */
  prepare(request: string | AnyDefinition, value: unknown, options: SendOptions): PreparedRequest {
    const { limits } = this.#context;
    const definition = definitionOf(request, options);
    const { codec } = definition;

    return {
      definition,
      timeoutMs: checkTimeout(options.timeoutMs),
      headers: encodeHeaders(options.headers),
      payload: pooledPayloadOf(value, limits.maxPayloadBytes, codec),
      signal: options.signal,
    };
  }

  /**
   * Sends a request to each of the targets. Returns a function that cancels it.
   *
   * @throws GossipError STOPPED; the signal's reason, if it is already aborted.
   */
  ask(
    { definition: { name }, payload, headers, timeoutMs, signal }: PreparedRequest,
    targets: readonly string[],
    listener: ReplyListener,
    ownership?: RequestOwnership,
  ): () => void {
    signal?.throwIfAborted();
    if (this.#stopped !== undefined) throw this.#stopped;
    if (targets.length === 0) return () => {};
    const { mesh, join } = this.#context;
    const awaitsMembers = join.isSeeking;
    const question = { name, payload, headers, ownership, targets, timeoutMs, awaitsMembers };
    const id = mesh.run((now) => this.#core.outgoing.ask(question, now), this.#core);
    const giveUp = (): void => {
      if (this.#end(id)) mesh.run((now) => this.#core.outgoing.cancel(id, now));
    };
    const stopListening = onAbort(signal, () => {
      giveUp();
      listener.onGivenUp(signal?.reason);
    });
    this.#asked.set(id, { listener, stopListening, left: targets.length });
    return giveUp;
  }

  /** Sends a request to one member, and resolves with its answer. */
  request<Result extends StandardSchema | undefined>(
    address: string,
    prepared: PreparedRequest,
    ownership?: RequestOwnership,
  ): Promise<AnswerOf<Result>> {
    return sendTraced("request", address, prepared, (sent) =>
      this.#request(address, sent, ownership),
    );
  }

  async #request<Result extends StandardSchema | undefined>(
    address: string,
    prepared: PreparedRequest,
    ownership: RequestOwnership | undefined,
  ): Promise<AnswerOf<Result>> {
    const reply = await new Promise<Reply>((onReply, onGivenUp) => {
      this.ask(prepared, [address], { onReply, onGivenUp }, ownership);
    });
    const decoded = answerOf(reply, prepared.definition);
    const answered = "type" in decoded ? decoded : await decoded;
    if (answered.type === "answered") return answered.value as AnswerOf<Result>;
    const { reason, message, code: handlerCode } = answered;
    if (reason === "refused" && handlerCode === "NOT_OWNER") {
      throw new GossipError("NOT_OWNER", message, { reason });
    }
    throw new GossipError("REQUEST_FAILED", message, { reason, handlerCode });
  }

  /** Aborts all running handlers, and fails all of this peer's pending requests with STOPPED. */
  stop(): void {
    const error = new GossipError("STOPPED", "the peer stopped before the answer arrived");
    this.#stopped = error;
    this.#isDraining = false;
    this.handlers.abortAll(error);
    for (const id of this.#asked.keys()) this.#end(id)?.listener.onGivenUp(error);
  }

  #onReply(id: number, reply: Reply): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    asked.left -= 1;
    this.#sent[reply.type === "failed" ? reply.reason : "answered"] += 1;
    if (asked.left === 0) this.#end(id);
    asked.listener.onReply(reply);
  }

  /** Removes and returns the state of a pending request. Returns undefined if the request has already completed. */
  #end(id: number): Asked | undefined {
    const asked = this.#asked.take(id);
    if (asked === undefined) return undefined;
    asked.stopListening();
    this.#sent.cancelled += asked.left;
    return asked;
  }
}

/**
 * Sends a request. If tracing is on, the request is sent inside a trace, and carries any headers that the tracing
 * subscribers add.
 */
export function sendTraced<Result>(
  type: TracedCall["type"],
  member: string | undefined,
  prepared: PreparedRequest,
  send: (prepared: PreparedRequest) => Result,
): Result {
  const { name } = prepared.definition;
  if (!isTraced(name)) return send(prepared);
  const headers = { ...decodeHeaders(prepared.headers) };
  return traced({ type, name, member, headers }, () =>
    send({ ...prepared, headers: encodeHeaders(headers) }),
  );
}

/** Decodes and validates the answer in a reply. Returns a promise only if there is a schema. */
export function answerOf(
  reply: Reply,
  { answer, codec, answerCodec = codec }: AnyDefinition,
): QuestionReply | Promise<QuestionReply> {
  const { from } = reply;
  if (reply.type === "failed") {
    const { code, ...failure } = reply;
    return code === "" ? failure : { ...failure, code };
  }
  if (answer !== undefined) {
    return checkedValue(reply.payload, answer, answerCodec).then(
      (value) => ({ type: "answered", from, value }),
      (error: unknown) => invalidAnswer(from, error),
    );
  }
  try {
    return { type: "answered", from, value: decodePayload(reply.payload, answerCodec) };
  } catch (error) {
    return invalidAnswer(from, error);
  }
}

function invalidAnswer(from: string, error: unknown): QuestionReply {
  const message = `the answer of ${from} does not match its schema: ${thrownText(error)}`;
  return { type: "failed", from, reason: "handler-failed", message, code: "INVALID_VALUE" };
}

/** Validates a request's timeout, and applies the default. */
export function checkTimeout(timeoutMs = REQUEST_TIMEOUT_MS): number {
  // A JavaScript caller may pass a numeric string, which passes these comparisons. Convert it to a number, because
  // adding a string to a time would concatenate.
  if (timeoutMs >= 1 && timeoutMs <= MAX_REQUEST_TIMEOUT_MS) return Number(timeoutMs);
  const message = `timeoutMs is ${optionText(timeoutMs)}: give a number of milliseconds from 1 to ${MAX_REQUEST_TIMEOUT_MS}`;
  throw new GossipError("INVALID_OPTION", message);
}
