// A member list that many tables share, each storing only its differences, so that a large simulated cluster fits into
// memory.

import { RecordSum } from "../../base/core/members/fingerprint.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import { type MemberEntry, newEntry } from "./legacy-entry.js";

/**
 * An immutable initial list of live members that simulated peers share. Each record is trusted as if it had come
 * directly from the member that it describes.
 */
export class SharedPeers {
  readonly records: readonly PeerRecord[];
  /** The entries are shared between tables, so a table must copy an entry before changing it. */
  readonly entries: ReadonlyMap<string, MemberEntry>;
  readonly sum = new RecordSum();

  constructor(records: readonly PeerRecord[]) {
    this.records = records;
    this.entries = new Map(
      records.map((record) => {
        const { address } = record;
        return [address, newEntry(address, { record, source: "first-hand" })];
      }),
    );
    for (const record of records) this.sum.add(record);
  }
}
