// Tells a legacy peer's record from ours by its version, since the legacy protocol has no field for that.

import type { PeerRecord } from "./record.js";

/** A legacy peer counts from 0 at each start; our versions start at the seconds since 2024, or here. */
export const LEGACY_VERSION_END = 2 ** 24;

/** True for what a legacy peer lists of an address that has answered a ping, and of which it heard nothing. */
export function isUnwritten({ version, name }: PeerRecord): boolean {
  return version === 0 && name === "";
}

/**
 * True when a legacy peer may have written `said` of itself, at an address where we hold one of our kind:
 * that one has ended, and a legacy peer was started in its place. What merely answered a ping is held by
 * legacy peers at version 0, whoever it is.
 */
export function mayHaveReplaced(said: PeerRecord, held: PeerRecord): boolean {
  return !said.deleted && said.version > 0 && mayBeLegacy(said) && !mayBeLegacy(held);
}

/** True when the record may be a legacy peer's own. One of our kind has a far higher version. */
export function mayBeLegacy(record: PeerRecord): boolean {
  return record.version < LEGACY_VERSION_END;
}
