// Lets adapters wait for `Peer.start` without marking its promise as handled. If the start fails, the application
// therefore still gets an unhandled rejection, unless it handles the error itself.

import { GossipError } from "../base/core/errors.js";
import { isThenable } from "../base/traces.js";

/**
 * The key under which the promise returned by `Peer.start` stores the internal start promise. It uses `Symbol.for`,
 * because a bundler may load a second copy of this package.
 */
const INNER = Symbol.for("gossip.start");

/**
 * Returns a new promise for the application, which settles like `start`. Adapters await the original `start` instead.
 * If the application ignores a failed start, it therefore still gets an unhandled rejection.
 */
export function pendingStart<Started>(start: Promise<Started>): Promise<Started> {
  return Object.defineProperty(start.then(), INNER, { value: start });
}

/**
 * If `promise` was returned by {@link pendingStart}, returns the promise that was passed to that function. Returns
 * undefined for any other promise.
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
