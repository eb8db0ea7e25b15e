// A protobuf reader. It throws on malformed input, and the caller catches the error. Malformed input is rare, so this
// is cheaper than checking a result after every field.

/** Strings of up to this many bytes are decoded with a loop, which is faster than `TextDecoder` at that length. */
const MAX_SHORT_TEXT = 64;
/** One reusable array of character codes for each length, so that decoding a short string allocates only the string. */
const CODES_BY_LENGTH = Array.from({ length: MAX_SHORT_TEXT + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);
const MAX_VARINT_BYTES = 10;
const MAX_UINT32 = 2 ** 32 - 1;

// Without `ignoreBOM`, the decoder would drop a leading U+FEFF.
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Thrown for bytes that are not valid protobuf, and so cannot be a message from any release. */
export class MalformedBytes extends Error {}

/** Reads one message, starting at {@link position}, which the caller may set. */
export class ByteReader {
  position = 0;
  readonly bytes: Uint8Array;
  readonly #length: number;
  #text: Buffer | undefined;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#length = bytes.length;
  }

  /** Reads a varint. A value above 2^53 loses precision, but never falls below 2^53. */
  number(): number {
    const { bytes } = this;
    let value = 0;
    let scale = 1;
    for (let count = 0; count < MAX_VARINT_BYTES; count += 1) {
      const byte = bytes[this.position++];
      if (byte === undefined) throw new MalformedBytes("The message is cut off.");
      if (byte < 0x80) return count === 0 ? byte : value + byte * scale;
      value += (byte & 0x7f) * scale;
      scale *= 128;
    }
    throw new MalformedBytes("A varint is too long.");
  }

  /** Reads a protobuf int32. Bits beyond the low 32 are discarded. */
  int32(): number {
    let value = 0;
    for (let count = 0; count < MAX_VARINT_BYTES; count += 1) {
      const byte = this.#next();
      if (count < 5) value |= (byte & 0x7f) << (7 * count);
      if (byte < 0x80) return value;
    }
    throw new MalformedBytes("A varint is too long.");
  }

  uint32(): number {
    const value = this.number();
    if (value > MAX_UINT32) throw new Error("A number is above 32 bits.");
    return value;
  }

  /** Reads a zigzag-encoded signed integer, as written by {@link ByteWriter.zigzag}. */
  zigzag(): number {
    const value = this.uint32();
    return (value >>> 1) ^ -(value & 1);
  }

  /** A signed little-endian 32-bit integer. */
  fixed32(): number {
    const at = this.position;
    this.#advance(4);
    const { bytes } = this;
    return (
      (bytes[at] ?? 0) |
      ((bytes[at + 1] ?? 0) << 8) |
      ((bytes[at + 2] ?? 0) << 16) |
      ((bytes[at + 3] ?? 0) << 24)
    );
  }

  /** Reads a length prefix. Throws if the length exceeds the rest of the message. */
  size(): number {
    const size = this.number();
    if (size > this.#length - this.position) throw new MalformedBytes("A field is cut off.");
    return size;
  }

  /** Reads `size` bytes as UTF-8 text. */
  text(size: number): string {
    const start = this.position;
    this.#advance(size);
    const short = size <= MAX_SHORT_TEXT ? this.#shortAscii(start, size) : undefined;
    return short ?? UTF8.decode(this.bytes.subarray(start, start + size));
  }

  /** Reads `size` bytes as a Latin-1 string, which takes less memory than a typed array. */
  latin1(size: number): string {
    this.#text ??= Buffer.from(this.bytes.buffer, this.bytes.byteOffset, this.#length);
    this.#advance(size);
    return this.#text.toString("latin1", this.position - size, this.position);
  }

  /** Returns the next `size` bytes without copying. Do not keep the view, because it keeps the whole buffer alive. */
  view(size: number): Uint8Array {
    const start = this.position;
    this.#advance(size);
    return this.bytes.subarray(start, start + size);
  }

  /**
   * Returns a copy of the next `size` bytes. Use it for data that is kept, because a view would keep the whole receive
   * buffer alive.
   */
  copy(size: number): Uint8Array {
    return new Uint8Array(this.view(size));
  }

  /** Skips the content of an unknown field. */
  skip(tag: number): void {
    const wireType = tag & 7;
    if (tag < 8 || tag > MAX_UINT32) throw new MalformedBytes("A field's number is out of range.");
    if (wireType === 0) this.number();
    else if (wireType === 1) this.#advance(8);
    else if (wireType === 2) this.#advance(this.size());
    else if (wireType === 5) this.#advance(4);
    // Protobuf groups (wire types 3 and 4) are deprecated, and not supported here.
    else throw new MalformedBytes("A field has an unknown wire type.");
  }

  /**
   * Throws unless the reader is exactly at `end`. Call it after a message's last field, to detect a field that overruns
   * the message.
   */
  expectEnd(end: number): void {
    if (this.position !== end) throw new MalformedBytes("A field goes beyond its message.");
  }

  /** Decodes ASCII text. Returns undefined for any other text. */
  #shortAscii(start: number, size: number): string | undefined {
    const codes = CODES_BY_LENGTH[size] as number[];
    for (let index = 0; index < size; index += 1) {
      const code = this.bytes[start + index] ?? 0;
      if (code > 0x7f) return undefined;
      codes[index] = code;
    }
    return String.fromCharCode.apply(undefined, codes);
  }

  #next(): number {
    if (this.position >= this.#length) throw new MalformedBytes("The message is cut off.");
    return this.bytes[this.position++] ?? 0;
  }

  #advance(bytes: number): void {
    if (bytes > this.#length - this.position) throw new MalformedBytes("The message is cut off.");
    this.position += bytes;
  }
}
