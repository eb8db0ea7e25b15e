// Computes the address that a peer advertises. It is separate from `options.ts`, so that a worker thread does not have
// to load the option validation.

import { GossipError } from "../../base/core/errors.js";
import { formatAddress, parseListenAddress } from "../../base/core/members/address.js";
import type { ResolvedOptions } from "./options.js";

/** Returns the address that other peers dial, given the port that this peer has bound. */
export function advertisedAddress(options: ResolvedOptions, port: number): string {
  const parts = parseListenAddress(options.advertiseAddress ?? options.address);
  if (parts === undefined) throw new GossipError("INVALID_ADDRESS", "no address to advertise");
  const isExplicit = options.advertiseAddress !== undefined && parts.port !== 0;
  return formatAddress(parts.host, isExplicit ? parts.port : port);
}
