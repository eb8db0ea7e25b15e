// The layout of a record in its block of off-heap memory (its cell): eight integers, six floats, the key and the value.

import { hashBytes } from "../../../base/core/members/fingerprint.js";
import type { RecordName } from "../model/store-frames.js";
import type { RecordVersion, StoreRecord } from "../model/store-record.js";
import { ITEM_BYTES, lastChangeOf } from "../model/store-record.js";
import { classOf } from "./record-classes.js";
import type { Address, Slabs } from "./slabs.js";

export const STORED_KINDS = ["value", "deleted", "expired"] as const;
export type StoredKind = (typeof STORED_KINDS)[number];

// The indexes of a stored record's header fields, in units of 32-bit integers.
export const PREVIOUS = 1;
export const NEXT = 2;
export const NEXT_IN_BUCKET = 3;
export const BUCKET_HASH = 4;
export const KEY_HASH = 5;
/** The index of the header field that stores the key's length times two, plus one if the key is stored as UTF-16. */
export const KEY_SHAPE = 6;
/** The index of the header field that stores the value's length times four, plus the index of the record's kind. */
export const VALUE_SHAPE = 7;

// The indexes of a stored record's header fields, in units of 64-bit floats. The packed wire format has these fields in
// the same order.
export const STAMP = 4;
const TOUCHED = 5;
export const TERM = 6;
const GUESSED_SINCE = 7;
export const EXPIRY = 8;
export const USED = 9;

export const HEAD_BYTES = 80;
const NOT_LATIN1 = /[\u0100-\uffff]/;

export function cellBytesOf({ key, value = "" }: StoreRecord): number {
  return HEAD_BYTES + keyBytesOf(shapeOf(key)) + value.length;
}

export function writeKey(slabs: Slabs, cell: Address, key: string): void {
  const shape = shapeOf(key);
  slabs.setInteger(cell, KEY_SHAPE, shape);
  const page = slabs.pageOf(cell);
  const start = slabs.startOf(cell) + HEAD_BYTES;
  if (shape & 1) return page.write("utf16le", start, key);
  for (let index = 0; index < key.length; index += 1)
    page.bytes[start + index] = key.charCodeAt(index);
}

/**
 * Writes all of a record's fields except the key to the off-heap memory at `cell`, which must already contain the key.
 */
export function writeVersion(slabs: Slabs, cell: Address, record: StoreRecord): void {
  const { kind, value = "" } = record;
  const { floats, page } = slabs.slabOf(cell);
  const first = slabs.startOf(cell) >> 3;
  slabs.setInteger(cell, VALUE_SHAPE, 4 * value.length + STORED_KINDS.indexOf(kind as StoredKind));
  floats[first + STAMP] = record.stamp;
  floats[first + TOUCHED] = record.touched;
  floats[first + TERM] = record.term;
  floats[first + GUESSED_SINCE] = record.guessedSince;
  floats[first + EXPIRY] = record.expiresAtMs;
  floats[first + USED] = Math.max(record.used, lastChangeOf(record));
  if (value !== "") page.write("latin1", valueStartOf(slabs, cell), value);
}

export function keyIn(slabs: Slabs, cell: Address): string {
  const shape = slabs.integer(cell, KEY_SHAPE);
  const start = slabs.startOf(cell) + HEAD_BYTES;
  return slabs.pageOf(cell).read(encodingOf(shape), start, start + keyBytesOf(shape));
}

export function hasKey(slabs: Slabs, cell: Address, key: string): boolean {
  if (slabs.integer(cell, KEY_SHAPE) !== 2 * key.length) return keyIn(slabs, cell) === key;
  const { bytes } = slabs.pageOf(cell);
  const start = slabs.startOf(cell) + HEAD_BYTES;
  for (let index = 0; index < key.length; index += 1)
    if (bytes[start + index] !== key.charCodeAt(index)) return false;
  return true;
}

/** Returns at most the first `bytes` of the value. */
export function valueStartIn(slabs: Slabs, cell: Address, bytes: number): string {
  const start = valueStartOf(slabs, cell);
  return slabs
    .pageOf(cell)
    .read("latin1", start, start + Math.min(bytes, valueLengthIn(slabs, cell)));
}

export function classIn(slabs: Slabs, cell: Address): number {
  const { bytes } = slabs.pageOf(cell);
  const keyByte = bytes[slabs.startOf(cell) + HEAD_BYTES] as number;
  return classOf(keyByte, bytes[valueStartOf(slabs, cell)] as number);
}

/** Returns the record's kind as an index into {@link STORED_KINDS}. */
export function kindIn(slabs: Slabs, cell: Address): number {
  return slabs.integer(cell, VALUE_SHAPE) & 3;
}

export function recordIn(slabs: Slabs, cell: Address, shard: number, key: string): StoreRecord {
  const { floats, page } = slabs.slabOf(cell);
  const first = slabs.startOf(cell) >> 3;
  const shape = slabs.integer(cell, VALUE_SHAPE);
  const kind = STORED_KINDS[shape & 3] as StoredKind;
  const start = valueStartOf(slabs, cell);
  const end = start + (shape >> 2);
  const stamp = floats[first + STAMP] as number;
  const touched = floats[first + TOUCHED] as number;
  const used = floats[first + USED] as number;
  return {
    kind,
    shard,
    key,
    stamp,
    touched,
    used: used > Math.max(stamp, touched) ? used : 0,
    term: floats[first + TERM] as number,
    guessedSince: floats[first + GUESSED_SINCE] as number,
    value: kind === "value" ? page.read("latin1", start, end) : undefined,
    expiresAtMs: floats[first + EXPIRY] as number,
  };
}

export function versionIn(slabs: Slabs, cell: Address): RecordVersion {
  return {
    stamp: slabs.float(cell, STAMP),
    touched: slabs.float(cell, TOUCHED),
    term: slabs.float(cell, TERM),
  };
}

/** Returns the same size as `sizeOf` would for the cell's record. */
export function countedBytesIn(slabs: Slabs, cell: Address): number {
  return ITEM_BYTES + keyLengthIn(slabs, cell) + valueLengthIn(slabs, cell);
}

export function keyLengthIn(slabs: Slabs, cell: Address): number {
  return slabs.integer(cell, KEY_SHAPE) >> 1;
}

export function valueLengthIn(slabs: Slabs, cell: Address): number {
  return slabs.integer(cell, VALUE_SHAPE) >> 2;
}

/** Returns the same hash as `hashText` would for the cell's key, which must be in Latin-1. */
export function hashKeyIn(slabs: Slabs, cell: Address, seed: number): number {
  const start = slabs.startOf(cell) + HEAD_BYTES;
  return hashBytes(slabs.pageOf(cell).bytes, start, start + keyLengthIn(slabs, cell), seed) | 0;
}

export function nameIn(slabs: Slabs, cell: Address): RecordName {
  return {
    keyHash: slabs.integer(cell, KEY_HASH),
    digest: digestIn(slabs, cell),
    expiresAtMs: slabs.float(cell, EXPIRY),
  };
}

/**
 * Returns the record's hash, which goes into the checksum (digest) of the whole shard copy. The hash must match what
 * library version 0.3.0 computes.
 */
export function digestIn(slabs: Slabs, cell: Address): number {
  const keyHash = slabs.integer(cell, KEY_HASH);
  const version = (slabs.float(cell, STAMP) | 0) ^ Math.imul(slabs.float(cell, TOUCHED) | 0, 31);
  return Math.imul(keyHash | 1, version ^ keyHash);
}

function valueStartOf(slabs: Slabs, cell: Address): number {
  return slabs.startOf(cell) + HEAD_BYTES + keyBytesOf(slabs.integer(cell, KEY_SHAPE));
}

function shapeOf(key: string): number {
  return 2 * key.length + Number(NOT_LATIN1.test(key));
}

function keyBytesOf(shape: number): number {
  return (shape >> 1) << (shape & 1);
}

function encodingOf(shape: number): "latin1" | "utf16le" {
  return shape & 1 ? "utf16le" : "latin1";
}
