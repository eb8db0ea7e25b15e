// Streams responses over plain HTTP, as JSON lines or server-sent events.

import { once } from "node:events";
import type { JsonObject } from "@bufbuild/protobuf";
import { nextTurn } from "gossip/internal/peer.js";
import type { AdminResponse } from "../http/http-messages.js";

/** The encoding of a streamed HTTP response: JSON lines or server-sent events. */
export interface StreamFormat {
  readonly contentType: string;
  write(message: JsonObject): string;
}

const LINES: StreamFormat = {
  contentType: "application/x-ndjson",
  write: (message) => `${JSON.stringify(message)}\n`,
};

const EVENTS: StreamFormat = {
  contentType: "text/event-stream",
  // The cursor is the event id, so that a browser resumes automatically after a disconnect.
  write: ({ cursor, ...message }) => {
    const id = typeof cursor === "string" && cursor !== "" ? `id: ${cursor}\n` : "";
    return `${id}data: ${JSON.stringify(message)}\n\n`;
  },
};

/** The format that the `Accept` header asks for; JSON lines by default. */
export function streamFormat(accept: string): StreamFormat {
  return accept.includes("text/event-stream") ? EVENTS : LINES;
}

/** Writes messages with backpressure, until the stream ends or the client disconnects. */
export async function sendStream<T>(
  response: AdminResponse,
  signal: AbortSignal,
  format: StreamFormat,
  stream: AsyncIterable<T>,
  toObject: (message: T) => JsonObject,
): Promise<void> {
  const messages = stream[Symbol.asyncIterator]();
  try {
    const first = messages.next();
    // Wait up to one event-loop iteration for the first message, so that an immediate failure can still set the status
    // code. Then send the headers even without a message, so that the client knows that the stream is open.
    await Promise.race([first, nextTurn()]);
    response.writeHead(200, { "Content-Type": format.contentType, "Cache-Control": "no-store" });
    // Only HTTP/1.1 needs this flush, because HTTP/2 sends the headers immediately.
    if ("flushHeaders" in response) response.flushHeaders();
    for (let next = await first; next.done !== true; next = await messages.next()) {
      if (signal.aborted) break;
      const isTaken = response.write(format.write(toObject(next.value)), "utf8");
      if (!isTaken) await once(response, "drain", { signal });
    }
  } finally {
    void messages.return?.();
  }
  response.end();
}
