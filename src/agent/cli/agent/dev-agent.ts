// With GOSSIP_DEV, an agent observes the processes of the project in which it was started.

import { isDev, projectDataDir, type Variables } from "gossip/internal/peer.js";
import type { AgentSettings, SettingKey } from "./agent-settings.js";
import { type GivenSettings, withDefaults } from "./settings-precedence.js";

/**
 * If any of these settings is given, `GOSSIP_DEV` does not apply its defaults. The agent is then configured explicitly,
 * and may be reachable from other machines.
 */
const PLACING_KEYS: readonly SettingKey[] = [
  "listen",
  "advertise",
  "admin",
  "adminAllowedHosts",
  "seeds",
  "stores",
  "redis",
  "dataDir",
];

const DEV_DEFAULTS: AgentSettings = {
  listen: "127.0.0.1:0",
  adminStores: true,
  browseStores: true,
  ownsKeys: "never",
};

/**
 * Applies the development defaults to an agent without a config file, if GOSSIP_DEV is set. They are not applied if
 * NODE_ENV is `production`, or if a setting in `PLACING_KEYS` is given.
 */
export function withDevDefaults(given: GivenSettings, variables: Variables): GivenSettings {
  const isPlaced = PLACING_KEYS.some((key) => given.origins.has(key));
  if (isPlaced || variables["NODE_ENV"] === "production" || !isDev(variables)) return given;
  const projectDir = projectDataDir(process.cwd());
  return { ...withDefaults(given, DEV_DEFAULTS, "GOSSIP_DEV"), projectDir };
}
