// Makes a peer's shards, singletons, leases, maps and stores all report problems, as a broken application would.

import type { Peer } from "gossip";

/** The `limits` option with which to start the peer, so that `sicken` nearly fills `maxMapBytes`. */
export const SMALL_MAPS = { maxMapBytes: 70_000 };

const fail = (message: string) => () => Promise.reject(new Error(message));
const onError = () => {};

/**
 * Makes the peer's shards, singletons, leases, maps and stores each report a problem, and resolves after the last
 * problem has occurred. No other member may have registered the shards and singletons used here.
 */
export async function sicken(peer: Peer): Promise<void> {
  peer.shards("carts", { count: 8, open: fail("the database refuses the password"), onError });
  peer.singleton("billing", fail("no such column"), { onError });
  const lease = { read: fail("permission denied"), write: fail("permission denied") };
  peer.singleton("invoices", () => {}, { lease, onError });
  peer.map("prices").set("all", new Uint8Array(63_000));
  const cache = peer.store("cache", { maxBytes: 1, onError });
  await cache.set("key", 1).catch(onError);
  await new Promise((resolve) => {
    const open = () => void setImmediate(() => rooms.stop());
    const close = () => new Uint8Array(1);
    const rooms = peer.shards("rooms", { count: 1, open, close, onError: resolve });
  });
}
