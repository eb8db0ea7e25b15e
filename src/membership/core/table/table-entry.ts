// A peer's entry for one member.

import type { MemberRecord } from "./member-record.js";
import { type RingPositions, ringPositions } from "./rings.js";

/** An entry of a table; only the table changes it. */
export interface TableEntry {
  readonly address: string;
  readonly positions: RingPositions;
  record: MemberRecord;
  /**
   * The member was silent for too long and we could ask no watcher. We do not list it, and we tell no other
   * peer, since we may be the one that is cut off.
   */
  isUnreachable: boolean;
  /** Under suspicion: not counted among the watchers of others meanwhile. */
  isSuspected: boolean;
  /** The member is dead because nobody objected in time, not because its watchers agreed. */
  isDoubted: boolean;
  /** Others reported the member, but it has not answered us, so it may be invented. */
  isUnproven: boolean;
  /** The metadata that a dead member had last. It stays local: tombstones travel without. */
  lastMetadata: MemberRecord["metadata"] | undefined;
}

/** An entry of a record that was not held before. */
export function newEntry(record: MemberRecord): TableEntry {
  return {
    address: record.address,
    positions: ringPositions(record.address),
    record,
    isUnreachable: false,
    isSuspected: false,
    isDoubted: false,
    isUnproven: false,
    lastMetadata: undefined,
  };
}
