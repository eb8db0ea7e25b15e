// Writes protobuf into one reused buffer. Nested messages are written in place, without their own buffers, which makes
// it faster than protobuf-es.

import { utf8Length } from "./utf8.js";

const FIRST_BYTES = 1_024;
/** Up to this string length, writing the characters in a loop is faster than calling `TextEncoder`. */
const MAX_SHORT_TEXT = 64;
/** Up to this length, copying bytes in a loop is faster than allocating a typed-array view to copy them from. */
const MAX_SHORT_BYTES = 64;
/** The maximum size of a field's header: a tag, and a varint value or length. */
const MAX_HEAD_BYTES = 15;

const UTF8 = new TextEncoder();

/** Writes one message at a time: call {@link reset}, write the fields, and then fetch the bytes. */
export class ByteWriter {
  #buffer = new Uint8Array(FIRST_BYTES);
  /** A `Buffer` view of the same memory, which is used to write Latin-1 text. */
  #text: Buffer | undefined;
  #position = 0;
  readonly #maxKeptBytes: number;

  /** If a large message grows the buffer beyond `maxKeptBytes`, `reset` discards the buffer instead of reusing it. */
  constructor(maxKeptBytes = 65_536) {
    this.#maxKeptBytes = maxKeptBytes;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#position;
  }

  reset(): void {
    this.#position = 0;
    if (this.#buffer.length > this.#maxKeptBytes) this.#buffer = new Uint8Array(FIRST_BYTES);
  }

  /**
   * Returns the bytes written from `start` on, for short-term use. They are copied into Node's buffer pool. If the
   * writer's buffer is so large that {@link reset} will discard it, a view of that buffer is returned without copying.
   */
  taken(start = 0): Uint8Array {
    const length = this.#position - start;
    const buffer = this.#buffer;
    if (buffer.length > this.#maxKeptBytes) return this.since(start);
    const bytes = Buffer.allocUnsafe(length);
    if (length > MAX_SHORT_BYTES) bytes.set(this.since(start));
    else for (let index = 0; index < length; index += 1) bytes[index] = buffer[start + index] ?? 0;
    return bytes;
  }

  /** Like {@link taken} for a few bytes, which `content` follows. */
  takenBefore(content: Uint8Array): Uint8Array {
    const bytes = Buffer.allocUnsafe(this.#position + content.length);
    for (let index = 0; index < this.#position; index += 1) bytes[index] = this.#buffer[index] ?? 0;
    bytes.set(content, this.#position);
    return bytes;
  }

  /** Returns a copy of the written bytes in a buffer of their own, which is safe to keep. */
  kept(): Uint8Array {
    return this.#buffer.slice(0, this.#position);
  }

  /** A view of the bytes written since `position`, valid until the next write. */
  since(position: number): Uint8Array {
    return this.#buffer.subarray(position, this.#position);
  }

  /** Discards the bytes written since `position`. */
  rewind(position: number): void {
    this.#position = position;
  }

  /** An integer field, up to 2^53. Zero is omitted, as in proto3. */
  number(tag: number, value: number): void {
    if (value !== 0) this.#head(tag, value, 0);
  }

  flag(tag: number, value: boolean): void {
    if (value) this.#head(tag, 1, 0);
  }

  /** A string field, omitted if empty. */
  text(tag: number, value: string): void {
    if (value !== "") this.presentText(tag, value);
  }

  /** A string field, written even if empty. */
  presentText(tag: number, value: string): void {
    if (value.length <= MAX_SHORT_TEXT && this.#shortAscii(tag, value)) return;
    const length = utf8Length(value);
    this.#head(tag, length, length);
    UTF8.encodeInto(value, this.#buffer.subarray(this.#position));
    this.#position += length;
  }

  /** A field of bytes or an encoded message, written even if empty. */
  bytes(tag: number, value: Uint8Array): void {
    this.#head(tag, value.length, value.length);
    this.#buffer.set(value, this.#position);
    this.#position += value.length;
  }

  /** Writes a bytes field from a Latin-1 string, which holds one byte per character. */
  latin1(tag: number, value: string): void {
    this.#head(tag, value.length, value.length);
    if (this.#text?.buffer !== this.#buffer.buffer) this.#text = Buffer.from(this.#buffer.buffer);
    this.#position += this.#text.write(value, this.#position, "latin1");
  }

  /** Appends fields that are already encoded, with their tags. */
  fields(encoded: Uint8Array): void {
    this.#reserve(encoded.length);
    this.#buffer.set(encoded, this.#position);
    this.#position += encoded.length;
  }

  /**
   * Begins a length-delimited field, or a length-prefixed message if there is no tag. Write the content next, and then
   * call {@link close} to fill in its length.
   */
  open(tag?: number): number {
    this.#head(tag, 0, 0);
    return this.#position;
  }

  /** Ends a field. `start` is the value that {@link open} returned. */
  close(start: number): void {
    const length = this.#position - start;
    if (length <= 0x7f) {
      this.#buffer[start - 1] = length;
      return;
    }
    const more = varintSize(length) - 1;
    this.#reserve(more + MAX_HEAD_BYTES);
    this.#buffer.copyWithin(start + more, start, this.#position);
    this.#position = start - 1;
    this.varint(length);
    this.#position += length;
  }

  /** A little-endian 32-bit integer, without a tag. */
  fixed32(value: number): void {
    this.#reserve(4);
    const at = this.#position;
    this.#buffer[at] = value;
    this.#buffer[at + 1] = value >>> 8;
    this.#buffer[at + 2] = value >>> 16;
    this.#buffer[at + 3] = value >>> 24;
    this.#position = at + 4;
  }

  /** An integer up to 2^53, without a tag. */
  varint(value: number): void {
    this.#head(undefined, value, 0);
  }

  /** A signed 32-bit integer in zigzag encoding, so that small values take one byte. Without a tag. */
  zigzag(value: number): void {
    this.varint(((value << 1) ^ (value >> 31)) >>> 0);
  }

  /**
   * Fast path that writes a short ASCII string field. If the string is not ASCII, it writes nothing and returns false.
   */
  #shortAscii(tag: number, value: string): boolean {
    const before = this.#position;
    this.#head(tag, value.length, value.length);
    const buffer = this.#buffer;
    const start = this.#position;
    let bits = 0;
    for (let index = 0; index < value.length; index += 1) {
      const code = value.charCodeAt(index);
      buffer[start + index] = code;
      bits |= code;
    }
    const isAscii = bits <= 0x7f;
    this.#position = isAscii ? start + value.length : before;
    return isAscii;
  }

  /** Writes a field's header (the tag, and then the value or length), and reserves space for its content. */
  #head(tag: number | undefined, value: number, contentBytes: number): void {
    let at = this.#position;
    const bytes = MAX_HEAD_BYTES + contentBytes;
    if (at + bytes > this.#buffer.length) this.#reserve(bytes);
    const buffer = this.#buffer;
    if (tag !== undefined) {
      let rest = tag;
      for (; rest > 0x7f; rest >>>= 7) buffer[at++] = rest | 0x80;
      buffer[at++] = rest;
    }
    let rest = value;
    // Divide while the value exceeds 32 bits, because shift operators truncate to 32 bits.
    for (; rest > 0xffff_ffff; rest = Math.floor(rest / 128)) buffer[at++] = rest | 0x80;
    for (; rest > 0x7f; rest >>>= 7) buffer[at++] = rest | 0x80;
    buffer[at++] = rest;
    this.#position = at;
  }

  #reserve(bytes: number): void {
    const needed = this.#position + bytes;
    if (needed <= this.#buffer.length) return;
    // Leave spare capacity for the fields that follow a large value. Otherwise the next field would cause the value to
    // be copied again.
    const larger = new Uint8Array(Math.max(needed + FIRST_BYTES, 2 * this.#buffer.length));
    larger.set(this.#buffer.subarray(0, this.#position));
    this.#buffer = larger;
  }
}

export function varintSize(value: number): number {
  let size = 1;
  for (let rest = value; rest > 0x7f; rest >>>= 7) size += 1;
  return size;
}
