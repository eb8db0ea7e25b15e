// Waits until every shard of a store has its copies, and says what stands in the way.

import { thrownCode } from "../base/core/thrown.js";
import type { WaitOptions } from "../base/waits.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { StoreDirectory } from "./core/cluster/store-directory.js";
import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

type Context = Pick<StoresContext, "join" | "registry">;

export async function whenReady(
  store: StoreState,
  { join, registry }: Context,
  options: WaitOptions,
): Promise<void> {
  let isConfirmed = false;
  const over = new AbortController();
  join.fitInto(options.timeoutMs, options.signal !== undefined);
  // Only then does this peer know all holders.
  const onConfirmed = (): void => {
    isConfirmed = true;
    store.waits.look();
  };
  const confirming = { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED };
  registry.confirmed({ signal: over.signal }, confirming).then(onConfirmed, () => {});
  // Neither a move nor the recovery gate at its default makes this fail: calls go on, or wait in its place.
  let mayGoOn = false;
  const isReady = (): boolean => {
    if (!(isConfirmed || store.opening === "alone") || store.isLoading) return false;
    mayGoOn ||= store.awaitedJournals > 0 && store.rules.recoveryMs === undefined;
    mayGoOn ||= store.directory.hasAllCopies(store.shardCount);
    return store.directory.isAtRest(store.shardCount);
  };
  const whyNot = (): string =>
    whyNoHolder(store.directory, join) ?? "some shards are opening, or have no backup yet";
  try {
    await store.waits.until(isReady, options, whyNot);
  } catch (error) {
    const isTimeout = thrownCode(error) === "NOT_READY" || Object(error).name === "TimeoutError";
    if (!(isTimeout && mayGoOn)) throw error;
  } finally {
    over.abort();
  }
}

export function whyNoHolder(directory: StoreDirectory, join: Context["join"]): string | undefined {
  if (!join.hasJoined())
    return `this peer has not joined its cluster: it waits for ${join.waitsFor}`;
  if (directory.holders.size === 0)
    return "no member holds it. Open it without hold: false at one member or more";
  return directory.hasTaker ? undefined : "every holder is cordoned, not ready or not serving";
}
