// Breaks the tie when two processes at one address publish different info at the same version. Any total order works,
// as long as all peers use it. The comparison does not serialize the metadata, which may be large.

import type { MetadataValue } from "../../../base/core/members/record.js";
import type { KeyAndEntry, MemberRecord } from "./member-record.js";

/**
 * Orders two member records by name and metadata. Returns 0 if both are equal. The order of the metadata keys does not
 * matter.
 */
export function compareContent(a: MemberRecord, b: MemberRecord): number {
  if (a.name !== b.name) return a.name < b.name ? -1 : 1;
  if (a.metadata === b.metadata) return 0;
  if (a.metadata.size !== b.metadata.size) return a.metadata.size - b.metadata.size;
  if (a.metadata.size === 0) return 0;
  const theirs = Array.from(b.metadata).sort(compareKeys);
  for (const [index, ours] of Array.from(a.metadata).sort(compareKeys).entries()) {
    const other = theirs[index];
    const order = other === undefined ? 1 : compareKeys(ours, other) || compareValues(ours, other);
    if (order !== 0) return order;
  }
  return 0;
}

/** Orders entries by their keys. */
export function compareKeys([a]: KeyAndEntry, [b]: KeyAndEntry): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** Orders two entries by value. A string never equals a byte array. */
function compareValues([, { value: a }]: KeyAndEntry, [, { value: b }]: KeyAndEntry): number {
  if (typeof a !== "string" && typeof b !== "string") return compareBytes(a, b);
  if (a === b) return 0;
  if (typeof a !== typeof b) return typeof a === "string" ? 1 : -1;
  return a < b ? -1 : 1;
}

function compareBytes(
  a: Exclude<MetadataValue, string>,
  b: Exclude<MetadataValue, string>,
): number {
  if (a.length !== b.length) return a.length - b.length;
  for (let index = 0; index < a.length; index += 1) {
    const order = (a[index] ?? 0) - (b[index] ?? 0);
    if (order !== 0) return order;
  }
  return 0;
}
