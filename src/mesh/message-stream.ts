// Streams messages over one link, each prefixed with its length. Small ones are batched; large ones are split,
// so that other frames can go between the pieces.

import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";

/** An application's payload may be 1 MiB, and the envelope adds to that. */
export const MAX_MESSAGE_STREAM_BYTES = 2 * 1_024 * 1_024;

/** A longer length prefix would exceed the message size limit. */
const MAX_LENGTH_BYTES = 4;
const LENGTHS = new ByteWriter();
const NOTHING = new Uint8Array(0);
/** All pieces are put together here: to allocate a buffer costs more than to fill it. */
let scratch = NOTHING;

/** The sending side. */
export class MessageOutbox {
  /** The length of each message, and then its bytes. */
  #chunks: Uint8Array[] = [];
  /** Bytes of the first chunk that have been sent. */
  #sent = 0;
  /** Queued bytes. */
  byteLength = 0;

  add(message: Uint8Array): void {
    const length = lengthOf(message);
    this.#chunks.push(length, message);
    this.byteLength += length.length + message.length;
  }

  /** The next piece, of at most `maxBytes`. It is valid until any outbox is asked for another. */
  take(maxBytes: number): Uint8Array {
    if (scratch.length < maxBytes) scratch = new Uint8Array(maxBytes);
    let filled = 0;
    let index = 0;
    for (let chunk = this.#chunks[0]; chunk !== undefined; chunk = this.#chunks[index]) {
      // The receiver has to copy a message that is split, so one that fits a piece of its own waits for it.
      const size = chunk.length + (this.#chunks[index + 1]?.length ?? 0);
      const isLength = (this.#chunks.length - index) % 2 === 0;
      if (isLength && size <= maxBytes && filled + size > maxBytes) break;
      const some = chunk.subarray(this.#sent, this.#sent + maxBytes - filled);
      scratch.set(some, filled);
      filled += some.length;
      this.#sent += some.length;
      if (this.#sent < chunk.length) break;
      this.#sent = 0;
      index += 1;
    }
    if (index > 0) this.#chunks = this.#chunks.slice(index);
    this.byteLength -= filled;
    return scratch.subarray(0, filled);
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

/** Encodes a message's length as a varint. */
function lengthOf({ length }: Uint8Array): Uint8Array {
  LENGTHS.reset();
  LENGTHS.varint(length);
  return LENGTHS.kept();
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
