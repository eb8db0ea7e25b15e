// A call that is refused by its headers alone, in the words of its protocol: nothing of its body is read.

import type { ConnectError } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";
import { sendJson } from "./responses.js";

const UNAUTHENTICATED = 401;
/** How long the body of a caller that is refused is read. */
const LINGER_MS = 1_000;

/**
 * Answers a caller that is not known, and lets the rest of its request go. `isLast`: it may be known on another
 * connection, and is to make no more calls on this one.
 */
export function refuseCaller(
  error: ConnectError,
  request: AdminRequest,
  response: AdminResponse,
  isLast: boolean,
): void {
  if (request.httpVersionMajor >= 2) return answer(error, request, response, isLast);
  // What may still come would be taken for the next request.
  response.setHeader("Connection", "close");
  // One that is still sending would meet a closed connection, and never read why: what it sends is let go.
  letGo(request, () => answer(error, request, response, isLast));
}

/** Reads the rest of a body without keeping it, for a moment. */
function letGo(request: AdminRequest, onEnd: () => void): void {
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
    sendJson(response, UNAUTHENTICATED, body);
  }
  response.once("close", () => request.destroy());
  if (isLast && "stream" in request) request.stream.session?.close();
}
