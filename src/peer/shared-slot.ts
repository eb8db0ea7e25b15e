// The global slot in which `sharedPeer` stores the peer of this process.

/**
 * The key under which `sharedPeer` keeps its peer on `globalThis`. It is a registered symbol, because each bundle and
 * each reload may have its own copy of this module.
 */
export const SHARED = Symbol.for("gossip.peer");

/** Whether this thread has called `sharedPeer`, which indicates that the application expects hot reloads. */
export function hasSharedPeer(): boolean {
  return SHARED in globalThis;
}
