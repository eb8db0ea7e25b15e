// The packed format for transferring a shard's values to another member (a resync). The values are copied as bytes from
// the sender's off-heap memory to the receiver's, without creating objects or strings. The format is described at
// `Store.packed_values` in proto/gossip/v1/gossip.proto.
//
// Invariant: bytes that pass `checkPacked` unpack to records that would also have been valid if sent individually.

import { MAX_KEY_BYTES } from "../../../base/core/payload.js";
import type { PackedValues } from "../model/store-frames.js";
import { MAX_VALUE_BYTES, shifted } from "../model/store-frames.js";
import * as cells from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";

/** The byte offsets of the fields within one packed value. */
const AT = {
  keyLength: 0,
  valueLength: 2,
  stamp: 6,
  touched: 14,
  term: 22,
  guessedSince: 30,
  expiry: 38,
  used: 46,
  key: 54,
} as const;
/**
 * The maximum length of a packed key, in characters. It is half of the limit in UTF-8 bytes, because a Latin-1
 * character takes up to two bytes in UTF-8.
 */
const MAX_KEY_LENGTH = MAX_KEY_BYTES / 2;

/**
 * Whether a record can be sent as raw bytes when its shard is transferred to another member. False for tombstones, for
 * values written by library version 0.3.0 (whose `term` is 0), and for keys that are very long or not in Latin-1.
 */
export function isPackable(slabs: Slabs, cell: Address): boolean {
  const shape = slabs.integer(cell, cells.KEY_SHAPE);
  if ((shape & 1) !== 0 || shape >> 1 > MAX_KEY_LENGTH) return false;
  return cells.kindIn(slabs, cell) === 0 && slabs.float(cell, cells.TERM) !== 0;
}

export function packedBytesOf(slabs: Slabs, cell: Address): number {
  return AT.key + cells.keyLengthIn(slabs, cell) + cells.valueLengthIn(slabs, cell);
}

export function pack(slabs: Slabs, all: readonly Address[], size: number): PackedValues {
  const bytes = new Uint8Array(size);
  const view = viewOf(bytes);
  let at = 0;
  for (const cell of all) {
    const { floats, buffer } = slabs.slabOf(cell);
    const start = slabs.startOf(cell);
    const keyLength = cells.keyLengthIn(slabs, cell);
    const valueLength = cells.valueLengthIn(slabs, cell);
    view.setUint16(at + AT.keyLength, keyLength, true);
    view.setUint32(at + AT.valueLength, valueLength, true);
    for (let field = AT.stamp, index = (start >> 3) + cells.STAMP; field < AT.key; field += 8)
      view.setFloat64(at + field, floats[index++] as number, true);
    bytes.set(
      new Uint8Array(buffer, start + cells.HEAD_BYTES, keyLength + valueLength),
      at + AT.key,
    );
    at += AT.key + keyLength + valueLength;
  }
  return { bytes, count: all.length, shiftMs: 0 };
}

/**
 * Validates values that arrived as raw bytes in a shard transfer. Throws if a value is malformed, or has a timestamp
 * above `highestStamp`.
 */
export function checkPacked(bytes: Uint8Array, highestStamp: number): PackedValues {
  const view = viewOf(bytes);
  let count = 0;
  for (let at = 0; at !== bytes.length; count += 1) {
    if (at + AT.key > bytes.length || !isValid(view, at, highestStamp))
      throw new Error("A packed value of a store is invalid.");
    at +=
      AT.key + view.getUint16(at + AT.keyLength, true) + view.getUint32(at + AT.valueLength, true);
  }
  return { bytes, count, shiftMs: 0 };
}

function isValid(view: DataView, at: number, highestStamp: number): boolean {
  const keyLength = view.getUint16(at + AT.keyLength, true);
  const valueLength = view.getUint32(at + AT.valueLength, true);
  if (keyLength < 1 || keyLength > MAX_KEY_LENGTH) return false;
  // A value has one extra byte at the start, which identifies its encoding.
  if (valueLength < 1 || valueLength > 1 + MAX_VALUE_BYTES) return false;
  for (let field: number = AT.stamp; field < AT.key; field += 8) {
    const number = view.getFloat64(at + field, true);
    const least = field === AT.stamp || field === AT.term ? 1 : 0;
    const most = field <= AT.touched ? highestStamp : Number.MAX_SAFE_INTEGER;
    if (!Number.isInteger(number) || number < least || number > most) return false;
  }
  return true;
}

/**
 * Copies each packed value into a newly allocated block of off-heap memory (a cell), and returns the addresses. The
 * cells have no hashes yet, and are not in any list.
 */
export function unpack(slabs: Slabs, { bytes, shiftMs }: PackedValues, owner: number): Address[] {
  const { buffer, byteOffset } = bytes;
  const view = viewOf(bytes);
  const all: Address[] = [];
  for (let at = 0; at < bytes.length;) {
    const keyLength = view.getUint16(at + AT.keyLength, true);
    const valueLength = view.getUint32(at + AT.valueLength, true);
    const content = new Uint8Array(buffer, byteOffset + at + AT.key, keyLength + valueLength);
    const cell = slabs.allocate(cells.HEAD_BYTES + content.length, owner);
    const { floats, page } = slabs.slabOf(cell);
    const start = slabs.startOf(cell);
    slabs.setInteger(cell, cells.KEY_SHAPE, 2 * keyLength);
    slabs.setInteger(cell, cells.VALUE_SHAPE, 4 * valueLength);
    for (let field = AT.stamp, index = (start >> 3) + cells.STAMP; field < AT.key; field += 8)
      floats[index++] = view.getFloat64(at + field, true);
    floats[(start >> 3) + cells.EXPIRY] = shifted(view.getFloat64(at + AT.expiry, true), shiftMs);
    page.bytes.set(content, start + cells.HEAD_BYTES);
    all.push(cell);
    at += AT.key + content.length;
  }
  return all;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
