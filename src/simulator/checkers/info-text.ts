// A member's info as one string, for checkers. It is independent of the core's hashes and ordering.

import type { MetadataValue } from "../../base/core/record.js";
import type { MemberRecord, MetadataEntry } from "../../membership/core/table/member-record.js";

/** Records are immutable, and each is compared many times. */
const TEXTS = new WeakMap<MemberRecord, string>();

/** Equal for equal info, whatever the order of the keys. For a dead member, peers must agree only on the name. */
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

/** A value as text: strings and bytes never give the same. */
function valueText(value: MetadataValue): string {
  if (typeof value === "string") return `s${value}`;
  return `b${Array.from(value, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}
