// Selects the records to send: our own and the live members'. Each of those has answered us, so we never send a
// peer after an address that may be silent or invented.

import { mayBeLegacy, mayHaveReplaced } from "../../base/core/legacy-versions.js";
import type { PeerRecord } from "../../base/core/record.js";
import type { LegacyTable } from "./legacy-table.js";
import type { Natives } from "./natives.js";

/**
 * The records for an address that we dial. Its own record is left out, because a legacy peer would adopt our copy. An
 * address that is not a live member gets only our record: it may be an alias of any legacy peer, even of one that has
 * just replaced a crashed peer of this library.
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
 * The answer to an anonymous caller that sent `records`. Any legacy peer that it lists at an older version than ours
 * may be the caller itself, restarted at version 0. Those records are withheld, because the caller would adopt our
 * copy. If such an address was just held by a peer of this library, the caller gets only our record: other legacy peers
 * would send it the old record too.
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
