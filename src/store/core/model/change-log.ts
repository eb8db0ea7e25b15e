// The changes of a member's copies, as its journal gets them.
//
// Invariant: replaying the changes up to any flush gives the copies as they were then, without unacknowledged writes.

import type { Receipt, Summary } from "./store-frames.js";
import type { StoreRecord } from "./store-record.js";

export type CopyChange =
  /** `commit` also raises the mark of the record's term. */
  | { readonly type: "put" | "commit" | "remove" | "forget"; readonly record: StoreRecord }
  | { readonly type: "receipt"; readonly receipt: Receipt }
  /** Replaces the version vector, and drops the receipts: those that stay follow it. */
  | { readonly type: "summary"; readonly shard: number; readonly summary: Summary }
  | { readonly type: "release"; readonly shard: number };

/** What the core needs of a journal. */
export interface ChangeLog {
  add(change: CopyChange): void;
  /** The holders to wait for after a restart have changed. */
  onRosterChanged(): void;
  onClockStepped(): void;
  /** Writes the changes so far, all or none. No frame leaves before that. */
  flush(): void;
  /** Calls back once the changes so far would survive a power cut, or the disk has failed or is too slow. */
  whenSynced(call: () => void): void;
}
