// How many bytes a member record takes on the wire at most, and so how long a frame may be.

import type { Limits } from "../base/limits.js";
import { FRAME_BYTES } from "../replication/frame-batches.js";
import { MAX_OWN_VALUE_BYTES, OWN_KEYS } from "./availability.js";
import type { MemberRecord } from "./member-record.js";

/** What a record takes beside its texts, and each key of its metadata: more than the wire ever needs. */
const RECORD_BYTES = 64;
const KEY_BYTES = 16;
/** A record with the longest address, without name and metadata, but for what the package says there itself. */
const LONGEST_HEAD_BYTES = 512 + OWN_KEYS.size * MAX_OWN_VALUE_BYTES;
/** A code unit of a string in UTF-8, at most. */
const MOST_UNIT_BYTES = 3;

/** No fewer bytes than a record takes on the wire. */
export function mostBytesOf(
  record: MemberRecord & { readonly deletedKeys?: readonly string[] },
): number {
  const { address, name, metadata, deletedKeys = [] } = record;
  let bytes = RECORD_BYTES + address.length + MOST_UNIT_BYTES * name.length;
  for (const [key, { value }] of metadata) {
    const valueBytes = typeof value === "string" ? MOST_UNIT_BYTES * value.length : value.length;
    bytes += KEY_BYTES + MOST_UNIT_BYTES * key.length + valueBytes;
  }
  for (const key of deletedKeys) bytes += KEY_BYTES + MOST_UNIT_BYTES * key.length;
  return bytes;
}

/** How long a frame may be that a link takes, be `maxMessageBytes` as low as it may: who sends one does not know it. */
export function linkMessageBytes(
  limits: Pick<Limits, "maxMessageBytes" | "maxMetadataBytes" | "maxMetadataKeys" | "maxNameBytes">,
): number {
  return Math.max(limits.maxMessageBytes, FRAME_BYTES + longestRecordBytes(limits));
}

/** No fewer bytes than the longest record takes that these limits allow. */
export function longestRecordBytes(
  limits: Pick<Limits, "maxMetadataBytes" | "maxMetadataKeys" | "maxNameBytes">,
): number {
  const { maxMetadataBytes, maxMetadataKeys, maxNameBytes } = limits;
  return LONGEST_HEAD_BYTES + maxNameBytes + maxMetadataBytes + KEY_BYTES * maxMetadataKeys;
}
