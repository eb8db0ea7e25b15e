// The admin service for applications that run a peer themselves.

import type { Peer } from "gossip";
import { kept } from "gossip/internal/peer.js";
import { Admin } from "./admin.js";
import { newServers } from "./admin-servers.js";
import { type AdminOptions, resolveAdminOptions } from "./options.js";

/**
 * Serves the admin service of that peer: gRPC, gRPC-Web, Connect and JSON by plain HTTP, on one port.
 * Resolves once it listens. It does not stop the peer when it is closed; and when the peer stops, it
 * stays until it is closed.
 *
 * ```ts
 * const peer = await Peer.start({ address: "127.0.0.1:0" });
 * const admin = await startAdmin(peer, { address: "127.0.0.1:0" });
 * const { members } = await (await fetch(`${admin.url}/v1/members`)).json();
 * ```
 *
 * @throws `GossipError` INVALID_OPTION, INVALID_TLS or INVALID_ADDRESS for options that cannot be;
 * ADDRESS_IN_USE or LISTEN_FAILED when it cannot listen.
 */
export function startAdmin(peer: Peer, options: AdminOptions = {}): Promise<Admin> {
  const start = async (): Promise<Admin> =>
    await Admin.start(peer, resolveAdminOptions(options), newServers);
  return kept(start());
}
