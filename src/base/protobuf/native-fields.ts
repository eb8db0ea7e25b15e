// Reads the fields of a small message before its type is known.

import type { ByteReader } from "./byte-reader.js";

/** The highest field number that is read. Higher numbers can only come from later releases, and are skipped. */
const MAX_FIELD = 15;
const NO_FIELDS: readonly number[] = new Array<number>(MAX_FIELD + 1).fill(0);
const MAX_UINT32 = 2 ** 32 - 1;

/** The fields of one message. If a field occurs twice, the last one wins. */
export class NativeFields {
  readonly #reader: ByteReader;
  readonly #start: number;
  readonly #end: number;
  readonly #numbers = NO_FIELDS.slice();
  /**
   * The offset of each length-delimited field's length prefix. 0 marks an absent field; it is never a real offset,
   * because a tag precedes the length.
   */
  readonly #starts = NO_FIELDS.slice();

  constructor(reader: ByteReader, end: number) {
    this.#reader = reader;
    this.#start = reader.position;
    this.#end = end;
    while (reader.position < end) this.#read(reader.number());
    reader.expectEnd(end);
  }

  /** Returns the varint field with this tag, or 0 if it is absent. */
  number(tag: number): number {
    return this.#numbers[tag >>> 3] ?? 0;
  }

  uint32(tag: number): number {
    const value = this.number(tag);
    if (value > MAX_UINT32) throw new Error("A number is above 32 bits.");
    return value;
  }

  safeInteger(tag: number): number {
    const value = this.number(tag);
    if (!Number.isSafeInteger(value)) throw new Error("A number is above 2^53.");
    return value;
  }

  flag(tag: number): boolean {
    return this.number(tag) !== 0;
  }

  text(tag: number): string {
    const end = this.begin(tag);
    return end === undefined ? "" : this.#reader.text(end - this.#reader.position);
  }

  /** Returns the content of a bytes field as a view into the message, without copying. */
  view(tag: number): Uint8Array {
    const end = this.begin(tag) ?? this.#reader.position;
    return this.#reader.view(end - this.#reader.position);
  }

  /**
   * Calls `visit` for each occurrence of a repeated field, with the reader positioned at its content. Stops when
   * `visit` returns false.
   */
  each(tag: number, visit: (reader: ByteReader, end: number) => boolean): void {
    const reader = this.#reader;
    for (let next = this.#start; next < this.#end;) {
      reader.position = next;
      const found = reader.number();
      if (found === tag) {
        next = reader.size() + reader.position;
        if (!visit(reader, next)) return;
      } else {
        reader.skip(found);
        next = reader.position;
      }
    }
  }

  /**
   * Positions the reader at a field's content, and returns the content's end offset. Returns undefined if the field is
   * absent.
   */
  begin(tag: number): number | undefined {
    const start = this.#starts[tag >>> 3] ?? 0;
    if (start === 0) return undefined;
    this.#reader.position = start;
    return this.#reader.size() + this.#reader.position;
  }

  #read(tag: number): void {
    const reader = this.#reader;
    const field = tag >>> 3;
    const wireType = tag & 7;
    if (field === 0 || field > MAX_FIELD || (wireType !== 0 && wireType !== 2)) {
      reader.skip(tag);
    } else if (wireType === 0) {
      this.#numbers[field] = reader.number();
    } else {
      this.#starts[field] = reader.position;
      reader.skip(tag);
    }
  }
}
