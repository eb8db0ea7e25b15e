// Bounds the wire size of records, and splits them into frames that any receiver accepts.

import type { Limits } from "../../../base/core/limits.js";
import { MAX_OWN_VALUE_BYTES, OWN_KEYS } from "../table/availability.js";
import type { MemberRecord } from "../table/member-record.js";

/**
 * The maximum bytes of records in one frame, unless a single record is larger. Every receiver accepts more (see
 * `linkMessageBytes`), but small frames let other frames be interleaved.
 */
export const FRAME_BYTES = 32_768;
/** The size of the longest frame with application messages. Every peer accepts it, whatever its limits. */
export const LONG_FRAME_BYTES = 65_536;

/** The index range of the records that go in one frame. */
export interface FrameBatch {
  readonly begin: number;
  readonly end: number;
}

/** Splits a list into frames. An empty list yields one empty frame. */
export function* frameBatches(
  records: readonly MemberRecord[],
  mostRecords: number,
): Generator<FrameBatch> {
  let begin = 0;
  let bytes = 0;
  for (const [index, record] of records.entries()) {
    const recordBytes = maxBytesOf(record);
    const isFull = index - begin >= mostRecords || bytes + recordBytes > FRAME_BYTES;
    if (isFull && index > begin) {
      yield { begin, end: index };
      [begin, bytes] = [index, 0];
    }
    bytes += recordBytes;
  }
  yield { begin, end: records.length };
}

/**
 * Upper bounds on the encoding overhead in bytes. `RECORD_BYTES` is per member record, `NOTE_BYTES` per note of who
 * declared the member failed, and `KEY_BYTES` per metadata key.
 */
const RECORD_BYTES = 64;
const NOTE_BYTES = 8;
const KEY_BYTES = 16;
/** The size of a record with the longest address and the package's reserved keys, but no name or other metadata. */
const LONGEST_HEAD_BYTES = 512 + OWN_KEYS.length * MAX_OWN_VALUE_BYTES;
/** The maximum number of UTF-8 bytes per UTF-16 code unit. */
const MOST_UNIT_BYTES = 3;

/** An upper bound on a record's size on the wire. */
export function maxBytesOf(
  record: MemberRecord & { readonly deletedKeys?: readonly string[] },
): number {
  const { address, name, metadata, deletedKeys = [] } = record;
  let bytes = RECORD_BYTES + address.length + MOST_UNIT_BYTES * name.length;
  if (record.failureNote !== undefined) bytes += NOTE_BYTES + record.failureNote.by.length;
  for (const [key, { value }] of metadata) {
    const valueBytes = typeof value === "string" ? MOST_UNIT_BYTES * value.length : value.length;
    bytes += KEY_BYTES + MOST_UNIT_BYTES * key.length + valueBytes;
  }
  for (const key of deletedKeys) bytes += KEY_BYTES + MOST_UNIT_BYTES * key.length;
  return bytes;
}

/**
 * The maximum size of a frame that we accept on a link. It never falls below a fixed minimum, however low
 * `maxMessageBytes` is, because senders do not know our setting.
 */
export function linkMessageBytes(
  limits: Pick<Limits, "maxMessageBytes" | "maxMetadataBytes" | "maxMetadataKeys" | "maxNameBytes">,
): number {
  return Math.max(
    limits.maxMessageBytes,
    LONG_FRAME_BYTES,
    FRAME_BYTES + longestRecordBytes(limits),
  );
}

/** An upper bound on the size of the longest record that these limits allow. */
export function longestRecordBytes(
  limits: Pick<Limits, "maxMetadataBytes" | "maxMetadataKeys" | "maxNameBytes">,
): number {
  const { maxMetadataBytes, maxMetadataKeys, maxNameBytes } = limits;
  return LONGEST_HEAD_BYTES + maxNameBytes + maxMetadataBytes + KEY_BYTES * maxMetadataKeys;
}
