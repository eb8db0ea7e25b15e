// Defines the order of precedence of two legacy records about the same peer. A record together with its source is
// called a `Claim` here. The order is total, so merging is commutative, associative and idempotent (see the property
// tests).

import type { PeerRecord } from "../../base/core/members/record.js";

/**
 * A record is `first-hand` if the peer that it describes sent it in answer to our call. Every other record is
 * `relayed`.
 */
type ClaimSource = "relayed" | "first-hand";

export interface Claim {
  readonly record: PeerRecord;
  readonly source: ClaimSource;
}

/**
 * Compares two records for one address, each with its source. Returns a positive number if `a` wins, a negative number
 * if `b` wins, and zero if they are equal.
 *
 * The higher version wins. The legacy Go program breaks ties by arrival order. Here ties are broken deterministically:
 * a record that the peer sent itself beats a relayed one, then deleted beats live, and then the name that sorts last by
 * code units wins.
 */
export function comparePrecedence(a: Claim, b: Claim): number {
  if (a.record.version !== b.record.version) return a.record.version - b.record.version;
  if (a.source !== b.source) return a.source === "first-hand" ? 1 : -1;
  if (a.record.deleted !== b.record.deleted) return a.record.deleted ? 1 : -1;
  if (a.record.name === b.record.name) return 0;
  return a.record.name > b.record.name ? 1 : -1;
}

export function mergeClaims(a: Claim, b: Claim): Claim {
  return comparePrecedence(a, b) >= 0 ? a : b;
}
