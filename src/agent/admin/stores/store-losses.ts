// Detects that a store lost keys during a scan, whose result would otherwise look complete.

import { GossipError, type Peer } from "gossip/internal/peer.js";
import { holderShares, type Share } from "./store-list.js";

/**
 * Each holder's statistics for one store. The key combines the holder's address and start time, because a holder's
 * counters reset when it restarts.
 */
type Shares = ReadonlyMap<string, Share | undefined>;

/** Returns a function that throws STATE_LOST if the store has lost keys since `watchLosses` was called. */
export async function watchLosses(
  peer: Peer,
  store: string,
  signal: AbortSignal,
): Promise<() => Promise<void>> {
  const processOf = (address: string): string => `${address} ${peer.detail(address)?.startedAtMs}`;
  const look = async (): Promise<Shares> => {
    const shares = await holderShares(peer, store, signal);
    return new Map(Array.from(shares, ([address, share]) => [processOf(address), share]));
  };
  const before = await look();
  return async () => {
    if (!hasLostKeys(before, await look())) return;
    const message = `the output is incomplete, because the store ${JSON.stringify(store)} lost keys when its holders failed: see gossip doctor, and try again`;
    throw new GossipError("STATE_LOST", message);
  };
}

function hasLostKeys(before: Shares, after: Shares): boolean {
  for (const [holder, share] of after)
    if ((share?.lostShards ?? 0) > (before.get(holder)?.lostShards ?? 0)) return true;
  // If all holders were replaced during the scan, `lostShards` proves nothing, because a new holder does not count
  // shards that were lost before it joined. In that case, assume a loss if the number of keys fell by more than half.
  const areAllNew = after.keys().every((holder) => !before.has(holder));
  return areAllNew && keyCount(after) < keyCount(before) / 2;
}

function keyCount(shares: Shares): number {
  return [...shares.values()].reduce((sum, share) => sum + (share?.keys ?? 0), 0);
}
