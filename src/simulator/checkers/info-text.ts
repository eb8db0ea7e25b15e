// Serialises a member's info to one string, so that the checkers can compare infos. It does not use the membership
// protocol's own hashes or ordering, because those are under test.

import type { MetadataValue } from "../../base/core/members/record.js";
import type { MemberRecord, MetadataEntry } from "../../membership/core/table/member-record.js";

/** A cache of the serialised infos. Records are immutable, and each is compared many times. */
const TEXTS = new WeakMap<MemberRecord, string>();

/**
 * Returns the same string for equal infos, regardless of key order. For a dead member only the name is included,
 * because peers need not agree on its metadata.
 */
export function infoText(record: MemberRecord): string {
  const metadata = record.status === "live" ? record.metadata : new Map<string, MetadataEntry>();
  // A name without metadata is used as it is, unless it could be mistaken for the JSON of an info with metadata.
  if (metadata.size === 0 && !record.name.startsWith("[")) return record.name;
  let text = TEXTS.get(record);
  if (text === undefined) {
    const entries = Array.from(metadata, ([key, { value }]) => [key, valueText(value)]);
    entries.sort(([a = ""], [b = ""]) => (a < b ? -1 : 1));
    text = JSON.stringify([record.name, entries]);
    TEXTS.set(record, text);
  }
  return text;
}

/** Serialises a metadata value, with a prefix so that a string never equals a byte array. */
function valueText(value: MetadataValue): string {
  if (typeof value === "string") return `s${value}`;
  return `b${Array.from(value, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}
