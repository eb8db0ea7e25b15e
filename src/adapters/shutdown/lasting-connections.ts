// Recognises long-lived connections that never close by themselves, so that a shutdown does not wait for them.

import type { ServerResponse } from "node:http";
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
  const { url = "", headers } = response.req;
  if (headers.accept === "text/event-stream" || isEventStream(response)) return true;
  return /[?&]transport=polling(&|$)/.test(url);
}

function isEventStream(response: ServerResponse): boolean {
  // `getHeader` does not see headers that were passed to `writeHead`, so check the raw header text that Node keeps.
  const written: string | null | undefined = Reflect.get(response, "_header");
  return EVENT_STREAM.test(written ?? `content-type: ${response.getHeader("content-type")}`);
}
