// The environment variables that `gossip run` gives its program.

import { join } from "node:path";
import {
  formatAddress,
  isUnspecified,
  parseListenAddress,
  type Variables,
} from "gossip/internal/peer.js";
import type { FullSettings } from "../agent/agent-settings.js";

/** The variables that lead a client to the Redis port, which listens at `address`. */
export function redisVariables(address: string, password: string | undefined): Variables {
  const { host: listenHost = "", port = 0 } = parseListenAddress(address) ?? {};
  const host = isUnspecified(address) ? "127.0.0.1" : listenHost;
  const credentials = password === undefined ? "" : `:${encodeURIComponent(password)}@`;
  return {
    REDIS_URL: `redis://${credentials}${formatAddress(host, port)}`,
    REDIS_HOST: host,
    REDIS_PORT: String(port),
    ...(password !== undefined && { REDIS_PASSWORD: password }),
  };
}

/**
 * Replaces the settings that only one process can use. A peer that the program starts, with the library or with a
 * nested command, then joins the cluster through `peerAddress` as a member of its own. An undefined value unsets the
 * variable.
 */
export function peerVariables(settings: FullSettings, peerAddress: string): Variables {
  // A one-off process reserves no port or folder, and cannot act as a seed. So the program keeps the same settings.
  if (settings.oneOff) return {};
  const { listen, advertise, seeds, dataDir } = settings;
  return {
    GOSSIP_LISTEN: withFreePort(listen),
    GOSSIP_ADVERTISE: advertise && withFreePort(advertise),
    GOSSIP_SEEDS: [...new Set([peerAddress, ...seeds])].join(","),
    GOSSIP_DATA_DIR: dataDir && join(dataDir, "program"),
    GOSSIP_REDIS: "127.0.0.1:0",
    GOSSIP_ADMIN: undefined,
    GOSSIP_OWNER_ID: undefined,
  };
}

function withFreePort(address: string): string {
  return formatAddress(parseListenAddress(address)?.host ?? "", 0);
}
