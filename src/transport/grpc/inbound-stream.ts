// The HTTP/2 stream of an inbound gRPC call: messages in both directions, and a status at the end. It uses node:http2
// directly, because links run on it, and the cost per frame determines the CPU use of an idle peer.

import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { CallerShares, Holder } from "../../base/core/throttling/caller-shares.js";
import { clearTimeout, queueMicrotask, setTimeout } from "../../base/platform-timers.js";
import type { InboundConnection } from "../connections/inbound-connection.js";
import { type GrpcStatus, STATUS } from "../grpc-status.js";
import { deadlineMs, encodeDetails } from "./grpc-headers.js";
import {
  ACCEPTED_ENCODINGS,
  isKnownEncoding,
  MessageReader,
  type MessageReaderOptions,
  writeFramed,
} from "./grpc-message.js";
import type { ReadingTurns } from "./reading-turns.js";

const RESPONSE = {
  ":status": 200,
  "content-type": "application/grpc+proto",
  "grpc-accept-encoding": ACCEPTED_ENCODINGS,
} as const;

/** Receives the events of an inbound stream. */
export interface InboundStreamListener {
  onMessage(message: Buffer): void;
  /**
   * Called when the client has closed its side of the stream. It is also called when the stream is destroyed, and
   * `onEnded` then follows.
   */
  onCallerFinished(): void;
  /** Called once at the end of every call, when our side has closed or the stream was destroyed. */
  onEnded(): void;
}

/** The approximate memory that a running call uses, apart from its messages. */
const CALL_COST_BYTES = 4_096;

/**
 * How many chunks we still accept and ignore after we have ended a call for unreadable input, since they may have been
 * in flight. If the client sends more, its connection is destroyed.
 */
const MAX_LATE_PIECES = 1_000;

/** The size limits and shared budgets that apply to reading a stream. */
export interface ReadingOptions
  extends Pick<MessageReaderOptions, "maxBytes" | "maxFirstBytes" | "inflation"> {
  /** Accounts for the memory of unfinished calls and messages. */
  readonly unfinished: CallerShares;
  /** Limits the reading time in each event-loop iteration, so that a busy stream does not starve other streams. */
  readonly turns: ReadingTurns;
}

type StreamConnection = Pick<InboundConnection, "caller" | "cut" | "onCallReset">;

/** Reads and writes the gRPC messages of one inbound call, and accounts for its memory. */
export class InboundStream implements Holder {
  readonly #stream: ServerHttp2Stream;
  readonly #reader: MessageReader;
  readonly #connection: StreamConnection;
  readonly #unfinished: CallerShares;
  readonly #turns: ReadingTurns;
  #keptBytes = 0;
  #listener: InboundStreamListener | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The gRPC status with which we end the call. Undefined until `end` is called. */
  #status: GrpcStatus | undefined;
  #isUnreadable = false;
  #latePieces = 0;
  #isEnded = false;

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    connection: StreamConnection,
    { unfinished, turns, ...reading }: ReadingOptions,
  ) {
    this.#stream = stream;
    this.#connection = connection;
    this.#unfinished = unfinished;
    this.#turns = turns;
    // Ignore the `grpc-encoding` header if this stream may not carry compressed messages.
    const encoding = reading.inflation === undefined ? undefined : headers["grpc-encoding"];
    this.#reader = new MessageReader({
      ...reading,
      encoding: typeof encoding === "string" ? encoding : undefined,
      onMessage: (message) => this.#listener?.onMessage(message),
    });
  }

  /** Destroys this call's connection, to free the call's memory for other clients. */
  letGo(): void {
    this.#connection.cut();
  }

  /**
   * Records how many received bytes the listener keeps in memory until the call ends, so that they count against the
   * client's memory limit.
   */
  keep(bytes: number): void {
    this.#keptBytes = bytes;
    this.#count();
  }

  /** Starts reading, and sends the response headers. */
  start(listener: InboundStreamListener, timeoutMs: number | undefined): void {
    this.#listener = listener;
    this.#count();
    const stream = this.#stream;
    stream.on("data", (chunk: Buffer) => this.#onData(chunk));
    stream.on("end", () => this.#onCallerFinished());
    stream.on("wantTrailers", () => this.#sendTrailers());
    stream.once("close", () => this.#onEnded());
    if (timeoutMs !== undefined) {
      const details = "Deadline exceeded";
      this.#timer = setTimeout(
        () => this.end({ code: STATUS.DEADLINE_EXCEEDED, details }),
        timeoutMs,
      );
    }
    if (!stream.destroyed) stream.respond(RESPONSE, { waitForTrailers: true });
  }

  /**
   * Sends messages, and calls `onSent` when they have been written to the network. Returns false if the write buffer is
   * full.
   */
  send(messages: readonly Uint8Array[], onSent?: () => void): boolean {
    if (this.#status !== undefined || this.#stream.destroyed) return true;
    return writeFramed(this.#stream, messages, onSent);
  }

  /** Calls back when the write buffer has drained. */
  onceDrained(callback: () => void): void {
    this.#stream.once("drain", callback);
  }

  /** Ends our side after the messages already sent. The status defaults to OK. */
  end(reason: GrpcStatus = { code: STATUS.OK, details: "OK" }): void {
    if (this.#status !== undefined || this.#stream.destroyed) return;
    this.#status = reason;
    clearTimeout(this.#timer);
    this.#stream.end();
    // Keep reading whatever the client still sends, so that flow control does not prevent it from finishing.
    this.#stream.resume();
  }

  #onData(chunk: Buffer): void {
    if (this.#isUnreadable) return this.#onLate();
    const before = this.#reader.unfinishedBytes;
    this.#turns.begin();
    const fault = this.#reader.push(chunk);
    this.#turns.end(this.#stream, chunk.length);
    if (this.#reader.unfinishedBytes !== before) this.#count();
    if (fault === undefined) return;
    this.#isUnreadable = true;
    this.end(fault);
  }

  /**
   * Counts a chunk that arrived after we ended the call for unreadable input, and cuts off a caller that keeps sending.
   */
  #onLate(): void {
    this.#latePieces += 1;
    if (this.#latePieces > MAX_LATE_PIECES) this.#connection.cut();
  }

  #count(): void {
    if (this.#isEnded) return;
    const bytes = CALL_COST_BYTES + this.#keptBytes + this.#reader.unfinishedBytes;
    this.#unfinished.hold(this, this.#connection.caller, bytes);
  }

  #onCallerFinished(): void {
    if (!this.#isUnreadable && !this.#reader.isBetween) {
      this.end({ code: STATUS.INTERNAL, details: "the last message is not complete" });
    }
    this.#listener?.onCallerFinished();
  }

  #sendTrailers(): void {
    const { code, details } = this.#status ?? { code: STATUS.UNKNOWN, details: "" };
    this.#stream.sendTrailers({ "grpc-status": code, "grpc-message": encodeDetails(details) });
    queueMicrotask(() => this.#onEnded());
  }

  #onEnded(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.#unfinished.hold(this, this.#connection.caller, 0);
    this.#listener?.onEnded();
    if (this.#status === undefined) this.#connection.onCallReset();
  }
}

/** Validates a call's headers. If they are invalid, refuses the call and returns undefined. */
export function acceptStream(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
): { readonly method: string; readonly timeoutMs: number | undefined } | undefined {
  if (headers["content-type"]?.startsWith("application/grpc") !== true) {
    stream.respond({ ":status": 415 }, { endStream: true });
    return undefined;
  }
  const encoding = headers["grpc-encoding"];
  if (typeof encoding === "string" && !isKnownEncoding(encoding)) {
    const details = `the message encoding ${encoding} is not supported`;
    refuseStream(stream, { code: STATUS.UNIMPLEMENTED, details });
    return undefined;
  }
  const text = headers["grpc-timeout"];
  const timeoutMs = typeof text === "string" ? deadlineMs(text) : undefined;
  if (typeof text === "string" && timeoutMs === undefined) {
    refuseStream(stream, {
      code: STATUS.INTERNAL,
      details: `Invalid grpc-timeout value "${text}"`,
    });
    return undefined;
  }
  return { method: headers[":path"] ?? "", timeoutMs };
}

/** Ends an inbound call immediately with the given gRPC status, without handling its messages. */
export function refuseStream(stream: ServerHttp2Stream, { code, details }: GrpcStatus): void {
  if (stream.destroyed) return;
  const trailers = { "grpc-status": code, "grpc-message": encodeDetails(details) };
  stream.respond({ ...RESPONSE, ...trailers }, { endStream: true });
  stream.resume();
}
