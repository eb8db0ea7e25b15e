// Serves the standard services that gRPC tools call. It allows few calls and few waiting requests at once, and
// answers message by message, no faster than the caller reads.

import { Readable } from "node:stream";
import { STATUS, type StatusCode } from "./grpc-status.js";
import type { InboundConnection } from "./inbound-connection.js";
import type { InboundStream } from "./inbound-stream.js";
import type { StreamRefusal, StreamService } from "./transport.js";

/** Calls at once, over all connections: tools are few, and some of them stay. */
const MAX_STREAMS = 64;
/** Requests of one call that wait for their answers: tools ask one after the other. */
const MAX_WAITING_REQUESTS = 64;
/** Of one request: a name, and little else. */
export const MAX_TOOL_REQUEST_BYTES = 4_096;

const STATUSES: Readonly<Record<StreamRefusal["type"], StatusCode>> = {
  malformed: STATUS.INVALID_ARGUMENT,
  "not-found": STATUS.NOT_FOUND,
  refused: STATUS.FAILED_PRECONDITION,
};

/** The calls that are under way. */
export class ToolCalls {
  /** The oldest first. */
  readonly #open = new Set<InboundStream>();

  /**
   * Answers a call. Of too many the oldest ends: calls that stay keep nobody out who only asks whether this
   * peer is well, and whose answer has the process started anew where it does not come.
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
        // Not to be read until there is room again: what came in tiny pieces would be held in these, at a hundred
        // times its size.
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
        // The stream of a caller that does not close its side would stay for as long as its connection.
        if (!hasCallerFinished) connection.drain();
      },
    };
    stream.start(listener, timeoutMs);
    void answer(service, stream, requests, gone.signal);
    const [oldest] = this.#open;
    if (this.#open.size <= MAX_STREAMS || oldest === undefined) return;
    this.#open.delete(oldest);
    const details = `there are more than ${MAX_STREAMS} such calls, of which this was the oldest`;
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
    // Who has read enough of the requests still has to answer.
    const answers = service.serve(requests.iterator({ destroyOnReturn: false }), signal);
    let next = await answers.next();
    for (; next.done !== true; next = await answers.next()) {
      if (!stream.send([next.value])) await drained(stream, signal);
    }
    if (next.value === undefined) stream.end();
    else stream.end({ code: STATUSES[next.value.type], details: next.value.reason });
  } catch {
    // The caller is gone in the midst of it, and is told nothing more.
    stream.end({ code: STATUS.CANCELLED, details: "the call broke off" });
  }
}

function drained(stream: InboundStream, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => reject(new Error("the caller is gone")), { once: true });
    stream.onceDrained(resolve);
  });
}
