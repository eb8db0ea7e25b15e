// gRPC's message framing: a flag, a length, and the bytes. Writes messages, and reassembles them from HTTP/2's
// chunks.

import type { Writable } from "node:stream";
import { gunzipSync, inflateSync } from "node:zlib";
import { ANY_INFLATION, type Inflation } from "../../base/core/throttling/caller-accounts.js";
import { thrownCode } from "../../base/core/thrown.js";
import { type GrpcStatus, STATUS } from "../grpc-status.js";

const HEADER_BYTES = 5;
/**
 * A message of this size or more is written separately from its 5-byte gRPC header. At this size, a second write costs
 * less than copying the message into one buffer with the header.
 */
const MIN_UNCOPIED_BYTES = 16_384;
const NOTHING: Buffer = Buffer.alloc(0);
/**
 * The size limit of a link's first message (the hello), which arrives before we know who the sender is. The largest
 * valid hello fits within it.
 */
export const MAX_HELLO_BYTES = 32_768;
/**
 * Limits the fragmentation of a message, because handling a chunk costs as much as handling a whole message. A message
 * may arrive in up to `MAX_SHORT_PIECES` chunks of any size. If it arrives in more chunks, their average size must be
 * at least `SHORT_PIECE_BYTES`.
 */
const MAX_SHORT_PIECES = 1_000;
const SHORT_PIECE_BYTES = 64;
/**
 * Each decompression is charged to the sender's budget as at least this many bytes. That reflects its fixed
 * cost in time and memory.
 */
const LEAST_INFLATED_BYTES = 16_384;
/** Decompressors by encoding name. */
const DECODERS: ReadonlyMap<string, typeof gunzipSync> = new Map([
  ["gzip", gunzipSync],
  ["deflate", inflateSync],
]);

/** The message encodings that we accept. */
export const ACCEPTED_ENCODINGS = ["identity", ...DECODERS.keys()].join(",");

/** Whether we can read gRPC messages that use the given `grpc-encoding`. */
export function isKnownEncoding(encoding: string | undefined): boolean {
  return encoding === undefined || encoding === "identity" || DECODERS.has(encoding);
}

/** Writes messages, each with its gRPC header. Returns false if the stream's buffer is full. */
export function writeFramed(
  stream: Writable,
  messages: readonly Uint8Array[],
  onSent?: () => void,
): boolean {
  if (messages.every(isCopied)) return stream.write(framed(messages), onSent);
  let hasRoom = true;
  stream.cork();
  for (const [index, message] of messages.entries()) {
    const header = Buffer.allocUnsafe(HEADER_BYTES).fill(0);
    header.writeUInt32BE(message.byteLength, 1);
    stream.write(header);
    hasRoom = stream.write(message, index === messages.length - 1 ? onSent : undefined);
  }
  stream.uncork();
  return hasRoom;
}

function isCopied(message: Uint8Array): boolean {
  return message.length < MIN_UNCOPIED_BYTES;
}

/** Concatenates messages, each with its gRPC header. */
export function framed(messages: readonly Uint8Array[]): Buffer {
  let length = 0;
  for (const message of messages) length += HEADER_BYTES + message.length;
  const bytes = Buffer.allocUnsafe(length);
  let offset = 0;
  for (const message of messages) {
    bytes[offset] = 0;
    bytes.writeUInt32BE(message.byteLength, offset + 1);
    bytes.set(message, offset + HEADER_BYTES);
    offset += HEADER_BYTES + message.byteLength;
  }
  return bytes;
}

export interface MessageReaderOptions {
  /** Size limit of a message after decompression. */
  readonly maxBytes: number;
  /** The size limit of the stream's first message, if it should be lower than `maxBytes`. */
  readonly maxFirstBytes?: number | undefined;
  /** Limits how many bytes may be decompressed for this client. By default there is no limit. */
  readonly inflation?: Inflation | undefined;
  /** The compression algorithm (`grpc-encoding`) of the stream's compressed messages. */
  readonly encoding: string | undefined;
  onMessage(message: Buffer): void;
}

/** Reassembles gRPC messages from the chunks of an HTTP/2 stream. */
export class MessageReader {
  readonly #options: MessageReaderOptions;
  /** The bytes received of the incomplete message. */
  readonly #unfinished = new GrowingBuffer();
  #maxBytes: number;
  /** The number of chunks in the incomplete message so far. */
  #pieces = 0;
  /** The total length of the incomplete message, including its header; 0 while that is not known. */
  #wanted = 0;

  constructor(options: MessageReaderOptions) {
    this.#options = options;
    this.#maxBytes = options.maxFirstBytes ?? options.maxBytes;
  }

  /** Bytes buffered for the incomplete message. */
  get unfinishedBytes(): number {
    return this.#unfinished.byteLength;
  }

  /** True if no partial message is buffered, so that the stream may validly end here. */
  get isBetween(): boolean {
    return this.#unfinished.byteLength === 0;
  }

  /**
   * Reads a chunk of the stream, and calls `onMessage` for each message that it completes. If the input is invalid,
   * returns a gRPC error status, and no more chunks may be pushed.
   */
  push(chunk: Buffer): GrpcStatus | undefined {
    if (this.isBetween) return this.#read(chunk);
    const missing = this.#wanted - this.#unfinished.byteLength;
    if (missing > 0 && missing < chunk.byteLength) {
      // Buffer only the rest of the incomplete message, so that the messages after it are read without copying.
      return this.push(chunk.subarray(0, missing)) ?? this.push(chunk.subarray(missing));
    }
    this.#unfinished.append(chunk, this.#wanted);
    const { bytes } = this.#unfinished;
    this.#pieces += 1;
    if (this.#pieces > MAX_SHORT_PIECES && bytes.byteLength < this.#pieces * SHORT_PIECE_BYTES) {
      return { code: STATUS.RESOURCE_EXHAUSTED, details: "a message in too many pieces" };
    }
    if (bytes.byteLength < HEADER_BYTES) return undefined;
    const length = bytes.readUInt32BE(1);
    if (length > this.#maxBytes) return this.#tooLarge(length);
    this.#wanted = HEADER_BYTES + length;
    if (bytes.byteLength < this.#wanted) return undefined;
    this.#unfinished.clear();
    return this.#read(bytes);
  }

  #read(bytes: Buffer): GrpcStatus | undefined {
    const { onMessage } = this.#options;
    let offset = 0;
    this.#wanted = 0;
    while (bytes.byteLength - offset >= HEADER_BYTES) {
      const length = bytes.readUInt32BE(offset + 1);
      if (length > this.#maxBytes) return this.#tooLarge(length);
      const end = offset + HEADER_BYTES + length;
      if (end > bytes.byteLength) {
        this.#wanted = end - offset;
        break;
      }
      const message = bytes.subarray(offset + HEADER_BYTES, end);
      const isCompressed = bytes[offset] !== 0;
      offset = end;
      this.#maxBytes = this.#options.maxBytes;
      if (isCompressed) {
        const fault = this.#decompress(message);
        if (fault !== undefined) return fault;
      } else onMessage(message);
    }
    if (offset < bytes.byteLength) {
      this.#unfinished.append(bytes.subarray(offset), this.#wanted);
      this.#pieces = 1;
    }
    return undefined;
  }

  #tooLarge(length: number): GrpcStatus {
    const details = `Received message larger than max (${length} vs ${this.#maxBytes})`;
    return { code: STATUS.RESOURCE_EXHAUSTED, details };
  }

  #decompress(message: Buffer): GrpcStatus | undefined {
    const { maxBytes, encoding, inflation = ANY_INFLATION, onMessage } = this.#options;
    const decode = DECODERS.get(encoding ?? "identity");
    if (decode === undefined) {
      return { code: STATUS.INTERNAL, details: "a compressed message without an encoding" };
    }
    if (!inflation.isOpen()) {
      const details =
        "this caller has exceeded its share of decompression: send messages uncompressed";
      return { code: STATUS.RESOURCE_EXHAUSTED, details };
    }
    let decompressed: Buffer;
    try {
      decompressed = decode(message, { maxOutputLength: maxBytes });
    } catch (error) {
      // Charge the maximum size, because zlib does not report how much it decompressed before it failed.
      inflation.onInflated(Math.max(maxBytes, LEAST_INFLATED_BYTES));
      return thrownCode(error) === "ERR_BUFFER_TOO_LARGE"
        ? {
            code: STATUS.RESOURCE_EXHAUSTED,
            details: `Received message that decompresses to a size larger than max (${maxBytes})`,
          }
        : { code: STATUS.INTERNAL, details: `Failed to decompress a message of ${encoding}` };
    }
    inflation.onInflated(Math.max(decompressed.byteLength, LEAST_INFLATED_BYTES));
    // Copy a short message, or it would keep the whole decompression buffer alive.
    onMessage(
      decompressed.byteLength < LEAST_INFLATED_BYTES ? Buffer.from(decompressed) : decompressed,
    );
    return undefined;
  }
}

/**
 * Collects the chunks of one message in a contiguous buffer. Keeping each chunk as its own `Buffer` would use a hundred
 * times the memory if the chunks were single bytes.
 */
class GrowingBuffer {
  #memory = NOTHING;
  byteLength = 0;

  /** All bytes so far. The returned view stays valid after {@link clear}. */
  get bytes(): Buffer {
    return this.#memory.subarray(0, this.byteLength);
  }

  /**
   * Appends a chunk. `expected` is the total length that the sender announced. That length is untrusted, so the buffer
   * grows to at most four times the bytes received so far.
   */
  append(piece: Buffer, expected: number): void {
    const needed = this.byteLength + piece.byteLength;
    if (needed > this.#memory.byteLength) {
      const grown = Buffer.allocUnsafe(Math.max(needed, Math.min(expected, 4 * needed)));
      this.#memory.copy(grown, 0, 0, this.byteLength);
      this.#memory = grown;
    }
    piece.copy(this.#memory, this.byteLength);
    this.byteLength = needed;
  }

  clear(): void {
    this.#memory = NOTHING;
    this.byteLength = 0;
  }
}
