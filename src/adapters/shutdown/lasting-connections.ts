// Recognises long-lived connections that may never close by themselves, so that they do not hold up a shutdown.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { IncomingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";

const EVENT_STREAM = /^content-type:\s*text\/event-stream\b/im;

/** Returns the response in progress on a socket. Node has no public API for this, so it reads a private property. */
export function responseOf(socket: Socket): ServerResponse | null | undefined {
  return Reflect.get(socket, "_httpMessage");
}

/** Whether the socket carries a WebSocket, a stream of server-sent events, or a socket.io long poll. */
export function isLongLived(socket: Socket): boolean {
  // Node removes the HTTP parser from a socket after an upgrade, such as to a WebSocket.
  if (Reflect.get(socket, "parser") === null) return true;
  const response = responseOf(socket);
  // Only GET streams count. A streamed response to a POST, such as a chat completion, ends by itself, and its client
  // cannot resume it.
  if (response?.req.method !== "GET" || response.writableEnded) return false;
  return asksToStayOpen(response.req) || isEventStream(response);
}

/** Whether the headers of an HTTP/2 request ask for a WebSocket, server-sent events, or a socket.io long poll. */
export function isLongLivedStream(headers: IncomingHttpHeaders): boolean {
  if (headers[":protocol"] === "websocket") return true;
  return headers[":method"] === "GET" && asksToStayOpen({ url: headers[":path"], headers });
}

/**
 * Whether the response is an event stream that answers an ordinary request, as from `fetch`. Such a stream may end by
 * itself, like a generated text.
 */
export function mayBeFiniteStream(response: ServerResponse): boolean {
  return isEventStream(response) && !asksToStayOpen(response.req);
}

function asksToStayOpen({ url = "", headers }: Pick<IncomingMessage, "url" | "headers">): boolean {
  return headers.accept === "text/event-stream" || /[?&]transport=polling(&|$)/.test(url);
}

function isEventStream(response: ServerResponse): boolean {
  // `getHeader` does not see headers that were passed to `writeHead`, so check the raw header text that Node keeps.
  const written: string | null | undefined = Reflect.get(response, "_header");
  return EVENT_STREAM.test(written ?? `content-type: ${response.getHeader("content-type")}`);
}
