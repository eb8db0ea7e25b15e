// Decides which blocked holders of a store are replaced.
//
// Invariant: at most half of the holders are excluded, and `minMembers` are left. A member that does not announce its
// block itself is excluded only beside two other holders, from which it needs a lease to read its own shards.

import type { ServiceContext } from "../../../mesh/core/service.js";
import type { Dialect } from "../compat/dialect.js";
import { commonDialect, OWN_DIALECT } from "../compat/dialect.js";

const LEAST_HOLDERS = 3;

/** Which holders a store does without, as one member sees it. */
export interface Exclusion {
  readonly excluded: ReadonlySet<string>;
  /** Whether the others could take this member's shards while it runs. */
  readonly isReplaceable: boolean;
  /** What all holders speak. */
  readonly dialect: Dialect;
}

export const NO_EXCLUSION: Exclusion = {
  excluded: new Set(),
  isReplaceable: false,
  dialect: OWN_DIALECT,
};

export function exclusionOf(
  holders: readonly string[],
  { membership, blocked }: ServiceContext,
  silent: string | undefined,
  hasMinMembersWithout: (addresses: ReadonlySet<string>) => boolean,
): Exclusion {
  const excluded = new Set(holders.filter((address) => blocked.has(address)));
  const hasWitnesses = holders.length - excluded.size >= LEAST_HOLDERS;
  if (hasWitnesses && silent !== undefined && holders.includes(silent)) excluded.add(silent);
  const dialect = commonDialect(holders, membership);
  const isTooMany =
    excluded.size > 0 && (2 * excluded.size > holders.length || !hasMinMembersWithout(excluded));
  if (!dialect.heedsPlacement || isTooMany) excluded.clear();
  const isReplaceable =
    excluded.has(membership.address) || (hasWitnesses && dialect.heedsPlacement);
  return { excluded, isReplaceable, dialect };
}
