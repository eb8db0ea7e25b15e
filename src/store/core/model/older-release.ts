// What members of release 0.3.0 need. They skip the fields that they do not know, such as terms.

import { CAPABILITIES } from "../../../base/core/capabilities.js";
import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { FrameBody, Operation } from "./store-frames.js";
import type { StoreRecord } from "./store-record.js";
import { TOMBSTONE_MS } from "./store-record.js";

/** They reject a frame with a longer value in a receipt. */
const MAX_RECEIPT_VALUE_BYTES = 32;

export function isOlderRelease(capabilities: number): boolean {
  return (capabilities & CAPABILITIES.storeTerms) === 0;
}

/** Members whose capabilities are not known yet do not count. */
export function hasOlderRelease(addresses: readonly string[], membership: Membership): boolean {
  return addresses.some((address) => {
    const capabilities = membership.capabilitiesOf(address);
    return capabilities !== 0 && isOlderRelease(capabilities);
  });
}

export function isUnknownToOlderRelease({ name }: Operation): boolean {
  return name === "take" || name === "deleteIf" || name === "reserve" || name === "fill";
}

export function forOlderRelease<Body extends FrameBody>(body: Body, clockMs: number): Body {
  if (!("receipts" in body)) return body;
  const receipts = body.receipts.filter(
    ({ answer }) => (answer.value?.length ?? 0) <= MAX_RECEIPT_VALUE_BYTES,
  );
  if (!("isLast" in body)) return { ...body, receipts };
  // If they forget a tombstone while a copy arrives, they drop the older records that follow it.
  const renewed = (record: StoreRecord): StoreRecord =>
    record.kind === "value" ? record : { ...record, expiresAtMs: clockMs + TOMBSTONE_MS };
  return { ...body, receipts, records: body.records.map(renewed) };
}
