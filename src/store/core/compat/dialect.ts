// Describes which store protocol features a member's release supports. The rest of the store checks a dialect's flags
// instead of comparing release numbers.

import { CAPABILITIES, OWN_CAPABILITIES } from "../../../base/core/capabilities.js";
import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { OperationName } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import type { FrameBody } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { TOMBSTONE_MS } from "../model/store-record.js";

/** The store protocol features that one release supports. */
export interface Dialect {
  /** Whether it issues leases, and grants entries to near caches. */
  readonly hasLeases: boolean;
  /** Whether it accepts reports of which keys were read. */
  readonly takesUses: boolean;
  /** Whether, as a backup, it accepts a touch without the value. */
  readonly takesBareTouches: boolean;
  readonly answersPings: boolean;
  /** Whether it can act as an heir, keeping the last copies of a store that it has not opened. */
  readonly canInherit: boolean;
  /** Whether it understands that a holder may decline a shard, or be excluded. */
  readonly heedsPlacement: boolean;
  /** Whether it announces in the registry that its calls have a short timeout. */
  readonly announcesShortTimeout: boolean;
  /** Whether it moves a shard by first copying it to the next holder. Earlier releases choose each holder by a hash. */
  readonly movesByCopy: boolean;
  /**
   * Whether it answers reads from non-holders only under a lease. Its successor then need not wait for those members'
   * confirmations.
   */
  readonly guardsCallers: boolean;
  /** Whether it accepts the age of transferred receipts, and keeps them only for their remaining time. */
  readonly takesReceiptAges: boolean;
  /** Whether it keeps one copy of each shard away from the outgoing holders of a deploy. */
  readonly protectsDeploys: boolean;
  knows(operation: OperationName): boolean;
  /** Converts a frame to the form that this release needs. */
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
  knows: () => true,
  adapt: (body) => body,
};

/** Release 0.6.0. */
const LEASING_DIALECT: Dialect = { ...OWN_DIALECT, protectsDeploys: false };

/** Release 0.5.0. */
const MOVING_DIALECT: Dialect = {
  ...LEASING_DIALECT,
  guardsCallers: false,
  takesReceiptAges: false,
};

/** Release 0.4.0. */
const HASHING_DIALECT: Dialect = { ...MOVING_DIALECT, movesByCopy: false };

/** Release 0.3.0 rejects a frame if a receipt in it has a longer value than this. */
const MAX_RECEIPT_VALUE_BYTES = 32;
/**
 * The maximum size of the receipts in one frame. Release 0.3.0 reads only the receipts of the last page, so the limit
 * is as high as a frame allows while leaving space for one large receipt.
 */
export const RECEIPT_FRAME_BYTES = 1_000_000;

/** Release 0.3.0. It skips the fields that it does not know, such as terms. */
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
  knows: (operation) => OPERATIONS[operation].code <= OPERATIONS.keys.code,
  adapt: forOldestRelease,
};

export function dialectOf(capabilities: number): Dialect {
  if ((capabilities & CAPABILITIES.storeTerms) === 0) return OLDEST_DIALECT;
  if ((capabilities & CAPABILITIES.storeMoves) === 0) return HASHING_DIALECT;
  if ((capabilities & CAPABILITIES.storeReadLeases) === 0) return MOVING_DIALECT;
  return (capabilities & CAPABILITIES.storeOutgoing) === 0 ? LEASING_DIALECT : OWN_DIALECT;
}

/** Returns the features that all these members support. Members whose capabilities are not yet known are ignored. */
export function commonDialect(addresses: readonly string[], membership: Membership): Dialect {
  const known = addresses.map((address) => membership.capabilitiesOf(address) || OWN_CAPABILITIES);
  return dialectOf(known.reduce((common, each) => common & each, OWN_CAPABILITIES));
}

function forOldestRelease<Body extends FrameBody>(body: Body, clockMs: number): Body {
  if (!("receipts" in body)) return body;
  const receipts = body.receipts?.filter(
    ({ answer }) => (answer.value?.length ?? 0) <= MAX_RECEIPT_VALUE_BYTES,
  );
  if (!("isLast" in body)) return { ...body, receipts };
  // Renew the tombstones' lifetime. If release 0.3.0 forgets a tombstone during a transfer, it drops the older records
  // that arrive afterwards.
  const renewed = (record: StoreRecord): StoreRecord =>
    record.kind === "value" ? record : { ...record, expiresAtMs: clockMs + TOMBSTONE_MS };
  return { ...body, receipts, records: body.records.map(renewed) };
}
