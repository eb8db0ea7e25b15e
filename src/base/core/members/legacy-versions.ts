// Distinguishes the records of legacy peers from those of native peers (peers that run this library). The record's
// version number is the only clue, because the legacy protocol has no field for the peer's type.

import type { PeerRecord } from "./record.js";

/**
 * Versions below this value belong to legacy peers, which count from 0 at each start. A native peer's version starts at
 * the number of seconds since 2024, and is never below this value.
 */
export const LEGACY_VERSION_END = 2 ** 24;

/**
 * Whether the record is a placeholder (version 0, no name). A legacy peer lists such a placeholder for an address that
 * has answered a ping but has not sent its own record.
 */
export function isUnwritten({ version, name }: PeerRecord): boolean {
  return version === 0 && name === "";
}

/**
 * Whether a legacy peer may have taken over the address of a native peer. `held` is our stored record for the address,
 * and `said` is the record just received. Version 0 is no evidence, because legacy peers use it for any address that
 * has merely answered a ping.
 */
export function mayHaveReplaced(said: PeerRecord, held: PeerRecord): boolean {
  return !said.deleted && said.version > 0 && mayBeLegacy(said) && !mayBeLegacy(held);
}

/** Whether the record's version is low enough to come from a legacy peer. A native peer's version is always higher. */
export function mayBeLegacy(record: PeerRecord): boolean {
  return record.version < LEGACY_VERSION_END;
}
