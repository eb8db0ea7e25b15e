// The changes to a member's copies, in the form in which they are passed to its journal.
//
// Invariant: replaying the changes up to any flush reproduces the copies as they were at that flush, without
// unacknowledged writes.

import type { Receipt, Summary } from "./store-frames.js";
import type { StoreRecord } from "./store-record.js";

export type CopyChange =
  /**
   * A change to one record. `commit` stores the record like `put`, and also marks the record's write as seen in the
   * version vector.
   */
  | { readonly type: "put" | "commit" | "remove" | "forget"; readonly record: StoreRecord }
  | { readonly type: "receipt"; readonly receipt: Receipt }
  /**
   * Replaces the copy's version vector and drops all its stored write results. The results that remain valid are logged
   * again after this entry.
   */
  | { readonly type: "summary"; readonly shard: number; readonly summary: Summary }
  | { readonly type: "release"; readonly shard: number };

/** The interface through which a store's replication logic writes changes to its on-disk journal. */
export interface ChangeLog {
  add(change: CopyChange): void;
  /**
   * After a restart, a member may have to wait for other members' journals. This is called when the list of those
   * journals has changed.
   */
  onRosterChanged(): void;
  onClockStepped(): void;
  /** Writes all changes so far to the journal, atomically. The store calls this before it sends any frame. */
  flush(): void;
  /** Calls back when the changes so far would survive a power cut, or when the disk has failed or is too slow. */
  whenSynced(call: () => void): void;
}
