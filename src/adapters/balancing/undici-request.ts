// One request of `gossip/undici`. It tries the members in order and reports each outcome. The caller's handler gets
// undici's calls unchanged, in whichever of undici's two handler interfaces it implements.

import type { Readable } from "node:stream";
import * as undici from "undici";
import { thrownCode } from "../../base/core/thrown.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { Backend } from "./backends.js";
import type { TrialCalls } from "./trial-calls.js";

type Options = undici.Dispatcher.DispatchOptions;
type Handler = undici.Dispatcher.DispatchHandler;
type Controller = undici.Dispatcher.DispatchController;

/** Statuses that speak against the server. All others speak of the request. */
const FAILURES: ReadonlySet<number> = new Set([500, 502, 503, 504]);
const CALLERS_CODES: ReadonlySet<string | undefined> = new Set([
  "ERR_INVALID_ARG_TYPE",
  "UND_ERR_ABORTED",
  "UND_ERR_CLOSED",
  "UND_ERR_DESTROYED",
  "UND_ERR_INVALID_ARG",
  "UND_ERR_MAX_ORIGINS_REACHED",
  "UND_ERR_NOT_SUPPORTED",
  "UND_ERR_REQ_CONTENT_LENGTH_MISMATCH",
  "UND_ERR_RES_EXCEEDED_MAX_SIZE",
]);

/** Only undici 8 has it, and needs it for the older handler interface. */
const WRAPPER = Reflect.get(undici, "Dispatcher1Wrapper") as
  | { wrapHandler(handler: Handler): Handler }
  | undefined;

/** The global `fetch` of Node 24 and earlier has the older handler interface, and cannot speak HTTP/2. */
export function supportedHandler(options: Options, handler: Handler): [Options, Handler] {
  if (WRAPPER === undefined || handler.onRequestStart !== undefined) return [options, handler];
  return [{ ...options, allowH2: false } as Options, WRAPPER.wrapHandler(handler)];
}

/** The attempts of one request. */
export class RoutedRequest {
  readonly #options: Options;
  readonly #handler: Handler;
  readonly #send: undici.Dispatcher["dispatch"];
  readonly #trials: TrialCalls;
  #sendToNext: (() => boolean) | undefined;
  #address = "";
  #hasBegun = false;
  /** Whether the caller aborted the request, or the source of its upload broke. */
  #isCallersFault = false;
  /** What the response's status says. */
  #outcome: CallOutcome | undefined;

  constructor(
    options: Options,
    handler: Handler,
    send: undici.Dispatcher["dispatch"],
    trials: TrialCalls,
  ) {
    this.#options = options;
    this.#handler = handler;
    this.#send = send;
    this.#trials = trials;
  }

  /** Returns what `dispatch` returns. */
  start(targets: Backend[], originOf: (backend: Backend) => string): boolean {
    const body = this.#watchedBody(this.#options.body);
    // undici takes a stream over, so it serves only one attempt.
    const isRepeatable = typeof body !== "object" || body === null || !("pipe" in body);
    const handler = this.#handler.onRequestStart === undefined ? this.#older() : this.#newer();
    const sendToNext = (): boolean => {
      const backend = targets.shift() as Backend;
      this.#address = backend.member.address;
      this.#sendToNext = isRepeatable && targets.length > 0 ? sendToNext : undefined;
      return this.#send({ ...this.#options, body, origin: originOf(backend) } as Options, handler);
    };
    return sendToNext();
  }

  /** Fails the request without an attempt. undici too passes such errors to the handler, without a controller. */
  refuse(error: Error): false {
    const handler = this.#handler;
    if (handler.onRequestStart !== undefined && handler.onResponseError !== undefined)
      handler.onResponseError(undefined as never, error);
    else if (handler.onError !== undefined) handler.onError(error);
    else throw error;
    return false;
  }

  /** undici gives the error of either side to both, so only the reader of the body can tell which broke first. */
  #watchedBody(body: unknown): unknown {
    if (typeof body !== "object" || body === null) return body;
    if (!(Symbol.asyncIterator in body || "next" in body)) return body;
    // undici sends a stream that has all its data with a Content-Length.
    if ((body as { _readableState?: { ended: boolean } })._readableState?.ended === true)
      return body;
    // The iteration throws an error that comes before it starts.
    (body as Partial<Readable>).on?.("error", () => {});
    return this.#chunksOf(body as AsyncIterable<unknown>);
  }

  async *#chunksOf(body: AsyncIterable<unknown>): AsyncGenerator<unknown> {
    try {
      yield* body;
    } catch (error) {
      this.#isCallersFault = true;
      throw error;
    }
  }

  #onStatus(status: number): void {
    if (status < 200) return;
    this.#outcome = FAILURES.has(status) ? "failed" : "ok";
    // The body of an error may never end.
    if (this.#outcome === "failed") this.#trials.report(this.#address, "failed");
  }

  #onEnd(): void {
    if (this.#outcome !== "failed") this.#trials.report(this.#address, "ok");
  }

  /** Returns true if the request has gone on to the next member. */
  #onError(error: Error, isAborted: boolean): boolean {
    // The caller's timeout counts against the member.
    const isOwn = isAborted
      ? error?.name !== "TimeoutError"
      : this.#isCallersFault || CALLERS_CODES.has(thrownCode(error));
    const outcome = isOwn ? this.#outcome : "failed";
    if (this.#outcome !== "failed" && outcome !== undefined)
      this.#trials.report(this.#address, outcome);
    if (isOwn || this.#hasBegun || this.#sendToNext === undefined) return false;
    this.#sendToNext();
    return true;
  }

  #newer(): Handler {
    const inner = this.#handler;
    return this.#withProgress({
      onRequestStart: (controller, context) => {
        this.#hasBegun = true;
        return inner.onRequestStart?.(controller, context);
      },
      onRequestUpgrade: (...received) => {
        this.#onEnd();
        return inner.onRequestUpgrade?.(...received);
      },
      onResponseStart: (controller, status, headers, text) => {
        this.#onStatus(status);
        return inner.onResponseStart?.(controller, status, headers, text);
      },
      onResponseData: (controller, chunk) => inner.onResponseData?.(controller, chunk),
      onResponseEnd: (controller, trailers) => {
        this.#onEnd();
        return inner.onResponseEnd?.(controller, trailers);
      },
      onResponseError: (controller: Controller | undefined, error) => {
        if (this.#onError(error, controller?.aborted === true)) return;
        inner.onResponseError?.(controller as Controller, error);
      },
    });
  }

  #older(): Handler {
    const inner = this.#handler;
    let isAborted = false;
    return this.#withProgress({
      onConnect: (abort, ...rest) => {
        this.#hasBegun = true;
        const onAbort = (reason?: Error): void => {
          isAborted = true;
          abort(reason);
        };
        return inner.onConnect?.(onAbort, ...rest);
      },
      onUpgrade: (...received) => {
        this.#onEnd();
        return inner.onUpgrade?.(...received);
      },
      onHeaders: (status, headers, resume, text) => {
        this.#onStatus(status);
        return inner.onHeaders?.(status, headers, resume, text) as boolean;
      },
      onData: (chunk) => inner.onData?.(chunk) as boolean,
      onComplete: (trailers) => {
        this.#onEnd();
        return inner.onComplete?.(trailers);
      },
      onError: (error) => {
        if (!this.#onError(error, isAborted)) inner.onError?.(error);
      },
    });
  }

  /** Adds the optional methods that both interfaces share. */
  #withProgress(handler: Handler): Handler {
    for (const name of ["onBodySent", "onRequestSent", "onResponseStarted"]) {
      const method: unknown = Reflect.get(this.#handler, name);
      if (typeof method === "function") Reflect.set(handler, name, method.bind(this.#handler));
    }
    return handler;
  }
}
