// The hash of a record. Fingerprints sum these hashes, and exchanges identify records by them.

import { hashLanes, LaneHash } from "../../../base/core/fingerprint.js";
import { compareKeys } from "./info-order.js";
import { agreedMetadata, type MemberRecord } from "./member-record.js";
import { checkOf, type SketchItem } from "./sketch.js";

/** A record's contribution to a digest. */
interface HashedRecord {
  /** Four 32-bit numbers. Not a typed array, which would take three times the memory. */
  readonly lanes: readonly number[];
  readonly item: SketchItem;
  /** The size charged for the application's data in the record. */
  readonly payloadBytes: number;
}

/** The charge for a metadata key on top of its bytes: about the memory that it takes once decoded. */
export const KEY_COST_BYTES = 256;

/** Records are immutable, and one is summed in many lists. */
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

/** A name without metadata is hashed as it is, unless it could be mistaken for the JSON of an info with metadata. */
function isPlain(record: MemberRecord): boolean {
  return agreedMetadata(record).size === 0 && !record.name.startsWith("[");
}

/**
 * Hashes the info as JSON text, with strings prefixed by `s`, and bytes in hexadecimal prefixed by `b`. The text is
 * never built, because it would take several times the memory of the record.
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
