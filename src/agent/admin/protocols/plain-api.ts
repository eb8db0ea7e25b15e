// The read-only API over plain GET, which needs no client library. Responses are JSON; streams are
// JSON lines or server-sent events.

import {
  create,
  type DescMessage,
  type DescMethod,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  type JsonObject,
  type MessageInitShape,
  type MessageShape,
  toJson,
} from "@bufbuild/protobuf";
import { Code, type ConnectError } from "@connectrpc/connect";
import { codeToHttpStatus, errorToJson } from "@connectrpc/connect/protocol-connect";
import { type KindLogger, thrownText } from "gossip/internal/peer.js";
import type { Responder } from "../http/http-handler.js";
import type { AdminRequest, AdminResponse } from "../http/http-messages.js";
import { sendJson, sendText } from "../http/responses.js";
import type { AccessGuard } from "./access-guard.js";
import { adminError } from "./admin-error.js";
import { sendStream, streamFormat } from "./plain-stream.js";
import { requestOf } from "./query-request.js";

/** Includes false, 0 and empty fields in the JSON, so that a human reader does not have to infer defaults. */
const WITH_ALL = { alwaysEmitImplicit: true } as const;

/**
 * The handler of one HTTP GET path of the admin API. `unaryRoute` and `streamRoute` create such handlers, and hide each
 * method's request and response types behind this interface.
 */
export interface PlainRoute {
  readonly path: string;
  readonly method: DescMethod;
  answer(query: URLSearchParams, call: PlainCall): Promise<void>;
}

/** A GET request in progress. */
interface PlainCall {
  readonly accept: string;
  /** The last cursor that a browser received, which it sends when it reconnects. */
  readonly lastEventId: string | undefined;
  readonly response: AdminResponse;
  readonly signal: AbortSignal;
}

/** A route for a unary method. If `isFine` returns false the status is 503, for health probes. */
export function unaryRoute<I extends DescMessage, O extends DescMessage>(
  path: string,
  method: DescMethodUnary<I, O>,
  answer: (
    request: MessageShape<I>,
    call: { signal: AbortSignal },
  ) => MessageInitShape<NoInfer<O>> | Promise<MessageInitShape<NoInfer<O>>>,
  isFine: (answer: MessageShape<O>) => boolean = () => true,
): PlainRoute {
  const { input, output } = method;
  return {
    path,
    method,
    answer: async (query, { response, signal }) => {
      const message = create(output, await answer(requestOf(input, query), { signal }));
      sendJson(response, isFine(message) ? 200 : 503, toJson(output, message, WITH_ALL));
    },
  };
}

/** A route for a server-streaming method. */
export function streamRoute<I extends DescMessage, O extends DescMessage>(
  path: string,
  method: DescMethodServerStreaming<I, O>,
  answer: (
    request: MessageShape<I>,
    call: { signal: AbortSignal },
  ) => AsyncIterable<MessageInitShape<NoInfer<O>>>,
): PlainRoute {
  const { input, output } = method;
  return {
    path,
    method,
    answer: async (query, { accept, lastEventId, response, signal }) => {
      if (lastEventId !== undefined) query.set("cursor", lastEventId);
      const stream = answer(requestOf(input, query), { signal });
      // The cast is safe because every admin message serializes to a JSON object. Only some of protobuf's well-known
      // types serialize to other JSON values.
      const toObject = (message: MessageInitShape<O>) =>
        toJson(output, create(output, message)) as JsonObject;
      await sendStream(response, signal, streamFormat(accept), stream, toObject);
    },
  };
}

/** Returns the responder for the admin API's read-only HTTP GET routes. */
export function plainApi(
  all: readonly PlainRoute[],
  guard: AccessGuard,
  shutdownSignal: AbortSignal,
  logger: KindLogger,
): Responder {
  const routes = new Map(all.map((route) => [route.path, route]));

  /** Answers the request if `path` belongs to a route, and returns false otherwise. */
  function handle(
    path: string,
    request: AdminRequest,
    response: AdminResponse,
  ): boolean | Promise<void> {
    const route = routes.get(path);
    if (route === undefined) return false;
    if (request.method !== "GET") {
      response.setHeader("Allow", "GET");
      sendText(response, 405, `${path} is read-only: call an action by the name of its method`);
      return true;
    }
    const refusal = guard.refusal(route.method, request);
    if (refusal === undefined) return answer(route, request, response);
    sendFailure(response, refusal);
    return true;
  }

  async function answer(
    route: PlainRoute,
    request: AdminRequest,
    response: AdminResponse,
  ): Promise<void> {
    const gone = new AbortController();
    response.once("close", () => gone.abort());
    const query = new URLSearchParams(request.url?.split("?", 2)[1]);
    const { accept = "", "last-event-id": lastEventId } = request.headers;
    try {
      await route.answer(query, {
        accept,
        lastEventId: typeof lastEventId === "string" ? lastEventId : undefined,
        response,
        signal: AbortSignal.any([gone.signal, shutdownSignal]),
      });
    } catch (error) {
      const failure = adminError(error);
      if (failure.code === Code.Internal && !gone.signal.aborted) {
        const reason = thrownText(error);
        const { path } = route;
        logger.error({ path, reason }, `an admin call failed: ${reason}`, `failed ${path}`);
      }
      sendFailure(response, failure);
    }
  }
  return { handle };
}

function sendFailure(response: AdminResponse, error: ConnectError): void {
  // Once the stream has started, only a reset can signal that it is incomplete.
  if (response.headersSent) response.destroy();
  else sendJson(response, codeToHttpStatus(error.code), errorToJson(error, undefined));
}
