// The stream of an inbound gRPC call on HTTP/2: messages both ways, and a status at the end. It uses node:http2
// directly, since links run on it and the cost per frame is the cost of an idle peer.

import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { CallerShares, Holder } from "../core/base/caller-shares.js";
import { deadlineMs, encodeDetails } from "./grpc-headers.js";
import {
  ACCEPTED_ENCODINGS,
  framed,
  isKnownEncoding,
  MessageReader,
  type MessageReaderOptions,
} from "./grpc-message.js";
import { type GrpcStatus, STATUS } from "./grpc-status.js";
import type { InboundConnection } from "./inbound-connection.js";
import { clearTimeout, queueMicrotask, setTimeout } from "./platform-timers.js";
import type { ReadingTurns } from "./reading-turns.js";

const RESPONSE = {
  ":status": 200,
  "content-type": "application/grpc+proto",
  "grpc-accept-encoding": ACCEPTED_ENCODINGS,
} as const;

/** Who is told what comes over a stream. */
export interface InboundStreamListener {
  onMessage(message: Buffer): void;
  /** The caller has closed its side. It comes of a stream that was cut as well, with the end after it. */
  onCallerFinished(): void;
  /** Once, at the end of every call: our side is closed, or the stream is gone. */
  onEnded(): void;
}

/** What a call counts for beside its bytes: about what it takes until it has ended. */
const CALL_COST_BYTES = 4_096;

/** What was on its way when a call was refused is let pass; who goes on after that is cut off. */
const MAX_LATE_PIECES = 1_000;

/** What a stream is read by. */
export interface ReadingOptions
  extends Pick<MessageReaderOptions, "maxBytes" | "maxFirstBytes" | "inflation"> {
  /** Where it is counted what is not complete. */
  readonly unfinished: CallerShares;
  /** Where much comes on one stream, so that others have their turn. */
  readonly turns: ReadingTurns;
}

/** What it came over. */
type StreamConnection = Pick<InboundConnection, "caller" | "cut" | "onCallReset">;

/** A call's stream. */
export class InboundStream implements Holder {
  readonly #stream: ServerHttp2Stream;
  readonly #reader: MessageReader;
  readonly #connection: StreamConnection;
  readonly #unfinished: CallerShares;
  readonly #turns: ReadingTurns;
  #keptBytes = 0;
  #listener: InboundStreamListener | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** With which status it ends, once that is settled. */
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
    // Where nothing may be decompressed, no encoding is known.
    const encoding = reading.inflation === undefined ? undefined : headers["grpc-encoding"];
    this.#reader = new MessageReader({
      ...reading,
      encoding: typeof encoding === "string" ? encoding : undefined,
      onMessage: (message) => this.#listener?.onMessage(message),
    });
  }

  /** Others need what it holds. */
  letGo(): void {
    this.#connection.cut();
  }

  /** Whoever listens keeps so many bytes of what came, until the call has ended. */
  keep(bytes: number): void {
    this.#keptBytes = bytes;
    this.#count();
  }

  /** Begins to read, and to answer. */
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
   * Sends messages, and calls back once the network has taken them. Returns false when more is
   * waiting than should.
   */
  send(messages: readonly Uint8Array[], onSent?: () => void): boolean {
    if (this.#status !== undefined || this.#stream.destroyed) return true;
    return this.#stream.write(framed(messages), onSent);
  }

  /** Calls back when no more is waiting than should. */
  onceDrained(callback: () => void): void {
    this.#stream.once("drain", callback);
  }

  /** Ends our side, after what was sent; with OK where nothing else is given. */
  end(reason: GrpcStatus = { code: STATUS.OK, details: "OK" }): void {
    if (this.#status !== undefined || this.#stream.destroyed) return;
    this.#status = reason;
    clearTimeout(this.#timer);
    this.#stream.end();
    // What is still on its way is let pass, so that the caller can get to its end.
    this.#stream.resume();
  }

  #onData(chunk: Buffer): void {
    if (this.#isUnreadable) return this.#onLate();
    const before = this.#reader.unfinishedBytes;
    this.#turns.begin();
    const fault = this.#reader.push(chunk);
    this.#turns.end(this.#stream);
    if (this.#reader.unfinishedBytes !== before) this.#count();
    if (fault === undefined) return;
    this.#isUnreadable = true;
    this.end(fault);
  }

  /** The caller has been told that it is read no further. */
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

/** A call, or why there is none: then it has been answered. */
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
    const details = `messages of the encoding ${encoding} are not read here`;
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

/** Ends a call at once with that status. */
export function refuseStream(stream: ServerHttp2Stream, { code, details }: GrpcStatus): void {
  if (stream.destroyed) return;
  const trailers = { "grpc-status": code, "grpc-message": encodeDetails(details) };
  stream.respond({ ...RESPONSE, ...trailers }, { endStream: true });
  stream.resume();
}
