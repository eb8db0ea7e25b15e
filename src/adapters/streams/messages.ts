// The requests and responses between a stream's readers and its producer, and their encoding.

import { type FailureReason, GossipError } from "../../base/core/errors.js";

/** Takes a list of {@link Position}, and answers with a packet of one {@link Reply} for each. */
export const READ = "gossip/stream-read";
/** Takes a {@link Control}, and answers with the {@link RunState} that the run had before the request. */
export const CONTROL = "gossip/stream-control";

export const MAX_PIECE_BYTES = 262_144;

/** A run is one start of a stream. Its random number keeps a reader from mixing two streams with the same id. */
export type Position = readonly [run: number, offset: number];
/**
 * The reply for one position: the number of bytes in the response, and the stream's ending if no bytes follow. Null if
 * the run is unknown.
 */
export type Reply = readonly [length: number, ending?: Ending] | null;
export type RunState = "running" | "ending" | "unknown";

export interface Control {
  readonly run: number;
  readonly stops: boolean;
}

export interface Failure {
  readonly reason: FailureReason;
  readonly message: string;
  readonly handlerCode?: string | undefined;
}

export interface Ending {
  readonly failure?: Failure;
}

/** The next bytes of a stream's log, and its ending if they are the last. */
export interface Piece {
  readonly bytes: Uint8Array;
  readonly ending?: Ending | undefined;
  /** Whether the piece was probably truncated to fit into a response, so that the producer has more bytes. */
  readonly isCut?: boolean;
}

/** How a reader waits for its next piece. */
export interface Wait {
  /** Whether the reader's last piece was cut. */
  isBehind: boolean;
  /** Cancels a wait for a local producer. A wait for a remote producer ends only when its poll returns. */
  interrupt?: () => void;
}

export const MEMBER_LEFT: Failure = {
  reason: "member-left",
  message: "the stream is incomplete, because its producer's member has left: start a new one",
};

export const READER_LEFT: Failure = {
  reason: "member-left",
  message: "the reader's own peer has stopped: resume the stream at another member",
};

export const MEMBER_FAILED: Failure = {
  reason: "member-failed",
  message: "the stream is incomplete, because its producer's member has failed: start a new one",
};

export const REPLACED: Failure = {
  reason: "member-failed",
  message: "the stream is incomplete, because its id was started again: read it from the beginning",
};

/**
 * The byte limit for chunks and endings in one response. Half of the payload is reserved for the {@link Reply} list.
 */
export function answerBytesOf({ maxPayloadBytes }: { readonly maxPayloadBytes: number }): number {
  return Math.min(MAX_PIECE_BYTES, Math.floor(maxPayloadBytes / 2));
}

export function errorOf({ message, reason, handlerCode }: Failure): GossipError {
  return new GossipError("REQUEST_FAILED", message, {
    reason,
    ...(handlerCode && { handlerCode }),
  });
}

/** A packet is a line of JSON, followed by bytes. */
export function pack(header: unknown, bodies: readonly Uint8Array[] = []): Uint8Array {
  return Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), ...bodies]);
}

export function unpack<Header>(packet: unknown): { header: Header; body: Uint8Array } {
  const { buffer, byteOffset, length } = packet as Uint8Array;
  const bytes = Buffer.from(buffer, byteOffset, length);
  const end = bytes.indexOf("\n");
  return { header: JSON.parse(bytes.toString("utf8", 0, end)), body: bytes.subarray(end + 1) };
}
