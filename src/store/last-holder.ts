// The wait of a store's last holder for a successor.

import { warnOnce } from "../base/logger.js";
import { isServed } from "./core/directory/store-directory.js";
import { copiesWithKeys } from "./store-leave.js";
import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

/** A shutdown's wait for successors. */
export interface SuccessorWait {
  /** Aborted when the shutdown can wait no longer. */
  readonly over: AbortSignal;
  /** The stores that are waiting now. */
  readonly waiting: Set<StoreState>;
}

/**
 * If no other holder takes work, waits until a successor serves this member's keys, and then for `extraMs` more. A
 * ready member is not enough, because it may not have the shards yet. Resolves with the time at which the first of
 * these two waits ended. Never rejects.
 */
export async function awaitSuccessor(
  store: StoreState,
  { address: own, logger, environment, hasBacking }: StoresContext,
  { over: signal, waiting }: SuccessorWait,
  extraMs = 0,
): Promise<number> {
  const { directory, rules } = store;
  if (signal.aborted || rules.whenFull === "evict" || hasBacking(directory.name))
    return environment.now();
  const isSuccessor = (address: string): boolean =>
    address !== own && directory.weightOf(address) > 0;
  const haveShardsMoved = (): boolean =>
    awaitedShards(store, own).every((shard) => {
      const holder = directory.holderOf(shard) ?? own;
      return isSuccessor(holder) && isServed(directory.copiesOf(shard).get(holder));
    });
  if (directory.candidates.keys().some(isSuccessor) || haveShardsMoved()) return environment.now();
  warnOnce(
    logger,
    `${store.subject}: no other holder takes work, so the shutdown waits for a successor within its grace period. A second signal ends the wait`,
  );
  waiting.add(store);
  await store.waits.until(haveShardsMoved, { signal }, String).catch(() => {});
  const endedAtMs = environment.now();
  // This pause also ends if the peer stops.
  await store.waits
    .until(() => extraMs === 0, { signal, timeoutMs: extraMs }, String)
    .catch(() => {});
  waiting.delete(store);
  return endedAtMs;
}

/**
 * The shards that need a successor. A holder without copies cannot tell whether the store has keys, so it keeps serving
 * its clients for as long as the members with copies stay.
 */
function awaitedShards(store: StoreState, own: string): number[] {
  const { core, directory, shardCount } = store;
  if (core.copies.all.size > 0 || !directory.candidates.has(own))
    return copiesWithKeys(store).map(({ shard }) => shard);
  const shards = Array.from({ length: shardCount }, (_, shard) => shard);
  return shards.filter((shard) => directory.copiesOf(shard).size > 0);
}
