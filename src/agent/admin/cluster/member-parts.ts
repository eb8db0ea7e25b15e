// Splits a member list into parts that each fit in one response.

import type { MemberDetail } from "gossip/internal/peer.js";

/** The approximate size of a member without its name and metadata. */
const MEMBER_BYTES = 200;
/** The maximum UTF-8 size of one UTF-16 code unit. */
const MOST_UNIT_BYTES = 3;

/**
 * Splits `members` into lists whose estimated size is at most `maxBytes`, and always yields at least one list. A list
 * exceeds that limit only if it has a single member.
 */
export function* inParts(
  members: readonly MemberDetail[],
  maxBytes: number,
): Generator<readonly MemberDetail[]> {
  let part: MemberDetail[] = [];
  let bytes = 0;
  for (const member of members) {
    const size = sizeOf(member, maxBytes);
    if (part.length > 0 && bytes + size > maxBytes) {
      yield part;
      part = [];
      bytes = 0;
    }
    part.push(member);
    bytes += size;
  }
  yield part;
}

/**
 * Estimates the member's encoded size in bytes. The size of short text is bounded from its length; only text that may
 * be large is measured exactly.
 */
function sizeOf({ info }: MemberDetail, maxBytes: number): number {
  const texts = [info.name];
  let bytes = MEMBER_BYTES;
  for (const [key, value] of Object.entries(info.metadata ?? {})) {
    texts.push(key);
    if (typeof value === "string") texts.push(value);
    else bytes += value.length;
  }
  const units = texts.reduce((sum, { length }) => sum + length, 0);
  if (MOST_UNIT_BYTES * units < maxBytes / 1_000) return bytes + MOST_UNIT_BYTES * units;
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), bytes);
}
