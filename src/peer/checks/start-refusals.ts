// Refuses to start a peer that would expose its data to the network, or would never join the other replicas.

import { GossipError } from "../../base/core/errors.js";
import { isOnLoopback, type ResolvedOptions } from "../options/options.js";
import { checkSettingsOf } from "./check-settings.js";
import { NO_KEYS, NO_SEEDS } from "./check-table.js";

/** @throws GossipError INVALID_OPTION */
export function refuseUnsafeStart(options: ResolvedOptions): void {
  const { address, keys, tls } = options;
  // This default applies if the options did not come from `optionsFromEnv`. A peer on loopback is exempt, because it
  // probably belongs to a test or a small example.
  const isDeployed = process.env["NODE_ENV"] === "production" && !isOnLoopback(address);
  const { isProduction = isDeployed, hasStore, ignored } = checkSettingsOf(address);
  if (!isOnLoopback(address) && (keys ?? tls) === undefined && !ignored.includes(NO_KEYS)) {
    const message = `${address} is beyond loopback, so without keys anyone who reaches it could read and change the data: set GOSSIP_KEYS (the option keys) at all members to the same output of "gossip keys generate", or use certificates. Behind a service mesh or with legacy peers, set GOSSIP_IGNORE_CHECKS=${NO_KEYS}`;
    throw new GossipError("INVALID_OPTION", message);
  }
  if (!isProduction || options.isOneOff || ignored.includes(NO_SEEDS)) return;
  if (options.seeds.length + options.seedSources.length > 0 || options.dataDir !== undefined)
    return;
  const risk = hasStore
    ? "have keys of its own, and a restart would lose them"
    : "form a cluster of its own";
  const message = `in production a peer needs seeds or a data directory, or else each replica would ${risk}: set GOSSIP_SEEDS to the replicas' DNS name or addresses, or GOSSIP_DATA_DIR for a single process. On a laptop, or if the program adds its seeds later, set GOSSIP_IGNORE_CHECKS=${NO_SEEDS}`;
  throw new GossipError("INVALID_OPTION", message);
}
