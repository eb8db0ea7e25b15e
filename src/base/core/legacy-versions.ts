// Distinguishes a legacy peer's record from ours by its version, since the legacy protocol has no field for that.

import type { PeerRecord } from "./record.js";

/** A legacy peer counts from 0 at each start. Our versions start at the seconds since 2024, and never below this. */
export const LEGACY_VERSION_END = 2 ** 24;

/** True for the placeholder that a legacy peer lists for an address that has only answered a ping. */
export function isUnwritten({ version, name }: PeerRecord): boolean {
  return version === 0 && name === "";
}

/**
 * True if `said` may come from a legacy peer that has replaced the native peer that we hold at this address. Version 0
 * proves nothing: legacy peers use it for any address that merely answered a ping.
 */
export function mayHaveReplaced(said: PeerRecord, held: PeerRecord): boolean {
  return !said.deleted && said.version > 0 && mayBeLegacy(said) && !mayBeLegacy(held);
}

/** True if the record may be a legacy peer's own. A native peer has a far higher version. */
export function mayBeLegacy(record: PeerRecord): boolean {
  return record.version < LEGACY_VERSION_END;
}
