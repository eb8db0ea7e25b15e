// One store at this peer, as its calls, its waits and its leave see it.

import type { Waits } from "../base/waits.js";
import type { StoreRules } from "./core/cluster/store-context.js";
import type { StoreDirectory } from "./core/cluster/store-directory.js";
import type { StoreCore } from "./core/store-core.js";
import type { StoreFaults } from "./store-faults.js";

export interface StoreState {
  /** The store as messages name it. */
  readonly subject: string;
  readonly shardCount: number;
  readonly core: StoreCore;
  readonly directory: StoreDirectory;
  readonly rules: StoreRules;
  /** The calls that wait before they reach the core. */
  readonly caller: { readonly updates: { readonly size: number } };
  readonly waits: Waits;
  readonly faults: StoreFaults;
  /** `flushing` is the last step of a leave. */
  readonly stage: "running" | "flushing" | "stopped";
  /** It will hold shards once it has read its disk. */
  readonly isLoading: boolean;
  readonly opening: /** It serves once its peer has joined, or has gone alone. */
    | "with-peer"
    /** As the last holder it waits `recoveryMs` for its seeds, which `aloneAfterMs` must not shorten. */
    | "awaits-seeds"
    /** It serves although its peer has not joined. */
    | "alone";
  readonly awaitedJournals: number;
}
