// Describes which store protocol features a member's library version supports. The rest of the store checks the flags
// of a `Dialect` instead of comparing version numbers.

import { CAPABILITIES, OWN_CAPABILITIES } from "../../../base/core/capabilities.js";
import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { FrameBody } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { TOMBSTONE_MS } from "../model/store-record.js";

/** The store protocol features that one version of the library supports. */
export interface Dialect {
  /** Whether the member, as a holder, grants leases and lets other members keep its answers in their near caches. */
  readonly hasLeases: boolean;
  /** Whether the member accepts reports of which keys were read, which it uses for its eviction order. */
  readonly takesUses: boolean;
  /** Whether the member, as a backup, accepts a replicated `touch` that omits the key's value. */
  readonly takesBareTouches: boolean;
  readonly answersPings: boolean;
  /**
   * Whether the member can keep a store's data for a departing last holder, even if the member has not opened that
   * store.
   */
  readonly canInherit: boolean;
  /**
   * Whether the member understands two placement rules: a holder may decline a shard, and a blocked holder may be
   * excluded.
   */
  readonly heedsPlacement: boolean;
  /**
   * Whether the member, if its store calls have a short timeout, announces that fact to the other members through the
   * registry.
   */
  readonly announcesShortTimeout: boolean;
  /**
   * Whether the member moves a shard by copying it to the new holder before handing it over. Without this feature, a
   * hash determines each shard's holder.
   */
  readonly movesByCopy: boolean;
  /**
   * Whether the member, as a shard's holder, needs a valid lease to answer reads from members that hold no shards. If
   * so, its successor can take over the shard without waiting for those members to confirm the change.
   */
  readonly guardsCallers: boolean;
  /**
   * Whether the member honours the age of each deduplication record (a stored write result) that it receives, and keeps
   * the record only for its remaining lifetime.
   */
  readonly takesReceiptAges: boolean;
  /**
   * Whether the member avoids placing both copies of a shard on long-running holders. A rolling deploy may be about to
   * kill those holders together.
   */
  readonly protectsDeploys: boolean;
  /** Converts a frame to the form that the member's library version needs. */
  adapt<Body extends FrameBody>(body: Body, clockMs: number): Body;
}

export const OWN_DIALECT: Dialect = {
  hasLeases: true,
  takesUses: true,
  takesBareTouches: true,
  answersPings: true,
  canInherit: true,
  heedsPlacement: true,
  announcesShortTimeout: true,
  movesByCopy: true,
  guardsCallers: true,
  takesReceiptAges: true,
  protectsDeploys: true,
  adapt: (body) => body,
};

/** The store protocol features of library version 0.6.0. */
const LEASING_DIALECT: Dialect = { ...OWN_DIALECT, protectsDeploys: false };

/** The store protocol features of library version 0.5.0. */
const MOVING_DIALECT: Dialect = {
  ...LEASING_DIALECT,
  guardsCallers: false,
  takesReceiptAges: false,
};

/** The store protocol features of library version 0.4.0. */
const HASHING_DIALECT: Dialect = { ...MOVING_DIALECT, movesByCopy: false };

/** Library version 0.3.0 rejects a frame if a stored write result (receipt) in it has a longer value than this. */
const MAX_RECEIPT_VALUE_BYTES = 32;
/**
 * The maximum total size of the deduplication records (stored write results) in one frame. It is nearly a whole frame,
 * less the space for one large record. It is so high because library version 0.3.0 reads these records only from a
 * transfer's last frame.
 */
export const RECEIPT_FRAME_BYTES = 1_000_000;

/**
 * The store protocol features of library version 0.3.0. That version skips the fields that it does not know, such as
 * version vectors.
 */
export const OLDEST_DIALECT: Dialect = {
  hasLeases: false,
  takesUses: false,
  takesBareTouches: false,
  answersPings: false,
  canInherit: false,
  heedsPlacement: false,
  announcesShortTimeout: false,
  movesByCopy: false,
  guardsCallers: false,
  takesReceiptAges: false,
  protectsDeploys: false,
  adapt: forOldestRelease,
};

export function dialectOf(capabilities: number): Dialect {
  if ((capabilities & CAPABILITIES.storeTerms) === 0) return OLDEST_DIALECT;
  if ((capabilities & CAPABILITIES.storeMoves) === 0) return HASHING_DIALECT;
  if ((capabilities & CAPABILITIES.storeReadLeases) === 0) return MOVING_DIALECT;
  return (capabilities & CAPABILITIES.storeOutgoing) === 0 ? LEASING_DIALECT : OWN_DIALECT;
}

/** Returns the capabilities that all these members have. Members whose capabilities are not yet known are ignored. */
export function commonCapabilities(addresses: readonly string[], membership: Membership): number {
  const known = addresses.map((address) => membership.capabilitiesOf(address) || OWN_CAPABILITIES);
  return known.reduce((common, each) => common & each, OWN_CAPABILITIES);
}

export function commonDialect(addresses: readonly string[], membership: Membership): Dialect {
  return dialectOf(commonCapabilities(addresses, membership));
}

function forOldestRelease<Body extends FrameBody>(body: Body, clockMs: number): Body {
  if (!("receipts" in body)) return body;
  const receipts = body.receipts?.filter(
    ({ answer }) => (answer.value?.length ?? 0) <= MAX_RECEIPT_VALUE_BYTES,
  );
  if (!("isLast" in body)) return { ...body, receipts };
  // Extend the lifetime of the tombstones that are sent, so that a receiver on version 0.3.0 does not purge them during
  // the transfer. After such a purge, it would treat all older records that it then receives as deleted.
  const renewed = (record: StoreRecord): StoreRecord =>
    record.kind === "value" ? record : { ...record, expiresAtMs: clockMs + TOMBSTONE_MS };
  return { ...body, receipts, records: body.records.map(renewed) };
}
