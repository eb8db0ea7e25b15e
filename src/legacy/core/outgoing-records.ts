// Selects the records to send: our own and those of the live members. Every live legacy member has answered us, so an
// unresponsive or forged address from a legacy peer's list is not passed on.

import { mayBeLegacy, mayHaveReplaced } from "../../base/core/members/legacy-versions.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import type { LegacyTable } from "./legacy-table.js";
import type { Natives } from "./natives.js";

/**
 * Returns the records to send to an address that we dial. The target's own record is omitted, because a legacy peer
 * would overwrite its own record with our copy.
 *
 * An address that is not a live member is sent only our own record. It may be an alias of any legacy peer, including
 * one that has just replaced a crashed peer of this library, so we cannot know which record to omit.
 */
export function recordsFor(
  address: string,
  own: PeerRecord,
  members: LegacyTable,
  natives?: Natives,
): readonly PeerRecord[] {
  if (members.live(address) === undefined) return [own];
  return listExcept((each) => each === address, own, members, natives);
}

/**
 * Returns the records with which to answer an inbound exchange. `records` are those that the caller sent; the legacy
 * protocol does not identify the caller.
 *
 * If the caller lists a legacy peer at an older version than we have stored, that peer may be the caller itself,
 * restarted at version 0. We omit our record of that peer, because the caller would overwrite its own record with our
 * stale copy.
 *
 * If our stored record for that address is a native peer's, and the caller lists it as live at a version above 0, we
 * answer with only our own record. Otherwise the caller would learn of the other legacy peers and contact them, and
 * they would send it the stale record.
 */
export function answerTo(
  records: readonly PeerRecord[],
  own: PeerRecord,
  members: LegacyTable,
  natives?: Natives,
): readonly PeerRecord[] {
  const withheld = new Set<string>();
  for (const record of records) {
    if (!mayBeLegacy(record)) continue;
    const held = natives?.recordOf(record.address) ?? members.live(record.address)?.claim.record;
    if (held === undefined || held.version <= record.version) continue;
    if (mayHaveReplaced(record, held)) return [own];
    withheld.add(record.address);
  }
  return listExcept((address) => withheld.has(address), own, members, natives);
}

function listExcept(
  isWithheld: (address: string) => boolean,
  own: PeerRecord,
  members: LegacyTable,
  natives: Natives | undefined,
): PeerRecord[] {
  const sent = [own];
  members.appendRecords(sent, ({ address }) => isWithheld(address));
  for (const record of natives?.records() ?? []) if (!isWithheld(record.address)) sent.push(record);
  return sent;
}
