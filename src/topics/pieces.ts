// Splits messages that exceed the payload limit into pieces, and reassembles them.

import { GossipError } from "../base/core/errors.js";

/**
 * The size of the header that precedes each piece of a split message. The header holds the message ID, the index of the
 * piece, and the number of pieces.
 */
const HEAD_BYTES = 8;
const MOST_PIECES = 65_535;
/**
 * The memory limit for the pieces of messages that have not completely arrived. Above it, the oldest incomplete
 * messages are dropped first.
 */
const MAX_HELD_BYTES = 512 * 1_048_576;
/**
 * The size of the largest message that can be split into pieces. The sender rejects a larger message, because a
 * receiver might evict its pieces before all have arrived.
 */
const MAX_MESSAGE_BYTES = MAX_HELD_BYTES / 2;

/** Splits `bytes` into pieces of at most `maxBytes`. `id` must be unique among the sender's messages. */
export function piecesOf(bytes: Uint8Array, id: number, maxBytes: number): Uint8Array[] {
  const size = maxBytes - HEAD_BYTES;
  const count = Math.max(1, Math.ceil(bytes.length / size));
  if (size < 1 || count > MOST_PIECES || bytes.length > MAX_MESSAGE_BYTES) {
    throw new GossipError(
      "INVALID_VALUE",
      `${bytes.length} bytes do not fit into payloads of ${maxBytes}`,
    );
  }
  const pieces: Uint8Array[] = [];
  for (let index = 0; index < count; index += 1) {
    const part = count === 1 ? bytes : bytes.subarray(index * size, (index + 1) * size);
    const piece = Buffer.allocUnsafe(HEAD_BYTES + part.length);
    piece.writeUInt32LE(id >>> 0, 0);
    piece.writeUInt16LE(index, 4);
    piece.writeUInt16LE(count, 6);
    piece.set(part, HEAD_BYTES);
    pieces.push(piece);
  }
  return pieces;
}

/** The approximate memory overhead of buffering one piece of a split message. */
const PIECE_COST_BYTES = 256;

interface Unfinished {
  /** The pieces of the message that have arrived so far, by their index. */
  readonly pieces: Map<number, Uint8Array>;
  byteLength: number;
}

/** Reassembles messages from pieces, which may arrive in any order. */
export class Assembly {
  readonly #unfinished = new Map<string, Unfinished>();
  #heldBytes = 0;

  /** Adds a piece from the sender `from`. Returns the reassembled message if this was its last missing piece. */
  add(from: string, piece: Uint8Array): Uint8Array | undefined {
    if (piece.length < HEAD_BYTES) return undefined;
    const head = Buffer.from(piece.buffer, piece.byteOffset, HEAD_BYTES);
    const [index, count] = [head.readUInt16LE(4), head.readUInt16LE(6)];
    const bytes = piece.subarray(HEAD_BYTES);
    if (count === 1) return bytes;
    const key = `${head.readUInt32LE(0)} ${from}`;
    const message = this.#unfinished.get(key) ?? { pieces: new Map(), byteLength: 0 };
    if (index >= count || message.pieces.has(index)) return undefined;
    message.pieces.set(index, bytes);
    message.byteLength += bytes.length + PIECE_COST_BYTES;
    this.#heldBytes += bytes.length + PIECE_COST_BYTES;
    this.#unfinished.set(key, message);
    if (message.pieces.size < count) {
      this.#evictOldest();
      return undefined;
    }
    this.#forget(key, message);
    const inOrder = Array.from(message.pieces).sort(([a], [b]) => a - b);
    return Buffer.concat(inOrder.map(([, held]) => held));
  }

  /** Drops a sender's incomplete messages. Call it when some of that sender's pieces have been lost. */
  dropFrom(from: string): void {
    for (const [key, message] of this.#unfinished) {
      if (key.endsWith(` ${from}`)) this.#forget(key, message);
    }
  }

  #evictOldest(): void {
    for (const [key, message] of this.#unfinished) {
      if (this.#heldBytes <= MAX_HELD_BYTES) return;
      this.#forget(key, message);
    }
  }

  #forget(key: string, { byteLength }: Unfinished): void {
    this.#unfinished.delete(key);
    this.#heldBytes -= byteLength;
  }
}
