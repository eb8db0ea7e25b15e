// The global slot in which `sharedPeer` stores the peer of this process.

/**
 * The peer is kept on `globalThis` under a registered symbol, because each bundle and each reload may have its own copy
 * of this module.
 */
export const SHARED = Symbol.for("gossip.peer");

/** Whether this thread has called `sharedPeer`, which indicates that the application expects hot reloads. */
export function hasSharedPeer(): boolean {
  return SHARED in globalThis;
}
