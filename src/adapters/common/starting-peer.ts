// Lets adapters accept a peer that is still starting, for programs without top-level `await`.

import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import type { Peer } from "../../peer/peer.js";
import { startBehind } from "../../peer/pending-start.js";
import { checkOption } from "./option-checks.js";

/** A peer, or the promise that `Peer.start` returns. */
export type PeerOrPromise = Peer | PromiseLike<Peer>;

const starts = new WeakMap<PeerOrPromise, Promise<Peer>>();

export function isPromise(peer: PeerOrPromise): peer is PromiseLike<Peer> {
  return typeof Object(peer).then === "function";
}

/**
 * Checks that an adapter's first argument is a peer, and returns it.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkPeer(peer: Peer): Peer {
  const advice = "a peer from Peer.start, or its promise";
  checkOption("the first argument", typeof peer?.store === "function", advice);
  return peer;
}

/**
 * Resolves with the started peer. If the start fails, it rejects with STOPPED and the original error as `cause`,
 * without causing an unhandled rejection.
 */
export function started(peer: PeerOrPromise): Promise<Peer> {
  if (!isPromise(peer)) return Promise.resolve(peer);
  const start = starts.get(peer) ?? kept(waitFor(peer));
  starts.set(peer, start);
  return start;
}

/**
 * A function that passes a lazily fetched value to `call`. If the value is not available yet, it waits for the value
 * first.
 */
export type WithValue<Value> = <Result>(call: (value: Value) => Promise<Result>) => Promise<Result>;

/**
 * Returns a function that passes the result of `ask` to a callback. `ask` runs only on first use. Callbacks run in the
 * order in which they were passed, and run synchronously once the result is available.
 */
export function onceResolved<Value>(ask: () => Promise<Value>): WithValue<Value> {
  let asked: Promise<Value> | undefined;
  let resolved: { readonly value: Value } | undefined;
  // Count the callbacks that wait for the value, so that a callback passed just after the value resolves does not
  // overtake them.
  let waitingCount = 0;
  return (call) => {
    if (resolved !== undefined) return call(resolved.value);
    asked ??= ask();
    waitingCount += 1;
    const result = asked.then((value) => {
      waitingCount -= 1;
      if (waitingCount === 0) resolved = { value };
      return call(value);
    });
    return kept(result);
  };
}

async function waitFor(promise: PromiseLike<Peer>): Promise<Peer> {
  const start = startBehind(promise);
  try {
    return checkPeer(await (start ?? promise));
  } catch (cause) {
    const message = `the peer did not start: ${thrownText(cause)}`;
    const error = new GossipError("STOPPED", message, { cause });
    // Emit a warning, because Node would not report the failed start: awaiting the application's promise has marked its
    // rejection as handled.
    if (start === undefined) process.emitWarning(error);
    throw error;
  }
}
