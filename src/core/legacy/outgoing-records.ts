// Selects the records to send: our own and the live members'. Each of those has answered us, so we never send a
// peer after an address that may be silent or invented.

import { mayBeLegacy, mayHaveReplaced } from "../base/legacy-versions.js";
import type { PeerRecord } from "../base/record.js";
import type { MemberTable } from "./legacy-table.js";
import type { Natives } from "./natives.js";

/**
 * What goes to an address that we dial. Never its own record: only a peer itself writes that, and an
 * legacy peer would take ours for it. An address that is no live member may be the alias of any legacy peer,
 * also of one that was started where a peer of our kind has just crashed: it hears of nobody but us.
 */
export function recordsFor(
  address: string,
  own: PeerRecord,
  members: MemberTable,
  natives?: Natives,
): readonly PeerRecord[] {
  const sent = [own];
  if (members.live(address) === undefined) return sent;
  members.appendRecords(sent, (record) => record.address === address);
  appendNatives(sent, natives, (native) => native === address);
  return sent;
}

/**
 * The answer to a caller that we do not know and that sent `records`. It may be any legacy peer among
 * those that it sends at an older version than ours, started anew and counting from 0; what we hold of
 * these addresses is withheld, since the caller would take it for its own record. Where one of our kind
 * was there until just now, it hears of nobody but us: the other legacy peers would tell it the same.
 */
export function answerTo(
  records: readonly PeerRecord[],
  own: PeerRecord,
  members: MemberTable,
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
  const sent = [own];
  members.appendRecords(sent, ({ address }) => withheld.has(address));
  appendNatives(sent, natives, (native) => withheld.has(native));
  return sent;
}

function appendNatives(
  sent: PeerRecord[],
  natives: Natives | undefined,
  isWithheld: (address: string) => boolean,
): void {
  for (const record of natives?.records() ?? []) if (!isWithheld(record.address)) sent.push(record);
}
