// Reads the fields of one item (a message nested in a store frame). In every kind of item, field 3 is text, field 4 is
// bytes and all other fields are numbers, so one loop can read any item.

import { MAX_KEY_BYTES } from "../../base/core/payload.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { NativeFields } from "../../base/protobuf/native-fields.js";
import { MAX_VALUE_BYTES } from "../core/model/store-frames.js";

const TEXT_TAG = 0x1a;
const BYTES_TAG = 0x22;
const NUMBER_TAGS = { first: 0x08, last: 0x78 };
const MAX_ITEMS = 32_768;

/**
 * A reusable buffer for the fields of one message nested in a store frame. It is used instead of `NativeFields`, which
 * would allocate two arrays for each message.
 */
export class ItemFields {
  key = "";
  value: string | undefined;
  readonly #numbers = new Float64Array(16);

  number(tag: number): number {
    const value = this.#numbers[tag >>> 3] ?? 0;
    if (value > Number.MAX_SAFE_INTEGER) throw new Error("A number of a store is above 2^53.");
    // Convert small numbers to 32-bit integers. As floats, V8 would box them in every object that stores them.
    return value < 2 ** 30 ? value | 0 : value;
  }

  read(reader: ByteReader, end: number): void {
    const numbers = this.#numbers;
    this.key = "";
    this.value = undefined;
    for (let field = 0; field < numbers.length; field += 1) numbers[field] = 0;
    while (reader.position < end) {
      const tag = reader.number();
      if (tag === TEXT_TAG) this.key = reader.text(sizeUpTo(reader, MAX_KEY_BYTES));
      // A value has one extra byte at the start, which identifies its encoding.
      else if (tag === BYTES_TAG) this.value = reader.latin1(sizeUpTo(reader, 1 + MAX_VALUE_BYTES));
      else if (tag > NUMBER_TAGS.last || tag < NUMBER_TAGS.first || (tag & 7) !== 0)
        reader.skip(tag);
      else numbers[tag >>> 3] = reader.number();
    }
    reader.expectEnd(end);
  }
}

const LATEST = new ItemFields();

/**
 * Reads one nested message of a store frame into a shared buffer. The result is valid only until the next call of this
 * function.
 */
export function readItem(reader: ByteReader, end: number): ItemFields {
  LATEST.read(reader, end);
  return LATEST;
}

export function readAll<Part>(
  fields: NativeFields,
  tag: number,
  partOf: (item: ItemFields) => Part,
  most = MAX_ITEMS,
): Part[] {
  const parts: Part[] = [];
  if (fields.begin(tag) === undefined) return parts;
  fields.each(tag, (reader, end) => parts.push(partOf(readItem(reader, end))) <= most);
  checkItemCount(parts.length, most);
  return parts;
}

export function checkItemCount(count: number, most = MAX_ITEMS): void {
  if (count > most) throw new Error("A message of a store has too many items.");
}

function sizeUpTo(reader: ByteReader, most: number): number {
  const size = reader.size();
  if (size < 1 || size > most) throw new Error("A key or value of a store is empty or too long.");
  return size;
}
