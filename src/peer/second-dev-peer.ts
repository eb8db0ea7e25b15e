// Warns if a process in development starts a peer while an earlier one still runs.

import type { PeerView } from "./peer-view.js";

/**
 * The key of the list of development peers in this process. The list is kept on `globalThis` under a `Symbol.for` key,
 * because a hot reload may evaluate this module again.
 */
const DEV_PEERS = Symbol.for("gossip.dev.peers");

const SECOND_PEER =
  "this process already runs a peer with dev: if a reload started this second one, call sharedPeer in place of Peer.start, or the earlier peer keeps running the old code";

/**
 * Records a started peer, and warns if another development peer is still running in this process. Call it for every
 * started peer.
 */
export function warnOfSecondDevPeer(peer: PeerView): void {
  if (!peer.runtime.setup.options.isDev) return;
  const earlier: PeerView[] = Reflect.get(globalThis, DEV_PEERS) ?? [];
  const running = earlier.filter(({ runtime }) => !runtime.isStopping && !runtime.shutdown.aborted);
  if (running.length > 0) peer.logger.warn({}, SECOND_PEER);
  Reflect.set(globalThis, DEV_PEERS, [...running, peer]);
}
