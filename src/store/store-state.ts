// The state of a store that is shared by the modules that handle its calls, its waits and its graceful leave.

import type { Waits } from "../base/time/waits.js";
import type { Side } from "../voters/core/side.js";
import type { StoreRules } from "./core/context/store-context.js";
import type { StoreDirectory } from "./core/directory/store-directory.js";
import type { StoreCore } from "./core/store-core.js";
import type { StoreFaults } from "./store-faults.js";

export interface StoreState {
  /** How error and log messages refer to the store. */
  readonly subject: string;
  readonly shardCount: number;
  readonly core: StoreCore;
  readonly directory: StoreDirectory;
  readonly side: Side;
  readonly rules: StoreRules;
  /**
   * The calling side of the store. `updates.size` is the number of calls in this member's per-key queues: `update`
   * calls, and the calls that wait behind them. `core.calls` does not include those calls.
   */
  readonly caller: { readonly updates: { readonly size: number } };
  readonly waits: Waits;
  readonly faults: StoreFaults;
  /**
   * The store's lifecycle state. `flushing` is the last step of a leave, in which the member sends its remaining copies
   * to other members.
   */
  readonly stage: "running" | "flushing" | "stopped";
  /** True while this member is reading its disk. It starts to hold shards afterwards. */
  readonly isLoading: boolean;
  /**
   * When the store begins to serve:
   *
   * - `with-peer`: once its peer has joined the cluster, or has stopped waiting for its seeds and runs alone.
   * - `awaits-seeds`: this member was the store's last holder, so it waits `recoveryMs` for its seeds. `aloneAfterMs`
   *   must not shorten that wait.
   * - `alone`: it serves already, although its peer has not joined the cluster.
   */
  readonly opening: "with-peer" | "awaits-seeds" | "alone";
  readonly awaitedJournals: number;
}
