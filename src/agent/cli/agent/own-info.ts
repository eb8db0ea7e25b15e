// Merges an agent's info from its settings and from `gossip info set`.

import type { PeerInfo } from "gossip/internal/peer.js";
import type { FullSettings } from "./agent-settings.js";

/** The agent settings that define the peer's name and metadata. */
export type InfoSettings = Pick<FullSettings, "name" | "metadata">;

/**
 * Returns the peer's name and metadata after the agent's settings have changed from `before` to `wanted`. Only the
 * values whose settings changed are replaced or removed. All other values stay as they are, including those set by
 * `gossip info set`.
 */
export function infoAfter(
  { name, metadata = {} }: PeerInfo,
  before: InfoSettings,
  wanted: InfoSettings,
): PeerInfo {
  const valuesBefore = new Map(Object.entries(before.metadata));
  const removed = new Set(valuesBefore.keys());
  for (const key of Object.keys(wanted.metadata)) removed.delete(key);
  const kept = Object.entries(metadata).filter(([key]) => !removed.has(key));
  const changed = Object.entries(wanted.metadata).filter(([key, value]) => {
    return valuesBefore.get(key) !== value;
  });
  return {
    name: before.name === wanted.name ? name : wanted.name,
    metadata: Object.fromEntries([...kept, ...changed]),
  };
}
