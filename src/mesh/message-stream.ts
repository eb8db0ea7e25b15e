// Streams length-prefixed messages over one link. Small messages are batched. Large messages are split into chunks, so
// that other frames can be interleaved.

import { LinkedQueue } from "../base/core/collections/linked-queue.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";

/** The size limit of one message. It covers an application payload of up to 1 MiB plus its envelope. */
export const MAX_MESSAGE_STREAM_BYTES = 2 * 1_024 * 1_024;

/**
 * The maximum bytes of a message's varint length prefix. A longer prefix would encode a size above the message size
 * limit.
 */
const MAX_LENGTH_BYTES = 4;
const NOTHING = new Uint8Array(0);
/** The approximate memory of a queued message, excluding its payload. */
const MESSAGE_BYTES = 256;
/**
 * The shared scratch buffer in which all chunks are assembled, because allocating a buffer costs more than filling it.
 */
const PIECE = new ByteWriter(262_144);

/** How an outbox encodes its messages. */
export interface MessageWriter<Message> {
  write(writer: ByteWriter, message: Message): void;
  /** The size of the payload that a message keeps in memory while it is queued. */
  heldBytes(message: Message): number;
}

interface Waiting<Message> {
  readonly message: Message;
  readonly bytes: number;
}

/**
 * The sending side of a link's message stream. Messages are queued unencoded, so that a burst of answers is not held in
 * memory twice.
 */
export class MessageOutbox<Message> {
  /** The approximate memory of all queued data. */
  byteLength = 0;
  readonly #codec: MessageWriter<Message>;
  readonly #messages = new LinkedQueue<Waiting<Message>>();
  /** The encoded bytes that did not fit into the last chunk. */
  #rest: Uint8Array = NOTHING;

  constructor(codec: MessageWriter<Message>) {
    this.#codec = codec;
  }

  add(message: Message): void {
    const bytes = MESSAGE_BYTES + this.#codec.heldBytes(message);
    this.#messages.push({ message, bytes });
    this.byteLength += bytes;
  }

  /**
   * Returns the next chunk, of at most `maxBytes`. It is valid only until the next `take` on any outbox, because all
   * outboxes share one buffer.
   */
  take(maxBytes: number): Uint8Array {
    const rest = this.#rest;
    if (rest.length > maxBytes) return this.#split(rest, maxBytes);
    PIECE.reset();
    if (rest.length > 0) {
      PIECE.fields(rest);
      this.#keep(NOTHING);
    }
    let start = rest.length;
    while (this.#messages.size > 0) {
      const end = this.#writeNext();
      if (end - start > maxBytes) return this.#split(PIECE.taken(), maxBytes);
      if (end > maxBytes) {
        // This message overflows the current chunk, but would fit into an empty chunk. Move all of it to the next chunk
        // instead of splitting it, because the receiver would have to copy a split message to reassemble it.
        this.#keep(PIECE.taken(start));
        PIECE.rewind(start);
      }
      // End the chunk here if another message as large as the last would not fit. Encoding that message now would only
      // mean copying it to the next chunk.
      if (2 * end - start > maxBytes) break;
      start = end;
    }
    return PIECE.since(0);
  }

  #split(bytes: Uint8Array, maxBytes: number): Uint8Array {
    this.#keep(bytes.subarray(maxBytes));
    return bytes.subarray(0, maxBytes);
  }

  #keep(rest: Uint8Array): void {
    this.byteLength += rest.length - this.#rest.length;
    this.#rest = rest;
  }

  /** Encodes the next message into the chunk, and returns the chunk's new length. */
  #writeNext(): number {
    const { message, bytes } = this.#messages.shift() as Waiting<Message>;
    this.byteLength -= bytes;
    const start = PIECE.open();
    this.#codec.write(PIECE, message);
    // Drop an oversized message, because the receiver would close the link. Only a relayed message that was already at
    // the maximum size can grow beyond the limit.
    if (PIECE.length - start > MAX_MESSAGE_STREAM_BYTES) PIECE.rewind(start - 1);
    else PIECE.close(start);
    return PIECE.length;
  }
}

/** The receiving side, which reassembles messages from chunks. */
export class MessageInbox {
  /**
   * The bytes received so far of an incomplete message. They are kept in one contiguous buffer, however small the
   * incoming chunks are.
   */
  #memory = NOTHING;
  #byteLength = 0;
  /** The size of the incomplete message with its length prefix; 0 while that is unknown. */
  #wanted = 0;

  /** The memory taken by a message that is not complete. */
  get byteLength(): number {
    return this.#memory.length;
  }

  /** Adds the next chunk, and returns the messages that it completes. Throws if a message is too long or empty. */
  add(piece: Uint8Array): Uint8Array[] {
    const bytes = this.#joined(piece);
    if (bytes.length < this.#wanted) return [];
    const messages: Uint8Array[] = [];
    let position = 0;
    this.#wanted = 0;
    while (position < bytes.length) {
      const start = startOfMessage(bytes, position);
      if (start === undefined) break;
      if (start.end > bytes.length) {
        this.#wanted = start.end - position;
        break;
      }
      if (start.begin === start.end) throw new Error("A message is empty.");
      messages.push(bytes.subarray(start.begin, start.end));
      position = start.end;
    }
    // Copy the remainder, because a view would keep the whole buffer alive.
    this.#memory = position === bytes.length ? NOTHING : new Uint8Array(bytes.subarray(position));
    this.#byteLength = this.#memory.length;
    return messages;
  }

  #joined(piece: Uint8Array): Uint8Array {
    if (this.#byteLength === 0 && piece.length >= this.#wanted) return piece;
    const byteLength = this.#byteLength + piece.length;
    if (byteLength > this.#memory.length) {
      // Grow the buffer towards the size in the message's length prefix, but to at most eight times the bytes received
      // so far, because the sender may lie about the size.
      const size = Math.max(byteLength, Math.min(this.#wanted + piece.length, 8 * byteLength));
      const grown = new Uint8Array(size);
      grown.set(this.#memory.subarray(0, this.#byteLength));
      this.#memory = grown;
    }
    this.#memory.set(piece, this.#byteLength);
    this.#byteLength = byteLength;
    return this.#memory.subarray(0, byteLength);
  }
}

/** The bounds of the message whose length prefix is at `position`; undefined while the prefix is incomplete. */
function startOfMessage(
  bytes: Uint8Array,
  position: number,
): { readonly begin: number; readonly end: number } | undefined {
  let length = 0;
  for (let count = 0; count < MAX_LENGTH_BYTES; count += 1) {
    const begin = position + count + 1;
    if (begin > bytes.length) return undefined;
    const byte = bytes[begin - 1] as number;
    length |= (byte & 0x7f) << (7 * count);
    if (length > MAX_MESSAGE_STREAM_BYTES) break;
    if (byte < 0x80) return { begin, end: begin + length };
  }
  throw new Error("A message is too long.");
}
