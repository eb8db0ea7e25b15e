// An agent's own info, where both its settings and `gossip info set` have a say in it.

import type { PeerInfo } from "gossip/internal/peer.js";
import type { FullSettings } from "./agent-settings.js";

/** What the settings say of it. */
export type InfoSettings = Pick<FullSettings, "name" | "metadata">;

/** The info as it is to be once the settings are others: what they do not change stays as it was set. */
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
