// Encodes a stream's chunks as one sequence of bytes. Poll responses and stored parts may split the sequence at any
// offset, so a chunk may have any size.

/** One piece of a stream, as its producer gave it. */
export type Chunk = string | Uint8Array;

/** A chunk's header holds its size, and its kind in the two lowest bits. */
const HEADER_BYTES = 4;
/** A string with a lone surrogate is stored as UTF-16, because UTF-8 would replace the surrogate. */
const KINDS = ["utf8", "utf16le", "buffer", "bytes"] as const;

type Kind = (typeof KINDS)[number];

export class ChunkLog {
  #buffer = Buffer.alloc(0);
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  append(chunk: Chunk): void {
    const kind = kindOf(chunk);
    const size = sizeOf(chunk);
    const at = this.#extend(HEADER_BYTES + size);
    this.#buffer.writeUInt32LE(size * KINDS.length + KINDS.indexOf(kind), at);
    if (typeof chunk !== "string") this.#buffer.set(chunk, at + HEADER_BYTES);
    else this.#buffer.write(chunk, at + HEADER_BYTES, kind as BufferEncoding);
  }

  /** Appends a slice of another log. */
  appendSlice(bytes: Uint8Array): void {
    const at = this.#extend(bytes.length);
    this.#buffer.set(bytes, at);
  }

  slice(offset: number, maxBytes: number): Uint8Array {
    const from = this.#start + offset;
    return this.#buffer.subarray(from, Math.min(this.#end, from + maxBytes));
  }

  /** Removes and returns the first chunk, if all of it is there. */
  shift(): Chunk | undefined {
    if (this.length < HEADER_BYTES) return undefined;
    const header = this.#buffer.readUInt32LE(this.#start);
    const from = this.#start + HEADER_BYTES;
    const to = from + Math.floor(header / KINDS.length);
    if (to > this.#end) return undefined;
    this.#start = to;
    const kind = KINDS[header % KINDS.length];
    if (kind === "buffer") return Buffer.from(this.#buffer.subarray(from, to));
    if (kind === "bytes") return new Uint8Array(this.#buffer.subarray(from, to));
    return this.#buffer.toString(kind, from, to);
  }

  /** Makes the log longer, and returns the position of the new bytes in the buffer. */
  #extend(size: number): number {
    if (this.#end + size > this.#buffer.length) {
      const { length } = this;
      const larger = Buffer.allocUnsafe(Math.max(1_024, 2 * length, length + size));
      this.#buffer.copy(larger, 0, this.#start, this.#end);
      this.#buffer = larger;
      this.#start = 0;
      this.#end = length;
    }
    this.#end += size;
    return this.#end - size;
  }
}

export function sizeOf(chunk: Chunk): number {
  if (typeof chunk !== "string") return chunk.length;
  return Buffer.byteLength(chunk, kindOf(chunk) as BufferEncoding);
}

function kindOf(chunk: Chunk): Kind {
  if (typeof chunk === "string") return chunk.isWellFormed() ? "utf8" : "utf16le";
  return Buffer.isBuffer(chunk) ? "buffer" : "bytes";
}
