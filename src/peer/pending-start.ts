// Lets adapters wait for `Peer.start` without marking its promise as handled. A failed start thus remains an unhandled
// rejection unless the application handles it.

import { GossipError } from "../base/core/errors.js";
import { isThenable } from "../base/traces.js";

/** The symbol is in the global registry, because a bundler may load a second copy of this package. */
const INNER = Symbol.for("gossip.start");

/**
 * Derives the promise that the application receives from `start`. Adapters wait for the original promise, so they never
 * mark the derived one as handled.
 */
export function pendingStart<Started>(start: Promise<Started>): Promise<Started> {
  return Object.defineProperty(start.then(), INNER, { value: start });
}

/**
 * Returns the original promise from which {@link pendingStart} derived this one, or undefined for any other promise.
 */
export function startBehind<Started>(promise: PromiseLike<Started>): Promise<Started> | undefined {
  return Reflect.get(promise, INNER);
}

/**
 * Throws if the caller passed a promise of a peer to a function that needs a started peer.
 *
 * @throws GossipError INVALID_OPTION
 */
export function refusePromise(call: string, peer: unknown): void {
  if (!isThenable(peer)) return;
  const message = `${call} needs a peer, and got a promise: await Peer.start or sharedPeer first`;
  throw new GossipError("INVALID_OPTION", message);
}
