// Rejects a call by its headers alone, in the format of its protocol. The body is never parsed.

import type { ConnectError } from "@connectrpc/connect";
import { codeToHttpStatus, codeToString } from "@connectrpc/connect/protocol-connect";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import type { AdminRequest, AdminResponse } from "../http/http-messages.js";
import { sendJson } from "../http/responses.js";

/** How long the body of a rejected call is drained. */
const LINGER_MS = 1_000;

/**
 * Rejects an unauthenticated caller and discards the rest of its request. If `isLast` is true, the connection is closed
 * too, so that the caller can authenticate on a new connection.
 */
export function refuseCaller(
  error: ConnectError,
  request: AdminRequest,
  response: AdminResponse,
  isLast: boolean,
): void {
  if (request.httpVersionMajor >= 2) return answer(error, request, response, isLast);
  // Close the connection, because any remaining body bytes would be parsed as the next request.
  response.setHeader("Connection", "close");
  // Drain first: a client that is still sending would hit a closed connection and never read the error.
  drainBody(request, () => answer(error, request, response, isLast));
}

/** Discards the rest of a body, for at most `LINGER_MS`. */
function drainBody(request: AdminRequest, onEnd: () => void): void {
  const end = (): void => {
    clearTimeout(timer);
    request.off("end", end).off("close", end);
    onEnd();
  };
  const timer = setTimeout(end, LINGER_MS);
  request.on("end", end).on("close", end).resume();
}

function answer(
  error: ConnectError,
  request: AdminRequest,
  response: AdminResponse,
  isLast: boolean,
): void {
  const contentType = request.headers["content-type"] ?? "";
  if (contentType.startsWith("application/grpc")) {
    response.writeHead(200, {
      "Content-Type": contentType,
      "grpc-status": `${error.code}`,
      "grpc-message": encodeURIComponent(error.rawMessage),
    });
    response.end();
  } else {
    const body = { code: codeToString(error.code), message: error.rawMessage };
    sendJson(response, codeToHttpStatus(error.code), body);
  }
  response.once("close", () => request.destroy());
  if (isLast && "stream" in request) request.stream.session?.close();
}
