// How many members fit into one answer, however much metadata they have.

import type { MemberDetail } from "gossip/internal/peer.js";

/** What a member takes without its name and its metadata, about. */
const MEMBER_BYTES = 200;
/** A code unit of a string in UTF-8, at most. */
const MOST_UNIT_BYTES = 3;

/** At least one part, each of members that take no more than that together, unless one alone does. */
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

/** No fewer bytes than the member takes; counted in full only where it may be many. */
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
