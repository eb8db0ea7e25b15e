// Checks each incoming HTTP request and routes it to a responder. An error ends only that request.

import { type KindLogger, thrownText } from "gossip/internal/peer.js";
import type { HostGuard } from "./host-guard.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";
import type { OpenCalls } from "./open-calls.js";
import { sendText } from "./responses.js";

/**
 * Answers HTTP requests for some paths. `handle` returns true or a promise if it answers the request, and false if the
 * path is not its own.
 */
export interface Responder {
  handle(path: string, request: AdminRequest, response: AdminResponse): boolean | Promise<void>;
}

/**
 * Returns an HTTP request handler that checks the Host and Origin headers with `guard`, and then tries `responders` in
 * order. It never throws, because a failed request must not crash the process.
 */
export function httpHandler(
  guard: HostGuard,
  responders: readonly Responder[],
  calls: OpenCalls,
  logger: KindLogger,
) {
  return (request: AdminRequest, response: AdminResponse): void => {
    const onAnswered = calls.begin(request, response);
    if (onAnswered === undefined) {
      return sendText(response, 503, "too many calls are under way (limits.maxCalls): try again");
    }
    answer(guard, responders, request, response)
      .catch((error: unknown) => onFault(logger, pathOf(request.url), response, error))
      .finally(onAnswered);
  };
}

async function answer(
  guard: HostGuard,
  responders: readonly Responder[],
  request: AdminRequest,
  response: AdminResponse,
): Promise<void> {
  // A client that disconnects or violates HTTP ends only its own call.
  request.on("error", () => {});
  response.on("error", () => {});
  response.setHeader("X-Content-Type-Options", "nosniff");
  response.setHeader("Referrer-Policy", "no-referrer");
  response.setHeader("Cross-Origin-Resource-Policy", "same-origin");
  const { headers, socket } = request;
  const refusal = guard.refusal({
    authority: headerOf(headers[":authority"]) ?? headers.host,
    origin: headers.origin,
    fetchSite: headerOf(headers["sec-fetch-site"]),
    fetchDest: headerOf(headers["sec-fetch-dest"]),
    localAddress: socket?.localAddress,
  });
  if (refusal !== undefined) return sendText(response, 403, refusal);
  const path = pathOf(request.url);
  if (path === undefined) return sendText(response, 400, "the path of the request is malformed");
  for (const responder of responders) {
    const answering = responder.handle(path, request, response);
    if (answering !== false) return answering === true ? undefined : await answering;
  }
  sendText(
    response,
    404,
    `there is nothing at ${path}: the API is described in docs/reference/admin-api.md`,
  );
}

function onFault(
  logger: KindLogger,
  path: string | undefined,
  response: AdminResponse,
  error: unknown,
): void {
  const reason = thrownText(error);
  const message = "a request could not be answered";
  logger.error({ path, reason }, `${message}: ${reason}`, message);
  try {
    // Once the headers are sent, only a reset can signal an incomplete response.
    if (response.headersSent) response.destroy();
    else sendText(response, 500, "the agent could not answer: see its log, and try again");
  } catch {
    response.destroy();
  }
}

function headerOf(value: string | string[] | undefined): string | undefined {
  return typeof value === "string" ? value : value?.[0];
}

/** The path without the query; undefined if the URL is not a path. */
function pathOf(url: string | undefined): string | undefined {
  return url?.startsWith("/") === true && !url.startsWith("//") ? url.split("?", 1)[0] : undefined;
}
