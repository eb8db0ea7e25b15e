// Serves the standard services that gRPC tools call, such as health checks and reflection. It limits the concurrent
// calls and their pending requests, and sends answers no faster than the caller reads them.

import { Readable } from "node:stream";
import type { InboundConnection } from "../connections/inbound-connection.js";
import { STATUS, type StatusCode } from "../grpc-status.js";
import type { StreamRefusal, StreamService } from "../transport.js";
import type { InboundStream } from "./inbound-stream.js";

/**
 * The maximum number of concurrent calls from gRPC tools, such as health checks and reflection, across all connections.
 * There are few such tools, but some keep their calls open.
 */
const MAX_STREAMS = 64;
/** The limit on unanswered requests per call. Real tools send one request at a time. */
const MAX_WAITING_REQUESTS = 64;
/** The size limit of a health-check or reflection request. Such a request holds little more than a name. */
export const MAX_TOOL_REQUEST_BYTES = 4_096;

const STATUSES: Readonly<Record<StreamRefusal["type"], StatusCode>> = {
  malformed: STATUS.INVALID_ARGUMENT,
  "not-found": STATUS.NOT_FOUND,
  refused: STATUS.FAILED_PRECONDITION,
};

/** Serves the calls of gRPC tools, and limits how many are open. */
export class ToolCalls {
  /** The open calls, oldest first. */
  readonly #open = new Set<InboundStream>();

  /**
   * Serves a health-check or reflection call. If too many such calls are open, the oldest is ended. Long-lived calls
   * must not lock out a health check, because a failed check gets the process restarted.
   */
  serve(
    service: StreamService,
    stream: InboundStream,
    connection: InboundConnection,
    timeoutMs: number | undefined,
  ): void {
    const gone = new AbortController();
    const requests = new Readable({
      objectMode: true,
      highWaterMark: MAX_WAITING_REQUESTS + 1,
      read: () => {},
    });
    let hasCallerFinished = false;
    let isFlooded = false;
    connection.onCallStarted();
    this.#open.add(stream);
    const listener = {
      onMessage: (message: Buffer): void => {
        if (isFlooded || requests.push(message)) return;
        // The client has too many unanswered requests, so end the call. Do not pause its stream instead, because a
        // paused stream buffers tiny chunks, each of which takes a hundred times its size in memory.
        isFlooded = true;
        const details = `more than ${MAX_WAITING_REQUESTS} requests wait for their answers`;
        stream.end({ code: STATUS.RESOURCE_EXHAUSTED, details });
      },
      onCallerFinished: (): void => {
        hasCallerFinished = true;
        requests.push(null);
      },
      onEnded: (): void => {
        requests.destroy();
        gone.abort();
        this.#open.delete(stream);
        connection.onCallEnded();
        // If the client has not closed its side of the stream, close the connection gracefully. Otherwise the stream
        // would stay open as long as the connection.
        if (!hasCallerFinished) connection.drain();
      },
    };
    stream.start(listener, timeoutMs);
    void answer(service, stream, requests, gone.signal);
    const [oldest] = this.#open;
    if (this.#open.size <= MAX_STREAMS || oldest === undefined) return;
    this.#open.delete(oldest);
    const details = `more than ${MAX_STREAMS} such calls are open, so the oldest was closed`;
    oldest.end({ code: STATUS.RESOURCE_EXHAUSTED, details });
  }
}

async function answer(
  service: StreamService,
  stream: InboundStream,
  requests: Readable,
  signal: AbortSignal,
): Promise<void> {
  try {
    // Keep the request stream alive when the service stops iterating, so that the service can still answer.
    const answers = service.serve(requests.iterator({ destroyOnReturn: false }), signal);
    let next = await answers.next();
    for (; next.done !== true; next = await answers.next()) {
      if (!stream.send([next.value])) await drained(stream, signal);
    }
    if (next.value === undefined) stream.end();
    else stream.end({ code: STATUSES[next.value.type], details: next.value.reason });
  } catch {
    // The caller disconnected in the middle of the call, so it will not see this status.
    stream.end({ code: STATUS.CANCELLED, details: "the call broke off" });
  }
}

function drained(stream: InboundStream, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => reject(new Error("the caller is gone")), { once: true });
    stream.onceDrained(resolve);
  });
}
