// What the files of a store need of it.

import type { KindLogger } from "../../base/logger.js";
import type { Copy } from "../core/copy/copy.js";
import type { StoreCore } from "../core/store-core.js";

/** A store, as its files see it. */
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
  /** 0 unless a shard is closed until they return. */
  readonly awaitedJournals: number;
  /** Calls into the core. */
  run(call: (now: number) => void): void;
}

export function localCopiesOf({ core }: SavedStore): Copy[] {
  return Array.from(core.copies.all.values(), ({ copy }) => copy);
}
