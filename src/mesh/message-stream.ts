// Streams messages over one link, each prefixed with its length. Small ones are batched; large ones are split,
// so that other frames can go between the pieces.

import { LinkedQueue } from "../base/core/linked-queue.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";

/** An application's payload may be 1 MiB, and the envelope adds to that. */
export const MAX_MESSAGE_STREAM_BYTES = 2 * 1_024 * 1_024;

/** A longer length prefix would exceed the message size limit. */
const MAX_LENGTH_BYTES = 4;
const NOTHING = new Uint8Array(0);
/** The approximate memory of a waiting message beside its values. */
const MESSAGE_BYTES = 256;
/** All pieces are put together here: to allocate a buffer costs more than to fill it. */
const PIECE = new ByteWriter(262_144);

/** How an outbox encodes its messages. */
export interface MessageWriter<Message> {
  write(writer: ByteWriter, message: Message): void;
  /** The bytes of values that a message keeps in memory while it waits. */
  heldBytes(message: Message): number;
}

interface Waiting<Message> {
  readonly message: Message;
  readonly bytes: number;
}

/** The sending side. Messages wait unencoded, so that a burst of answers is in memory only once. */
export class MessageOutbox<Message> {
  /** The approximate memory of what waits. */
  byteLength = 0;
  readonly #codec: MessageWriter<Message>;
  readonly #messages = new LinkedQueue<Waiting<Message>>();
  /** The encoded bytes that did not fit the last piece. */
  #rest: Uint8Array = NOTHING;

  constructor(codec: MessageWriter<Message>) {
    this.#codec = codec;
  }

  add(message: Message): void {
    const bytes = MESSAGE_BYTES + this.#codec.heldBytes(message);
    this.#messages.push({ message, bytes });
    this.byteLength += bytes;
  }

  /** The next piece, of at most `maxBytes`. It is valid until any outbox is asked for another. */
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
        // The receiver has to copy a message that is split, so one that fits a piece of its own waits for it.
        this.#keep(PIECE.taken(start));
        PIECE.rewind(start);
      }
      // Another message of this size would not fit, and would have to be copied for the next piece.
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

  /** Returns the length of the piece. */
  #writeNext(): number {
    const { message, bytes } = this.#messages.shift() as Waiting<Message>;
    this.byteLength -= bytes;
    const start = PIECE.open();
    this.#codec.write(PIECE, message);
    // The receiver would close the link. Only a relayed message of the maximum size can grow beyond it.
    if (PIECE.length - start > MAX_MESSAGE_STREAM_BYTES) PIECE.rewind(start - 1);
    else PIECE.close(start);
    return PIECE.length;
  }
}

/** The receiving side. */
export class MessageInbox {
  /** One contiguous buffer, however small the incoming pieces are. */
  #memory = NOTHING;
  #byteLength = 0;
  /** The size of the incomplete message with its length prefix; 0 while that is unknown. */
  #wanted = 0;

  /** The memory taken by a message that is not complete. */
  get byteLength(): number {
    return this.#memory.length;
  }

  /** Adds the next piece, and returns the messages that it completes. Throws if a message is too long. */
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
      // The announced size is trusted only up to eight times the bytes received.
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
