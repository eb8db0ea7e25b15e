// Streams messages over one link, each prefixed with its length. Small ones are batched; large ones are split,
// so that other frames can go between the pieces.

import { LinkedQueue } from "../base/core/linked-queue.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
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

/** The sending side. Messages wait unencoded, so that a burst of answers is in memory only once. */
export class MessageOutbox<Message> {
  readonly #codec: MessageWriter<Message>;
  readonly #messages = new LinkedQueue<Message>();
  #messageBytes = 0;
  /** The encoded bytes that did not fit the last piece. */
  #rest: Uint8Array = NOTHING;

  constructor(codec: MessageWriter<Message>) {
    this.#codec = codec;
  }

  /** The approximate memory of what waits. */
  get byteLength(): number {
    return this.#messageBytes + this.#rest.length;
  }

  add(message: Message): void {
    this.#messages.push(message);
    this.#messageBytes += MESSAGE_BYTES + this.#codec.heldBytes(message);
  }

  /** The next piece, of at most `maxBytes`. It is valid until any outbox is asked for another. */
  take(maxBytes: number): Uint8Array {
    const rest = this.#rest;
    if (rest.length > maxBytes) return this.#split(rest, maxBytes);
    PIECE.reset();
    if (rest.length > 0) PIECE.fields(rest);
    this.#rest = NOTHING;
    while (this.#messages.size > 0) {
      const start = PIECE.length;
      this.#writeNext();
      // Another message of this size would not fit, and would have to be copied for the next piece.
      if (2 * PIECE.length - start <= maxBytes) continue;
      if (PIECE.length <= maxBytes) break;
      if (PIECE.length - start > maxBytes) return this.#split(PIECE.taken(), maxBytes);
      // The receiver has to copy a message that is split, so one that fits a piece of its own waits for it.
      this.#rest = PIECE.taken(start);
      PIECE.rewind(start);
      break;
    }
    return PIECE.since(0);
  }

  #split(bytes: Uint8Array, maxBytes: number): Uint8Array {
    this.#rest = bytes.subarray(maxBytes);
    return bytes.subarray(0, maxBytes);
  }

  #writeNext(): void {
    const message = this.#messages.shift() as Message;
    this.#messageBytes -= MESSAGE_BYTES + this.#codec.heldBytes(message);
    const start = PIECE.open();
    this.#codec.write(PIECE, message);
    // The receiver would close the link. Only a relayed message of the maximum size can grow beyond it.
    if (PIECE.length - start > MAX_MESSAGE_STREAM_BYTES) PIECE.rewind(start - 1);
    else PIECE.close(start);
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
