// Streams messages over one link, each prefixed with its length. Small ones are batched; large ones are split,
// so that other frames can go between the pieces.

import { LinkedQueue } from "../base/core/linked-queue.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter, varintSize } from "../base/protobuf/byte-writer.js";

/** An application's payload may be 1 MiB, and the envelope adds to that. */
export const MAX_MESSAGE_STREAM_BYTES = 2 * 1_024 * 1_024;

/** A longer length prefix would exceed the message size limit. */
const MAX_LENGTH_BYTES = 4;
const NOTHING = new Uint8Array(0);
/** All pieces are put together here: to allocate a buffer costs more than to fill it. */
const PIECE = new ByteWriter();

/** The sending side. */
export class MessageOutbox {
  readonly #messages = new LinkedQueue<Uint8Array>();
  /** Bytes of the first message that have been sent; undefined until its length has been. */
  #sent: number | undefined;
  /** Queued bytes. */
  byteLength = 0;

  add(message: Uint8Array): void {
    this.#messages.push(message);
    this.byteLength += varintSize(message.length) + message.length;
  }

  /** The next piece, of at most `maxBytes`, which must hold a length. It is valid until any outbox is asked for another. */
  take(maxBytes: number): Uint8Array {
    PIECE.reset();
    for (let message = this.#messages.first; message; message = this.#messages.first) {
      const { length } = message;
      if (this.#sent === undefined) {
        // The receiver has to copy a message that is split, so one that fits a piece of its own waits for it.
        const size = varintSize(length) + length;
        if (
          PIECE.length > 0 &&
          PIECE.length + (size <= maxBytes ? size : MAX_LENGTH_BYTES) > maxBytes
        )
          break;
        PIECE.varint(length);
        this.#sent = 0;
      }
      const end = Math.min(length, this.#sent + maxBytes - PIECE.length);
      PIECE.fields(end - this.#sent === length ? message : message.subarray(this.#sent, end));
      this.#sent = end < length ? end : undefined;
      if (end < length) break;
      this.#messages.shift();
    }
    this.byteLength -= PIECE.length;
    return PIECE.since(0);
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
    for (;;) {
      const start = startOfMessage(bytes, position);
      this.#wanted = start === undefined ? 0 : start.end - position;
      if (start === undefined || start.end > bytes.length) break;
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
  let last = position;
  while (last < bytes.length && (bytes[last] ?? 0) >= 0x80) last += 1;
  if (last - position >= MAX_LENGTH_BYTES) throw new Error("A message is too long.");
  if (last >= bytes.length) return undefined;
  const reader = new ByteReader(bytes);
  reader.position = position;
  const length = reader.number();
  if (length > MAX_MESSAGE_STREAM_BYTES) throw new Error("A message is too long.");
  return { begin: reader.position, end: reader.position + length };
}
