// Warns when a peer runs in production without its `GOSSIP_` variables. Each replica would then form a cluster of its
// own.

import { isLoopback, parseListenAddress } from "../../base/core/members/address.js";
import { warnOnce } from "../../base/logger.js";
import type { ResolvedOptions } from "../options/options.js";

const UNCONFIGURED =
  "this peer runs in production on loopback, with neither seeds nor a dataDir, so it shares nothing with replicas on other machines or in other containers, and a restart of all its processes empties the stores: set GOSSIP_LISTEN and GOSSIP_SEEDS, or GOSSIP_DATA_DIR for a single process";

/**
 * The listen addresses that `optionsFromEnv` has returned in production. They are recorded here instead of as a marker
 * on the options object, because applications copy and compare that object.
 */
const productionAddresses = new Set<string>();

/** Records the listen address that `optionsFromEnv` has returned in production. */
export function noteProductionAddress(address: string): void {
  productionAddresses.add(address);
}

/**
 * Warns if a production peer listens on loopback and has neither seeds nor a `dataDir`. The check runs when the peer
 * starts, because the application may add seeds or a `dataDir` to the options that `optionsFromEnv` returned.
 */
export function warnIfUnconfigured(options: ResolvedOptions): void {
  const { address, seeds, seedSources, dataDir, logger } = options;
  if (!productionAddresses.has(address) || dataDir !== undefined) return;
  const isLocal = isLoopback(parseListenAddress(address)?.host ?? "");
  if (isLocal && seeds.length + seedSources.length === 0) warnOnce(logger, UNCONFIGURED);
}
