// Resolves a seed's host name to addresses. Both the native and the legacy membership protocol use this.

import { formatAddress, parseAddress } from "../../base/core/members/address.js";
import type { Environment } from "../../transport/host/environment.js";
import type { SeedResolved } from "../core/discovery/seed-dials.js";

/** Resolves a seed to addresses. A host name resolves to all its IP addresses, each with the seed's port. */
export function lookUpSeed(
  environment: Pick<Environment, "lookup" | "suggested" | "setTimer">,
  seed: string,
  onEnd: (resolved: SeedResolved) => void,
): void {
  const parts = parseAddress(seed);
  if (parts === undefined) {
    const addresses = environment.suggested?.get(seed) ?? [];
    const reason = "the source gave no address";
    environment.setTimer(() => onEnd({ type: "seed-resolved", seed, addresses, reason }), 0);
    return;
  }
  environment.lookup(parts.host, (ips, error) => {
    const addresses = ips.map((ip) => formatAddress(ip, parts.port));
    const reason = error?.message ?? `${parts.host} has no address`;
    onEnd({ type: "seed-resolved", seed, addresses, reason, cause: error });
  });
}
