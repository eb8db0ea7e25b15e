// An outbound gRPC stream: messages both ways, and a final status. Both links and calls use it.

import { type ClientHttp2Stream, constants } from "node:http2";
import type { Http2Connection } from "../connections/http2-connection.js";
import { type GrpcStatus, STATUS, type StatusCode } from "../grpc-status.js";
import { deadlineHeader, statusOf } from "./grpc-headers.js";
import { MessageReader, writeFramed } from "./grpc-message.js";

const REQUEST = {
  ":method": "POST",
  te: "trailers",
  "content-type": "application/grpc",
  "grpc-accept-encoding": "identity",
} as const;

/** The status of a reset stream, by HTTP/2 error code. Any other code is an internal error. */
const STATUS_OF_RESET: ReadonlyMap<number, StatusCode> = new Map([
  [constants.NGHTTP2_REFUSED_STREAM, STATUS.UNAVAILABLE],
  [constants.NGHTTP2_CANCEL, STATUS.CANCELLED],
  [constants.NGHTTP2_ENHANCE_YOUR_CALM, STATUS.RESOURCE_EXHAUSTED],
  [constants.NGHTTP2_INADEQUATE_SECURITY, STATUS.PERMISSION_DENIED],
]);

export interface StreamRequest {
  /** The gRPC path. */
  readonly method: string;
  readonly maxMessageBytes: number;
  /** The size limit of the first received message, if it should be lower than `maxMessageBytes`. */
  readonly maxFirstBytes?: number | undefined;
  /**
   * The gRPC deadline: the server may abandon the call after this time. It is undefined for a link, which has no
   * deadline.
   */
  readonly timeoutMs?: number | undefined;
}

/** Receives the events of an outbound stream. */
export interface StreamListener {
  onMessage(message: Buffer): void;
  /** Reports the number of bytes currently buffered for an incomplete message. */
  onUnfinished?(bytes: number): void;
  /** Called once when the stream ends, with its final status. It is not called after {@link OutboundStream.cancel}. */
  onEnd(status: GrpcStatus): void;
}

export class OutboundStream {
  readonly #connection: Http2Connection;
  readonly #listener: StreamListener;
  readonly #reader: MessageReader;
  #stream: ClientHttp2Stream | undefined;
  /** The writes, and the `end`, that were requested before the HTTP/2 stream opened. They run when it opens. */
  #held: ((stream: ClientHttp2Stream) => void)[] = [];
  #status: GrpcStatus | undefined;
  #failure: Error | undefined;
  #hasHeard = false;
  #isEnded = false;

  constructor(
    connection: Http2Connection,
    { method, maxMessageBytes, maxFirstBytes, timeoutMs }: StreamRequest,
    listener: StreamListener,
  ) {
    this.#connection = connection;
    this.#listener = listener;
    this.#reader = new MessageReader({
      maxBytes: maxMessageBytes,
      maxFirstBytes,
      encoding: undefined,
      onMessage: (message) => {
        if (!this.#isEnded) this.#listener.onMessage(message);
      },
    });
    connection.request({
      headers: { ...REQUEST, ":path": method, ...deadlineHeader(timeoutMs) },
      onStream: (stream) => this.#begin(stream),
      onFailure: (failure) => this.#end(this.#brokenBy(failure)),
    });
  }

  /** Writes messages, and calls `onSent` when they have been written to the network. */
  write(messages: readonly Uint8Array[], onSent: () => void): void {
    this.#onStream((stream) => writeFramed(stream, messages, onSent));
  }

  /** Closes our side of the stream. */
  end(): void {
    this.#onStream((stream) => stream.end());
  }

  /** Cancels the stream and leaves the connection open. */
  cancel(): void {
    this.#isEnded = true;
    this.#held = [];
    this.#stream?.close(constants.NGHTTP2_CANCEL);
  }

  #onStream(act: (stream: ClientHttp2Stream) => void): void {
    if (this.#isEnded) return;
    if (this.#stream === undefined) this.#held.push(act);
    else act(this.#stream);
  }

  #begin(stream: ClientHttp2Stream): void {
    this.#stream = stream;
    stream.on("response", (headers) => this.#onHeaders(headers));
    stream.on("trailers", (headers) => this.#onHeaders(headers));
    stream.on("data", (chunk: Buffer) => this.#onData(chunk));
    // Keep only the first error. It is the cause of the failure, and later errors are its consequences.
    stream.on("error", (error) => {
      this.#failure ??= error;
    });
    // When the response ends, finish with the gRPC status if we already have it. A response without a body carries its
    // status in the headers, so no trailers will follow.
    stream.on("end", () => {
      if (this.#status !== undefined) this.#end(this.#status);
    });
    stream.once("close", () => this.#end(this.#endOf(stream)));
    if (this.#isEnded) return void stream.close(constants.NGHTTP2_CANCEL);
    for (const act of this.#held.splice(0)) act(stream);
  }

  #onHeaders(headers: NodeJS.Dict<string | string[] | number>): void {
    this.#hasHeard = true;
    if (isGrpc(headers)) this.#connection.onAnswered();
    this.#status ??= statusOf(headers);
  }

  #onData(chunk: Buffer): void {
    if (this.#isEnded || this.#status !== undefined) return;
    const before = this.#reader.unfinishedBytes;
    const fault = this.#reader.push(chunk);
    if (fault !== undefined) return this.#end(fault);
    const { unfinishedBytes } = this.#reader;
    if (unfinishedBytes !== before) this.#listener.onUnfinished?.(unfinishedBytes);
  }

  /** The status of a closed stream, however it was closed. */
  #endOf({ rstCode }: ClientHttp2Stream): GrpcStatus {
    if (this.#status !== undefined) return this.#status;
    const { failure } = this.#connection;
    if (failure !== undefined) return this.#brokenBy(failure);
    const code = STATUS_OF_RESET.get(rstCode) ?? STATUS.INTERNAL;
    return { code, details: this.#failure?.message ?? `the stream was reset with code ${rstCode}` };
  }

  #brokenBy(failure: Error): GrpcStatus {
    // If the other side has sent nothing yet, it may have refused our certificate.
    const refusal = this.#hasHeard ? undefined : this.#connection.tellEnded();
    return { code: STATUS.UNAVAILABLE, details: refusal ?? failure.message };
  }

  #end(status: GrpcStatus): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#listener.onEnd(status);
  }
}

/**
 * Whether response headers come from a gRPC server, judging by their content type. This returns false for trailers,
 * which have no content type. That is harmless, because the headers before them were already checked.
 */
function isGrpc({ "content-type": type }: NodeJS.Dict<string | string[] | number>): boolean {
  return typeof type === "string" && type.startsWith("application/grpc");
}
