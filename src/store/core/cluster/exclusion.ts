// Decides which blocked holders of a store are replaced.
//
// Invariant: at most half of the holders are excluded, and `minMembers` are left. A member that does not announce its
// block itself is excluded only beside two other holders, from which it needs a lease to read its own shards.

import type { ServiceContext } from "../../../mesh/core/service.js";
import { hasOlderRelease } from "../model/older-release.js";
import type { StoreDirectory } from "./store-directory.js";

const LEAST_HOLDERS = 3;

/** Brings the directory up to date. Returns true if that may move a shard. */
export function reviewBlocked(
  directory: StoreDirectory,
  { membership, blocked }: ServiceContext,
  silent: string | undefined,
  hasMinMembersWithout: (addresses: ReadonlySet<string>) => boolean,
): boolean {
  const placement = (): string => [directory.hasOlderHolder, ...directory.excluded].join();
  const before = placement();
  const holders = [...directory.candidates.keys()];
  const excluded = new Set(holders.filter((address) => blocked.has(address)));
  const hasWitnesses = holders.length - excluded.size >= LEAST_HOLDERS;
  if (hasWitnesses && silent !== undefined && holders.includes(silent)) excluded.add(silent);
  const hasOlderHolder = hasOlderRelease(holders, membership);
  const isTooMany =
    excluded.size > 0 && (2 * excluded.size > holders.length || !hasMinMembersWithout(excluded));
  if (hasOlderHolder || isTooMany) excluded.clear();
  directory.hasOlderHolder = hasOlderHolder;
  directory.excluded = excluded;
  directory.isReplaceable = excluded.has(membership.address) || (hasWitnesses && !hasOlderHolder);
  return placement() !== before;
}
