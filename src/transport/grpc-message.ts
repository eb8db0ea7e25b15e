// gRPC's message framing: a flag, a length, and the bytes. Writes messages, and reassembles them from HTTP/2's
// chunks.

import { gunzipSync, inflateSync } from "node:zlib";
import { ANY_INFLATION, type Inflation } from "../core/base/caller-accounts.js";
import { thrownCode } from "../core/base/thrown.js";
import { type GrpcStatus, STATUS } from "./grpc-status.js";

const HEADER_BYTES = 5;
const NOTHING: Buffer = Buffer.alloc(0);
/**
 * Bytes of the first message on a link: a hello with all that there is room for in it takes no more. Before
 * it nobody knows who calls.
 */
export const MAX_HELLO_BYTES = 32_768;
/**
 * A message may come in so many pieces of any length; where there are more, they have to be longer on average: each
 * costs as much as a whole message.
 */
const MAX_SHORT_PIECES = 1_000;
const SHORT_PIECE_BYTES = 64;
/** To decompress anything takes the time and the memory of so many bytes. */
const LEAST_INFLATED_BYTES = 16_384;
/** What is done with a message whose flag says that it is compressed, by the name of the encoding. */
const DECODERS: ReadonlyMap<string, typeof gunzipSync> = new Map([
  ["gzip", gunzipSync],
  ["deflate", inflateSync],
]);

/** The encodings of messages that are read. */
export const ACCEPTED_ENCODINGS = ["identity", ...DECODERS.keys()].join(",");

/** True when messages of that encoding can be read. */
export function isKnownEncoding(encoding: string | undefined): boolean {
  return encoding === undefined || encoding === "identity" || DECODERS.has(encoding);
}

/** Messages, each with its header. */
export function framed(messages: readonly Uint8Array[]): Buffer {
  const length = messages.reduce((sum, { byteLength }) => sum + HEADER_BYTES + byteLength, 0);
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

/** What a reader is made from. */
export interface MessageReaderOptions {
  /** Of a message, decompressed. */
  readonly maxBytes: number;
  /** Of the first message, where that has to be short. */
  readonly maxFirstBytes?: number | undefined;
  /** By default anything may be decompressed. */
  readonly inflation?: Inflation | undefined;
  /** The encoding of the messages that are compressed. */
  readonly encoding: string | undefined;
  onMessage(message: Buffer): void;
}

/** Puts messages together again. */
export class MessageReader {
  readonly #options: MessageReaderOptions;
  /** What has come of a message that is not complete, one piece after the other. */
  readonly #unfinished = new GrowingBuffer();
  #maxBytes: number;
  /** In which the message came that is not complete. */
  #pieces = 0;
  /** The length of that message with its header; 0 while that is not known. */
  #wanted = 0;

  constructor(options: MessageReaderOptions) {
    this.#options = options;
    this.#maxBytes = options.maxFirstBytes ?? options.maxBytes;
  }

  /** Bytes that are held of a message that is not complete. */
  get unfinishedBytes(): number {
    return this.#unfinished.byteLength;
  }

  /** True when the stream may end here: no message has begun that is not complete. */
  get isBetween(): boolean {
    return this.#unfinished.byteLength === 0;
  }

  /** Takes in what has come; gives why it cannot go on, if so. Then nothing more is to be pushed. */
  push(chunk: Buffer): GrpcStatus | undefined {
    if (this.isBetween) return this.#read(chunk);
    const missing = this.#wanted - this.#unfinished.byteLength;
    if (missing > 0 && missing < chunk.byteLength) {
      // The messages that follow are read in place.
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
      const details = "too much was decompressed for this caller: send it as it is";
      return { code: STATUS.RESOURCE_EXHAUSTED, details };
    }
    let decompressed: Buffer;
    try {
      decompressed = decode(message, { maxOutputLength: maxBytes });
    } catch (error) {
      const isTooLong = thrownCode(error) === "ERR_BUFFER_TOO_LARGE";
      // It was as much work as if it had fitted.
      inflation.onInflated(isTooLong ? maxBytes : message.byteLength);
      return isTooLong
        ? {
            code: STATUS.RESOURCE_EXHAUSTED,
            details: `Received message that decompresses to a size larger than max (${maxBytes})`,
          }
        : { code: STATUS.INTERNAL, details: `Failed to decompress a message of ${encoding}` };
    }
    inflation.onInflated(Math.max(decompressed.byteLength, LEAST_INFLATED_BYTES));
    // What is short would keep the memory that it was decompressed in.
    onMessage(
      decompressed.byteLength < LEAST_INFLATED_BYTES ? Buffer.from(decompressed) : decompressed,
    );
    return undefined;
  }
}

/**
 * Bytes in one piece of memory, however small the pieces are in which they come: a buffer for each byte would
 * take a hundred times as much.
 */
class GrowingBuffer {
  #memory = NOTHING;
  #byteLength = 0;

  get byteLength(): number {
    return this.#byteLength;
  }

  /** All of them. What was given stays as it is after {@link clear}, too. */
  get bytes(): Buffer {
    return this.#memory.subarray(0, this.#byteLength);
  }

  /** `expected` is the announced length of all pieces. It is believed up to a few times what has come. */
  append(piece: Buffer, expected: number): void {
    const needed = this.#byteLength + piece.byteLength;
    if (needed > this.#memory.byteLength) {
      const grown = Buffer.allocUnsafe(Math.max(needed, Math.min(expected, 4 * needed)));
      this.#memory.copy(grown, 0, 0, this.#byteLength);
      this.#memory = grown;
    }
    piece.copy(this.#memory, this.#byteLength);
    this.#byteLength = needed;
  }

  clear(): void {
    this.#memory = NOTHING;
    this.#byteLength = 0;
  }
}
