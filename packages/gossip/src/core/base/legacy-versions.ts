// What tells an original's record from one of our kind, in a dialect that has no field for it.

import type { PeerRecord } from "./record.js";

/** An original counts from 0 at each start; our versions start at the seconds since 2024, or here. */
export const ORIGINAL_VERSION_END = 2 ** 24;

/** True for what an original lists of an address that has answered a ping, and of which it heard nothing. */
export function isUnwritten({ version, name }: PeerRecord): boolean {
  return version === 0 && name === "";
}

/**
 * True when an original may have written `said` of itself, at an address where we hold one of our kind:
 * that one has ended, and an original was started in its place. What merely answered a ping is held by
 * originals at version 0, whoever it is.
 */
export function mayHaveReplaced(said: PeerRecord, held: PeerRecord): boolean {
  return !said.deleted && said.version > 0 && mayBeOriginals(said) && !mayBeOriginals(held);
}

/** True when the record may be an original's own. One of our kind has a far higher version. */
export function mayBeOriginals(record: PeerRecord): boolean {
  return record.version < ORIGINAL_VERSION_END;
}
