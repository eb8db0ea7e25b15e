// Hashes a member record. A member list's fingerprint is the sum of its records' hashes, and anti-entropy exchanges
// identify records by their hashes.

import { hashLanes, LaneHash } from "../../../base/core/members/fingerprint.js";
import { compareKeys } from "./info-order.js";
import { agreedMetadata, type MemberRecord } from "./member-record.js";
import { checkOf, type SketchItem } from "./sketch.js";

/**
 * The hash and size of one member record. The membership table sums these values over all records, so that peers can
 * compare their tables.
 */
interface HashedRecord {
  /**
   * The 128-bit hash, as four 32-bit numbers. It is a plain array, because a typed array would take three times the
   * memory.
   */
  readonly lanes: readonly number[];
  readonly item: SketchItem;
  /** The size of the record's metadata, as charged against the metadata budget. */
  readonly payloadBytes: number;
}

/**
 * The number of bytes that each metadata key counts against `maxMetadataOfAllBytes`, in addition to the lengths of the
 * key and its value. It is roughly the memory that a decoded key takes.
 */
export const KEY_COST_BYTES = 256;

/** Caches the hash of each record. Records are immutable, and the same record may be in many member lists. */
const HASHES = new WeakMap<MemberRecord, HashedRecord>();

/** Hashes the fields of a record that peers must agree on. */
export function hashOf(record: MemberRecord): HashedRecord {
  let hashed = HASHES.get(record);
  if (hashed === undefined) {
    const { address, generation, incarnation, version, status } = record;
    const head = `${address}\0${generation}\0${incarnation}\0${version}\0${status}\0`;
    hashed = isPlain(record) ? hashedOf(hashLanes(head + record.name), 0) : hashAll(head, record);
    HASHES.set(record, hashed);
  }
  return hashed;
}

/**
 * Whether the record's name can be hashed as plain text, instead of as JSON together with the metadata. The record must
 * have no metadata, and its name must not start with `[`, as that JSON does.
 */
function isPlain(record: MemberRecord): boolean {
  return agreedMetadata(record).size === 0 && !record.name.startsWith("[");
}

/**
 * Hashes a record, with its name and metadata encoded as JSON text. String values are prefixed by `s`, and byte values
 * are written in hexadecimal and prefixed by `b`. The text is hashed piece by piece, because the whole text would take
 * several times the memory of the record.
 */
function hashAll(head: string, record: MemberRecord): HashedRecord {
  const hash = new LaneHash();
  hash.add(`${head}[${JSON.stringify(record.name)},[`);
  let bytes = 0;
  let separator = "";
  for (const [key, { value }] of Array.from(agreedMetadata(record)).sort(compareKeys)) {
    bytes += KEY_COST_BYTES + key.length + value.length;
    hash.add(`${separator}[${JSON.stringify(key)},`);
    if (typeof value === "string") hash.add(JSON.stringify(`s${value}`));
    else {
      hash.add('"b');
      hash.addHex(value);
      hash.add('"');
    }
    hash.add("]");
    separator = ",";
  }
  hash.add("]]");
  return hashedOf(hash.lanes, bytes);
}

function hashedOf(
  lanes: readonly [number, number, number, number],
  payloadBytes: number,
): HashedRecord {
  const [high, low] = [lanes[0] | 0, lanes[1] | 0];
  return { lanes, item: { high, low, check: checkOf(high, low) }, payloadBytes };
}
