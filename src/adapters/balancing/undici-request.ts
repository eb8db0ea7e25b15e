// Routes one request of `gossip/undici`: tries the members in order and reports each outcome. undici's callbacks are
// forwarded unchanged to the caller's handler, which may implement either of undici's two handler interfaces.

import type { Readable } from "node:stream";
import * as undici from "undici";
import { thrownCode } from "../../base/core/thrown.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { Backend } from "./backends.js";
import type { TrialCalls } from "./trial-calls.js";

type Options = undici.Dispatcher.DispatchOptions;
type Handler = undici.Dispatcher.DispatchHandler & OlderCallbacks;
type Controller = undici.Dispatcher.DispatchController;

/** The older handler interface, which undici 8 no longer declares. */
interface OlderCallbacks {
  onConnect?(abort: (reason?: Error) => void, ...rest: unknown[]): void;
  onUpgrade?(...received: unknown[]): void;
  onHeaders?(status: number, headers: unknown, resume: () => void, text: string): boolean;
  onData?(chunk: unknown): boolean;
  onComplete?(trailers: unknown): void;
  onError?(error: Error): void;
}

/** HTTP statuses that count as a failure of the server. Any other status is attributed to the request itself. */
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

/**
 * undici's wrapper that converts a handler from the older callback interface (`onConnect`, `onHeaders`) to the newer
 * interface. It exists only in undici 8, which does not accept the older interface without it.
 */
const WRAPPER = Reflect.get<object, string>(undici, "Dispatcher1Wrapper") as
  | { wrapHandler(handler: Handler): Handler }
  | undefined;

/**
 * On undici 8, wraps a handler that has the older callback interface (`onConnect`, `onHeaders`), and disables HTTP/2
 * for its request. The `fetch` of undici 7 uses that interface and does not support HTTP/2.
 */
export function supportedHandler(options: Options, handler: Handler): [Options, Handler] {
  if (WRAPPER === undefined || handler.onRequestStart !== undefined) return [options, handler];
  return [{ ...options, allowH2: false } as Options, WRAPPER.wrapHandler(handler)];
}

/** Sends one request, and retries at the next member if an attempt fails before the request has started. */
export class RoutedRequest {
  readonly #options: Options;
  readonly #handler: Handler;
  readonly #send: undici.Dispatcher["dispatch"];
  readonly #trials: TrialCalls;
  #sendToNext: (() => boolean) | undefined;
  #address = "";
  #hasBegun = false;
  /** Whether the stream that supplies the request body failed. Such an error is not counted against the member. */
  #isCallersFault = false;
  /** The outcome implied by the response's status code; undefined until the status arrives. */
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

  /** Sends the first attempt, and returns the result of undici's `dispatch`. */
  start(targets: Backend[], originOf: (backend: Backend) => string): boolean {
    const body = this.#watchedBody(this.#options.body);
    // undici consumes a stream that `#watchedBody` left unwrapped, so a request with such a body cannot be retried.
    const isRepeatable = typeof body !== "object" || body === null || !("pipe" in body);
    const handler =
      this.#handler.onRequestStart === undefined
        ? this.#legacyHandler()
        : this.#controllerHandler();
    const sendToNext = (): boolean => {
      const backend = targets.shift() as Backend;
      this.#address = backend.member.address;
      this.#sendToNext = isRepeatable && targets.length > 0 ? sendToNext : undefined;
      return this.#send({ ...this.#options, body, origin: originOf(backend) } as Options, handler);
    };
    return sendToNext();
  }

  /**
   * Fails the request without sending it. The handler's error callback gets no controller argument, just as when undici
   * itself rejects a request.
   */
  refuse(error: Error): false {
    const handler = this.#handler;
    if (handler.onRequestStart !== undefined && handler.onResponseError !== undefined)
      handler.onResponseError(undefined as never, error);
    else if (handler.onError !== undefined) handler.onError(error);
    else throw error;
    return false;
  }

  /**
   * Wraps a streamed request body to detect errors of the stream that supplies it. When either the body or the
   * connection fails, undici fails both with the same error. So only the code that reads the body can tell which failed
   * first.
   */
  #watchedBody(body: unknown): unknown {
    if (typeof body !== "object" || body === null) return body;
    if (!(Symbol.asyncIterator in body || "next" in body)) return body;
    // Leave a fully buffered stream unwrapped, so that undici sends it with a Content-Length.
    if ((body as { _readableState?: { ended: boolean } })._readableState?.ended === true)
      return body;
    // Avoid an unhandled `error` event before iteration starts. The iterator throws that error later.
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
    // Report the failure immediately, because the body of an error response may never end.
    if (this.#outcome === "failed") this.#trials.report(this.#address, "failed");
  }

  #onEnd(): void {
    if (this.#outcome !== "failed") this.#trials.report(this.#address, "ok");
  }

  /**
   * Reports a failed attempt, and retries the request at the next member if that is safe. Returns true if it retries.
   */
  #onError(error: Error, isAborted: boolean): boolean {
    // An abort is attributed to the caller, except for a timeout, which counts as a failure of the member.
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

  #controllerHandler(): Handler {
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

  #legacyHandler(): Handler {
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

  /** Forwards the optional progress callbacks, which are the same in both handler interfaces. */
  #withProgress(handler: Handler): Handler {
    for (const name of ["onBodySent", "onRequestSent", "onResponseStarted"]) {
      const method: unknown = Reflect.get(this.#handler, name);
      if (typeof method === "function") Reflect.set(handler, name, method.bind(this.#handler));
    }
    return handler;
  }
}
