// Decides which unresponsive (blocked) holders of a store are excluded, so that other holders take over their shards.
//
// Invariant: at most half of the holders are excluded, and at least `minMembers` remain. A holder that has not
// announced its own blocking is excluded only if there are two other holders. To read its own shards, such a holder
// needs a lease from one of those two.

import type { ServiceContext } from "../../../mesh/core/service.js";

const MIN_HOLDERS = 3;

/** Which holders of a store are excluded from holding shards because they are blocked, as seen by one member. */
export interface Exclusion {
  readonly excluded: ReadonlySet<string>;
  /** Whether other holders could take over this member's shards while it is still running. */
  readonly isReplaceable: boolean;
}

export const NO_EXCLUSION: Exclusion = {
  excluded: new Set(),
  isReplaceable: false,
};

export function exclusionOf(
  holders: readonly string[],
  { membership, blocked }: ServiceContext,
  silent: string | undefined,
  hasMinMembersWithout: (addresses: ReadonlySet<string>) => boolean,
): Exclusion {
  const excluded = new Set(holders.filter((address) => blocked.has(address)));
  const hasWitnesses = holders.length - excluded.size >= MIN_HOLDERS;
  if (hasWitnesses && silent !== undefined && holders.includes(silent)) excluded.add(silent);
  const isTooMany =
    excluded.size > 0 && (2 * excluded.size > holders.length || !hasMinMembersWithout(excluded));
  if (isTooMany) excluded.clear();
  const isReplaceable = excluded.has(membership.address) || hasWitnesses;
  return { excluded, isReplaceable };
}
