// Registers the application's request handlers, runs them when the core dispatches a request, and passes their outcomes
// back to the core.

import { BusyMap } from "../base/core/collections/busy-map.js";
import { GossipError } from "../base/core/errors.js";
import type { Payload } from "../base/core/payload.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import { inEmptyContext } from "../base/empty-context.js";
import { knownOptions } from "../base/input/call-options.js";
import { optionText } from "../base/input/wrong-input.js";
import { isThenable, isTraced, traced } from "../base/traces.js";
import { decodeHeaders, type MessageHeaders } from "../base/values/headers.js";
import {
  checkedValue,
  decodePayload,
  outputOf,
  payloadOf,
  pooledPayloadOf,
} from "../base/values/payload-encoding.js";
import { isSameOutput, replacementsOf } from "../base/values/schema-output.js";
import { issuesText, type StandardSchema, validate } from "../base/values/standard-schema.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { ServedRequest } from "./core/incoming-requests.js";
import {
  type FailedOutcome,
  MAX_CODE_LENGTH,
  MAX_REASON_LENGTH,
  type Outcome,
  type RequestOwnership,
} from "./core/message.js";
import type { RequestsCore } from "./core/requests-core.js";
import { HandlerDirectory, RESERVED_PREFIX } from "./handler-directory.js";
import {
  type AnyDefinition,
  type AnyFormat,
  definitionOf,
  FORMAT_OPTIONS,
  type RequestFormat,
} from "./request-definition.js";

/** Options of {@link Peer.handle}. */
export interface HandlerOptions<
  Task extends StandardSchema | undefined = undefined,
  Result extends StandardSchema | undefined = undefined,
  Decoded = Uint8Array,
> extends RequestFormat<Task, Result, Decoded> {
  /**
   * Maximum number of requests that run concurrently; 1 to 65,536. Default: no bound. With a bound, handlers that wait
   * for requests of the same name can deadlock.
   */
  readonly concurrency?: number | undefined;
  /**
   * With `concurrency`: the maximum number of requests that are queued; 0 to 65,536. Further requests are refused.
   * Default: as many as `limits` allow.
   */
  readonly maxWaiting?: number | undefined;
}

/** The second argument of a request handler: the sender, an abort signal and the headers. */
export interface RequestContext {
  /** The address of the member that sent the request. */
  readonly from: string;
  /**
   * Aborted when the answer is not needed any more: the sender cancelled the request or died, the request timed out, or
   * this peer stopped.
   */
  readonly signal: AbortSignal;
  /** The headers of the request; empty if it has none. */
  readonly headers: MessageHeaders;
}

/**
 * A function that answers requests. If it throws, the sender receives the error's message, and its `code` if it has
 * one.
 */
export type RequestHandler<Task, Result> = (
  task: Task,
  context: RequestContext,
) => Result | Promise<Result>;

/**
 * A function that removes the handler; it also works with `using`. Requests that are already running are still
 * answered.
 */
export type HandlerRemoval = (() => void) & Disposable;

/** Returns the reason why this peer must refuse a request for a key, or undefined if it may run the request. */
export type OwnershipGuard = (ownership: RequestOwnership | undefined) => string | undefined;

/** An untyped handler. Its context also exposes `ownership`, the key by which the request was routed. */
type AnyHandler = (task: never, context: RunningRequest) => unknown;

interface Handler {
  readonly definition: AnyDefinition;
  readonly guard: OwnershipGuard;
  readonly run: AnyHandler;
}

const HANDLER_OPTIONS = [...FORMAT_OPTIONS, "concurrency", "maxWaiting"];
const MAX_HANDLER_BOUND = 65_536;

/**
 * The context of one running request. Its `signal` is created lazily, because an AbortController costs as much as the
 * rest of the request.
 */
export class RunningRequest implements RequestContext {
  static readonly #signal: PropertyDescriptor = {
    enumerable: true,
    get(this: RunningRequest): AbortSignal {
      return this.#currentSignal();
    },
  };

  readonly from: string;
  headers: MessageHeaders = decodeHeaders(undefined);
  declare readonly signal: AbortSignal;
  readonly #ownership: RequestOwnership | undefined;
  #controller: AbortController | undefined;
  #reason: GossipError | undefined;

  constructor({ from, request }: ServedRequest) {
    this.from = from;
    this.#ownership = request.ownership;
    // Define `signal` as an own property, so that `{ ...context }` copies it.
    Object.defineProperty(this, "signal", RunningRequest.#signal);
  }

  static abort(request: RunningRequest, reason: GossipError): void {
    request.#abort(reason);
  }

  get ownership(): RequestOwnership | undefined {
    return this.#ownership;
  }

  #currentSignal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#reason !== undefined) this.#controller.abort(this.#reason);
    return this.#controller.signal;
  }

  #abort(reason: GossipError): void {
    this.#reason ??= reason;
    if (this.#controller !== undefined) inEmptyContext(() => void this.#currentSignal());
  }
}

/**
 * A handler result that carries one chunk of a bulk transfer. Its bytes are not copied, and are limited only by
 * `MAX_PAYLOAD_BYTES`.
 */
export class BulkAnswer {
  readonly type = "answered";
  readonly payload: Payload;

  constructor(data: Uint8Array) {
    this.payload = { encoding: "bytes", data };
  }
}

export interface HandlersContext extends FeatureContext {
  readonly registry: PeerRegistry;
  /** Returns the reason why this peer must refuse a request for a key, or undefined if it may run the request. */
  refusalOf(ownership: RequestOwnership): string | undefined;
}

export class Handlers {
  readonly counts = { answered: 0, failed: 0 };
  readonly directory: HandlerDirectory;
  readonly #context: HandlersContext;
  readonly #core: RequestsCore;
  readonly #handlers = new Map<string, Handler>();
  readonly #running = new BusyMap<number, RunningRequest>();
  #starting: ServedRequest[] = [];
  readonly #onSettled: (() => void)[] = [];

  constructor(context: HandlersContext, core: RequestsCore) {
    this.directory = new HandlerDirectory(context.registry);
    this.#context = context;
    this.#core = core;
  }

  get isWorking(): boolean {
    return this.#running.size > 0;
  }

  add(
    request: string | AnyDefinition,
    given: (AnyFormat & Pick<HandlerOptions, "concurrency" | "maxWaiting">) | undefined,
    run: AnyHandler,
    guard: OwnershipGuard = (claim) => claim && this.#context.refusalOf(claim),
  ): HandlerRemoval {
    if (typeof run !== "function") {
      const message = "a handler comes after its options: peer.handle(name, {}, handler)";
      throw new GossipError("INVALID_OPTION", message);
    }
    const options = knownOptions("handle", given ?? {}, HANDLER_OPTIONS);
    const definition = definitionOf(request, options);
    const { name } = definition;
    const concurrency = checkBound("concurrency", options.concurrency, 1);
    const maxWaiting = checkBound("maxWaiting", options.maxWaiting, 0);
    if (concurrency === Infinity && maxWaiting !== Infinity) {
      const message = `maxWaiting of "${name}" needs concurrency, without which no request waits: give both`;
      throw new GossipError("INVALID_OPTION", message);
    }
    if (this.#handlers.has(name)) this.#checkReplacement(name);
    this.directory.announce(name);
    this.#core.incoming.addHandler(name, { concurrency, maxWaiting });
    const handler = { definition, guard, run };
    this.#handlers.set(name, handler);
    const remove = (): void => {
      if (this.#handlers.get(name) !== handler) return;
      this.#handlers.delete(name);
      this.directory.withdraw(name);
      this.#context.mesh.run((now) => this.#core.incoming.deleteHandler(name, now));
    };
    return Object.assign(remove, { [Symbol.dispose]: remove });
  }

  /** Resolves once no handler is running. */
  async settled(): Promise<void> {
    while (this.isWorking) await new Promise<void>((resolve) => this.#onSettled.push(resolve));
  }

  abortAll(reason: GossipError): void {
    for (const request of this.#running.values()) RunningRequest.abort(request, reason);
  }

  onServe(served: ServedRequest): void {
    this.#running.set(served.serveId, new RunningRequest(served));
    // Start the handler in a microtask, because application code must never run while the protocol is in the middle of
    // handling an event.
    if (this.#starting.push(served) === 1) void Promise.resolve().then(this.#startAll);
  }

  onAbort(serveId: number, reason: string): void {
    const request = this.#running.get(serveId);
    if (request !== undefined)
      RunningRequest.abort(request, new GossipError("REQUEST_FAILED", reason));
  }

  /**
   * Throws unless handlers may be replaced, and logs the replacement. Requests that the earlier handler is running are
   * still answered.
   */
  #checkReplacement(name: string): void {
    if (!this.#context.mayReplace()) {
      const message = `"${name}" already has a handler: remove that one first`;
      throw new GossipError("INVALID_OPTION", message);
    }
    if (!name.startsWith(RESERVED_PREFIX))
      this.#context.logger.info({ replaced: name }, `replaced the handler of "${name}"`);
  }

  readonly #startAll = (): void => {
    const starting = this.#starting;
    this.#starting = [];
    for (const served of starting) inEmptyContext(() => void this.#serve(served));
  };

  /**
   * Validates a request, runs its handler, and sends the outcome. Only actual promises are awaited, so a synchronous
   * handler without an answer schema is answered synchronously.
   */
  async #serve({ serveId, request }: ServedRequest): Promise<void> {
    const context = this.#running.get(serveId) as RunningRequest;
    const { name, payload, headers, ownership } = request;
    const handler = this.#handlers.get(name);
    if (handler === undefined) {
      return this.#end(
        serveId,
        failed("no-handler", "", `the member has no handler for "${name}"`),
      );
    }
    const { definition, guard } = handler;
    const { schema, answer, codec, answerCodec = codec } = definition;
    let refusal = guard(ownership);
    let task: unknown = payload.data;
    try {
      if (headers !== undefined) context.headers = decodeHeaders(headers);
      if (refusal === undefined && schema !== undefined) {
        // Await only an asynchronous schema. A needless await would let a later request overtake this one.
        const checked = validate(schema, decodePayload(payload, codec));
        task = outputOf("then" in checked ? await checked : checked);
        // Check again that this peer owns the request's key, because ownership may have changed during the validation.
        refusal = guard(ownership);
      } else if (refusal === undefined && codec !== undefined) task = decodePayload(payload, codec);
    } catch (error) {
      return this.#end(serveId, failed("refused", "INVALID_VALUE", thrownText(error)));
    }
    if (refusal !== undefined) return this.#end(serveId, failed("refused", "NOT_OWNER", refusal));
    let outcome: Outcome;
    try {
      const run = (): unknown => handler.run(task as never, context);
      let result = isTraced(name)
        ? traced(
            { type: "handle", name, member: context.from, headers: { ...context.headers } },
            run,
          )
        : run();
      if (isThenable(result)) result = await result;
      if (result instanceof BulkAnswer) return this.#end(serveId, result);
      const stripped = answer && (await this.#strippedAnswer(result, answer, answerCodec));
      const sent =
        stripped ?? pooledPayloadOf(result, this.#context.limits.maxPayloadBytes, answerCodec);
      outcome = { type: "answered", payload: sent };
    } catch (error) {
      outcome = failed("handler-failed", thrownCode(error) ?? "", thrownText(error));
    }
    this.#end(serveId, outcome);
  }

  /**
   * Validates a handler's result against the answer schema. Some schemas strip fields, and those fields should not be
   * sent. Returns a payload without them, provided that the requester would get the same value from validating that
   * payload. Otherwise returns undefined, and the caller sends the result unchanged.
   */
  async #strippedAnswer(
    result: unknown,
    schema: StandardSchema,
    codec: AnyFormat["codec"],
  ): Promise<Payload | undefined> {
    const { maxPayloadBytes } = this.#context.limits;
    const checked = await validate(schema, result);
    if (checked.issues !== undefined) {
      const message = `the answer does not match its schema: ${issuesText(checked.issues)}`;
      throw new GossipError("INVALID_VALUE", message);
    }
    for (const replacement of replacementsOf(result, checked.value)) {
      try {
        const payload = payloadOf(replacement, maxPayloadBytes, codec);
        if (isSameOutput(await checkedValue(payload, schema, codec), checked.value)) return payload;
      } catch {
        // This stripped variant of the result cannot be encoded, or is not a valid input of the schema. Try the next
        // variant.
      }
    }
    return undefined;
  }

  #end(serveId: number, outcome: Outcome): void {
    this.counts[outcome.type === "answered" ? "answered" : "failed"] += 1;
    this.#running.take(serveId);
    const { mesh } = this.#context;
    mesh.run((now) => this.#core.incoming.onAnswered(serveId, outcome, now), this.#core);
    if (this.#onSettled.length === 0 || this.isWorking) return;
    // Defer resolving the promises of `settled()` until the request protocol has finished handling this answer, because
    // the protocol may just have started a queued request.
    for (const resolve of this.#onSettled.splice(0)) mesh.context.later(resolve);
  }
}

function failed(type: FailedOutcome["type"], code: string, reason: string): FailedOutcome {
  return { type, code: code.slice(0, MAX_CODE_LENGTH), reason: reason.slice(0, MAX_REASON_LENGTH) };
}

function checkBound(name: string, value: number | undefined, least: number): number {
  if (value === undefined || value === null) return Number.POSITIVE_INFINITY;
  if (Number.isInteger(value) && value >= least && value <= MAX_HANDLER_BOUND) return value;
  const message = `${name} is ${optionText(value)}: give a whole number from ${least} to ${MAX_HANDLER_BOUND}`;
  throw new GossipError("INVALID_OPTION", message);
}
