// The admin service for applications that run a peer themselves.

import type { Peer } from "gossip";
import { kept } from "gossip/internal/peer.js";
import { Admin } from "./admin.js";
import { newServers } from "./admin-servers.js";
import { type AdminOptions, resolveAdminOptions } from "./common/options.js";

/**
 * Serves a peer's admin service on one port: gRPC, gRPC-Web, Connect and JSON over plain HTTP. Resolves once
 * it listens. Closing the service does not stop the peer, and stopping the peer does not close the service.
 *
 * ```ts
 * import { startAdmin } from "gossip/admin";
 *
 * const admin = await startAdmin(peer, { isReadOnly: true });
 * console.log(admin.url);
 * ```
 *
 * @throws `GossipError` INVALID_OPTION, INVALID_TLS or INVALID_ADDRESS for invalid options;
 * ADDRESS_IN_USE or LISTEN_FAILED if it cannot listen.
 */
export function startAdmin(peer: Peer, options: AdminOptions = {}): Promise<Admin> {
  const start = async (): Promise<Admin> =>
    await Admin.start(peer, resolveAdminOptions(options), newServers);
  return kept(start());
}
