// Opens the replicated store behind an adapter. Also reports the store's errors, which the third-party library that
// calls the adapter would otherwise swallow.

import { kept } from "../../base/callbacks.js";
import { GossipError, type GossipErrorCode } from "../../base/core/errors.js";
import { loggedText } from "../../base/core/thrown.js";
import { keepContext } from "../../base/empty-context.js";
import { knownOptions } from "../../base/input/call-options.js";
import type { KeyFilter } from "../../base/values/state-values.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { Store } from "../../store/store.js";
import { STORE_OPTIONS } from "../../store/store-options.js";
import type { StoreOptions } from "../../store/store-types.js";
import {
  checkPeer,
  isPromise,
  onceResolved,
  type PeerOrPromise,
  started,
} from "../common/starting-peer.js";

/** Without `onError`, each kind of failure is reported at most once in this period. */
const REPORT_PERIOD_MS = 60_000;

const USE_NAME = "give name, which selects a store with keys of its own";
const USE_PEER = "remove it, because the peer replaces the Redis client";
/**
 * Options of the common Redis stores and of connect-mongo that the adapters refuse, each with the advice of its error.
 */
const REDIS_OPTIONS = new Map([
  ["prefix", USE_NAME],
  ["keyPrefix", USE_NAME],
  ["db", USE_NAME],
  ["namespace", `pass it to Keyv, or ${USE_NAME}`],
  ["nameSpace", "give prefix"],
  ["ttl", "give ttlMs, in milliseconds"],
  ["touchAfter", "give touchAfterMs, in milliseconds"],
  ["disableTTL", "give ttlMs: Infinity"],
  ["connectionTimeout", "give timeoutMs"],
  ["client", USE_PEER],
  ["redis", USE_PEER],
  ["sendCommand", USE_PEER],
  ["storeClient", USE_PEER],
  ["url", USE_PEER],
]);

/** The options of an adapter's store. */
export interface StoreAdapterOptions extends Omit<StoreOptions, "schema" | "codec"> {
  /**
   * The name of the store. Default: `sessions` for sessions, `rate-limits` for rate limiters, `cache` for Keyv, and
   * `next` for Next.js.
   */
  readonly name?: string | undefined;
}

/**
 * Reports an adapter's failure in the same way as an error of its store, for example to the option `onError`.
 * `foreignCode` is the error code to use if `cause` is not a GossipError.
 */
export type Report = (what: string, cause: unknown, foreignCode?: GossipErrorCode) => void;

export function openStore(
  peer: PeerOrPromise,
  defaults: StoreAdapterOptions,
  given: StoreAdapterOptions,
): Store {
  const chosen = Object.entries(given).filter(([, value]) => value !== undefined);
  for (const [option] of chosen) {
    const advice = REDIS_OPTIONS.get(option);
    if (advice) throw new GossipError("INVALID_OPTION", `store has no option ${option}: ${advice}`);
  }
  const { name = "", ...options } = { ...defaults, ...Object.fromEntries(chosen) };
  // Check now, because the peer may start much later.
  knownOptions("store", options, STORE_OPTIONS);
  const open = (running: Peer): Store => running.store(name, options);
  if (!isPromise(peer)) return open(checkPeer(peer));
  const opening = started(peer).then(open);
  opening.catch((error) => reporter(peer, {})(`the store ${name} did not open`, error));
  return waitingStore(name, opening);
}

/** Returns a stand-in store whose calls wait, in order, until the real store is open. */
function waitingStore(name: string, opening: Promise<Store>): Store {
  const waiting = Object.create(Store.prototype);
  const whenOpen = onceResolved(() => opening);
  for (const method of Object.getOwnPropertyNames(Store.prototype)) {
    if (method === "constructor") continue;
    waiting[method] = (...given: unknown[]) =>
      whenOpen((store) => Reflect.get(store, method).apply(store, given));
  }
  async function* keys(filter?: KeyFilter): AsyncGenerator<string> {
    yield* (await opening).keys(filter);
  }
  return Object.assign(waiting, { name, keys });
}

/**
 * Returns a function that reports an adapter's errors. It reports nothing if the peer failed to start, because the
 * application already knows that.
 */
export function reporter(peer: PeerOrPromise, { onError }: StoreAdapterOptions): Report {
  const listener = onError && keepContext(onError);
  const quietUntilMs = new Map<string, number>();
  return (what, cause, foreignCode = "INVALID_VALUE") => {
    const code = cause instanceof GossipError ? cause.code : foreignCode;
    const report = (running: Peer): void => {
      const nowMs = running.environment.now();
      if (onError === undefined && nowMs < (quietUntilMs.get(what + code) ?? nowMs)) return;
      quietUntilMs.set(what + code, nowMs + REPORT_PERIOD_MS);
      const error = new GossipError(code, `${what}: ${loggedText(cause)}`, { cause });
      new AdapterHost(running).reportError(error, listener);
    };
    void kept(started(peer).then(report));
  };
}
