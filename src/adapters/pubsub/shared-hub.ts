// Starts the pub/sub protocol for a peer's first client, and shares it with all later clients.

import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { ChannelHub } from "../../pubsub/channel-hub.js";

/**
 * The key under which a peer stores its `ChannelHub`, which all its pub/sub clients share. The symbol is global because
 * a bundler may load this file twice, and two hubs would overwrite each other's registry entries.
 */
const HUB = Symbol.for("gossip.pubsub");

/**
 * Returns the pub/sub hub that all of the peer's clients share, and creates it on first use.
 *
 * @throws GossipError STOPPED; INVALID_OPTION for a legacy peer.
 */
export function hubOf(peer: Peer): ChannelHub {
  const host = new AdapterHost(peer);
  const existing = host.getShared<ChannelHub>(HUB);
  if (existing !== undefined) return existing;
  const hub = new ChannelHub(host.pubSubContext());
  host.setShared(HUB, hub);
  return hub;
}
