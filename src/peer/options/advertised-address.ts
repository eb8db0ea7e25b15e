// The address that a peer goes by. Apart from the check of options, which a worker is not to load.

import { formatAddress, parseListenAddress } from "../../base/core/address.js";
import { GossipError } from "../../base/core/errors.js";
import type { ResolvedOptions } from "./options.js";

/** What others dial, once the port is known. */
export function advertisedAddress(options: ResolvedOptions, port: number): string {
  const parts = parseListenAddress(options.advertiseAddress ?? options.address);
  if (parts === undefined) throw new GossipError("INVALID_ADDRESS", "no address to advertise");
  const isExplicit = options.advertiseAddress !== undefined && parts.port !== 0;
  return formatAddress(parts.host, isExplicit ? parts.port : port);
}
