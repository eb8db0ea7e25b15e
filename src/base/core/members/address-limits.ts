// Decides which member addresses a peer accepts from other peers.

import type { Limits } from "../limits.js";
import type { RejectionReason } from "../rejection.js";
import { parseAddress } from "./address.js";

/** The limits that decide which member addresses are accepted from other peers. */
export interface AddressLimits extends Pick<Limits, "maxAddressLength"> {
  /** Whether this peer may talk to the address. By default all addresses are allowed. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
}

/** The limits on the address and name in a member record received from another peer. */
export type RecordLimits = AddressLimits & Pick<Limits, "maxNameBytes">;

/** Returns the reason for rejecting an address, or undefined if the address is acceptable. */
export function addressRejection(
  address: string,
  { maxAddressLength, isAllowed }: AddressLimits,
): RejectionReason | undefined {
  if (address === "") return "address-empty";
  if (address.length > maxAddressLength) return "address-too-long";
  if (parseAddress(address) === undefined) return "address-malformed";
  return isAllowed?.(address) === false ? "not-allowed" : undefined;
}
