// A peer's entry for one member.

import type { MemberRecord } from "./member-record.js";
import { type RingPositions, ringPositions } from "./rings.js";

/** One member's record plus this peer's local state for it. Only the table may modify an entry. */
export interface TableEntry {
  readonly address: string;
  readonly positions: RingPositions;
  record: MemberRecord;
  /**
   * We cannot reach the member, for example because it was silent for too long and we could not ask any watcher about
   * it. We unlist it locally but notify no other peer, because we may be the side that is cut off.
   */
  isUnreachable: boolean;
  /** We suspect the member. While we do, it does not count as a watcher of other members. */
  isSuspected: boolean;
  /**
   * True if the member is marked dead only because it did not refute a failure report in time, and not because its
   * watchers confirmed the failure.
   */
  isDoubted: boolean;
  /** Other peers reported the member, but it has not answered us, so it may not exist. */
  isUnproven: boolean;
  /** A dead member's last metadata. It is kept only locally, because tombstones are sent without metadata. */
  lastMetadata: MemberRecord["metadata"] | undefined;
}

/** Creates the entry for a member that is new to the table. */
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
