// The interface through which the disk code accesses a store.

import type { KindLogger } from "../../base/logger.js";
import type { Copy } from "../core/copy/copy.js";
import type { StoreCore } from "../core/store-core.js";

export interface SavedStore {
  readonly name: string;
  readonly subject: string;
  readonly logger: KindLogger;
  readonly core: StoreCore;
  readonly faults: {
    report(code: "STATE_LOST", message: string): void;
    onJournalFailed(fault: string): void;
  };
  readonly shardCount: number;
  readonly stage: "running" | "flushing" | "stopped";
  /**
   * The number of absent members' journals for which the store is waiting. It is 0 unless a shard stays closed until
   * those members return.
   */
  readonly awaitedJournals: number;
  /** Runs a callback inside the peer's event processing, so that the store updates its state afterwards. */
  run(call: (now: number) => void): void;
}

export function localCopiesOf({ core }: SavedStore): Copy[] {
  return Array.from(core.copies.all.values(), ({ copy }) => copy);
}
