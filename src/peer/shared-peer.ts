// Keeps a single peer for the process, even if its modules are evaluated more than once, as with hot reloading or
// bundling.

import { kept } from "../base/callbacks.js";
import { warnOnce } from "../base/logger.js";
import type { PeerOptions } from "./options/options.js";
import { Peer } from "./peer.js";
import { pendingStart } from "./pending-start.js";
import { SHARED } from "./shared-slot.js";

/**
 * The options that `sharedPeer` skips when it checks whether a later call passed different options. Each evaluation of
 * the calling module creates new objects for them.
 */
const UNCOMPARED_OPTIONS = ["logger", "signal"];

interface Shared {
  /** The promise that every call of `sharedPeer` returns. */
  readonly promise: Promise<Peer>;
  /**
   * A second promise for the peer's start, which settles together with `promise`. Library code awaits only this one.
   * `promise` thus has no handler from the library, and a failed start that the application ignores surfaces as an
   * unhandled rejection.
   */
  readonly start: Promise<Peer>;
  readonly optionTexts: ReadonlyMap<string, string>;
  /** Undefined until the peer has started. */
  peer?: Peer;
}

/**
 * Returns the single peer of this process, however often the calling module is evaluated or bundled. The first call
 * starts the peer. Later calls return the same peer, and warn if their options differ. After a failed start, a stop or
 * a leave, the next call starts a new peer.
 *
 * With `dev`, registering a handler, a singleton or a set of shards again under the same name replaces the earlier one.
 * Each worker thread has its own peer.
 *
 * ```ts
 * import { optionsFromEnv, sharedPeer } from "gossip";
 *
 * export const peer = await sharedPeer(optionsFromEnv());
 * ```
 *
 * @throws {@link GossipError} As {@link Peer.start}.
 */
export function sharedPeer(options: PeerOptions): Promise<Peer> {
  const existing: Shared | undefined = Reflect.get(globalThis, SHARED);
  const previousEnd = existing?.peer && endOf(existing.peer);
  if (existing !== undefined && previousEnd === undefined) {
    void kept(existing.start.then((peer) => warnOfChanges(peer, existing.optionTexts, options)));
    return existing.promise;
  }
  const start = startAfter(previousEnd, options).then(
    (peer) => {
      peer.runtime.expectsReloads = peer.runtime.setup.options.isDev;
      shared.peer = peer;
      return peer;
    },
    (error: unknown) => {
      // Forget the failed start, so that the next call of `sharedPeer` tries again. A hot reload may have corrected the
      // options by then.
      Reflect.deleteProperty(globalThis, SHARED);
      throw error;
    },
  );
  const shared: Shared = { promise: pendingStart(start), start, optionTexts: textsOf(options) };
  Reflect.set(globalThis, SHARED, shared);
  return shared.promise;
}

/**
 * If the peer is stopping or leaving, returns a promise that resolves when it has stopped. Returns undefined while the
 * peer is still in use. The peer counts as in use during the application's graceful shutdown, because running requests
 * still need it.
 */
function endOf(peer: Peer): Promise<void> | undefined {
  const { isStopping, isShuttingDown, shutdown } = peer.runtime;
  if (isStopping) return peer.stop();
  return shutdown.aborted && !isShuttingDown ? peer.leave() : undefined;
}

/**
 * Starts a peer after the previous one has stopped, because that peer holds the port and the data directory until then.
 */
async function startAfter(
  previousEnd: Promise<void> | undefined,
  options: PeerOptions,
): Promise<Peer> {
  if (previousEnd !== undefined) await previousEnd.catch(() => {});
  return await Peer.start(options);
}

/**
 * Warns if the options differ from those of the running peer. The warning names the options but not their values, which
 * may contain keys.
 */
function warnOfChanges(peer: Peer, before: Shared["optionTexts"], options: PeerOptions): void {
  const after = textsOf(options);
  const names = new Set([...before.keys(), ...after.keys()]);
  const changed = [...names].filter((name) => before.get(name) !== after.get(name));
  if (changed.length === 0) return;
  const message = `sharedPeer ignores the changed options (${changed.join(", ")}), because its peer is already running: restart the process to apply them`;
  warnOnce(peer.logger, message);
}

/** Serialises each option, so that options created by two evaluations of the same code compare equal. */
function textsOf(options: PeerOptions): Map<string, string> {
  const texts = new Map<string, string>();
  for (const name of Object.keys(options ?? {})) {
    if (UNCOMPARED_OPTIONS.includes(name)) continue;
    try {
      const value: unknown = Reflect.get(options, name);
      if (value !== undefined) texts.set(name, JSON.stringify(value) ?? typeof value);
    } catch {
      // Skip an option that cannot be serialised. `Peer.start` reports invalid options.
    }
  }
  return texts;
}
