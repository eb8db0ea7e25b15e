// The hit counters behind all rate limiter adapters. Each counter is a key in a store that expires at the end of a
// fixed time window. Limiters with different settings use different keys.

import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import { optionText } from "../../base/input/wrong-input.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import type { Store } from "../../store/store.js";
import { checkOption } from "../common/option-checks.js";
import {
  isPromise,
  onceResolved,
  type PeerOrPromise,
  started,
  type WithValue,
} from "../common/starting-peer.js";
import { openStore, type StoreAdapterOptions } from "../stores/adapter-store.js";
import { DEFAULT_STORES } from "../stores/default-stores.js";
import { hashOf, toStoreKey } from "../stores/store-keys.js";
import { allowanceOf, type Hits } from "./core/hit-tally.js";
import { LocalCounts } from "./local-counts.js";
import { RecentBlocks } from "./recent-blocks.js";

/**
 * Options of the rate limiters. By default their store evicts keys when it is full, so a full store fails no request.
 */
export interface RateLimitOptions extends Omit<StoreAdapterOptions, "ttlMs"> {
  /**
   * Limiters with the same prefix share their counters. Without a prefix, a limiter's keys are derived from its
   * settings, such as its window.
   */
  readonly prefix?: string | undefined;
  /**
   * The permitted counting error, as a fraction of the limit from 0 to 1. A client may be admitted that far over the
   * limit, or be rejected that far below it. With a tolerance, most hits need no write to the store. Default: 0, which
   * counts exactly.
   */
  readonly tolerance?: number | undefined;
}

/**
 * The in-process state of a limiter whose `tolerance` option is above 0, and which therefore counts some hits locally.
 */
interface LocalState {
  readonly peer: Peer;
  readonly host: AdapterHost;
  readonly counts: LocalCounts;
  readonly blocks: RecentBlocks;
}

const COLLISION =
  "two rate limiters with the same windowMs and limit but different rules would share their counters: give each limiter's store a prefix";

/** The rule of each limiter without a prefix, by its store and its keys. */
const rulesByPeer = new WeakMap<Peer, Map<string, string>>();
const localCountsByPeer = new WeakMap<Peer, Map<string, LocalCounts>>();

/** Fixed-window hit counters in a store. */
export class Counters {
  readonly store: Store;
  readonly #given: PeerOrPromise;
  readonly #tolerance: number;
  /**
   * The state for counting hits locally. It is set after the peer has started, and only if the `tolerance` option is
   * above 0.
   */
  #local: LocalState | undefined;

  constructor(peer: PeerOrPromise, { prefix: _, tolerance = 0, ...options }: RateLimitOptions) {
    const isShare = typeof tolerance === "number" && tolerance >= 0 && tolerance <= 1;
    checkOption("tolerance", isShare, `a number from 0 to 1, not ${optionText(tolerance)}`);
    this.store = openStore(peer, DEFAULT_STORES.rateLimits, options);
    this.#given = peer;
    this.#tolerance = tolerance;
    const onStarted = (running: Peer): void => {
      this.#local = {
        peer: running,
        host: new AdapterHost(running),
        counts: localCountsOf(running, this.store.name),
        blocks: new RecentBlocks(running.environment, (key) => this.read(key)),
      };
    };
    if (tolerance > 0) void kept(started(peer).then(onStarted));
  }

  /**
   * Reserves the keys of a limiter that has no prefix of its own. Returns a function that delays each of the limiter's
   * calls until the reservation has succeeded. A limiter whose settings are unknown shares its keys with no other
   * limiter.
   *
   * @throws GossipError INVALID_OPTION if a limiter with other settings has the keys. If the peer is still starting,
   * the calls reject with that error instead.
   */
  reserve(keys: string, settings: readonly unknown[] | "unknown"): WithValue<void> {
    const name = `${this.store.name} ${keys}`;
    const reserve = (peer: Peer): void => {
      const rules = rulesByPeer.get(peer) ?? new Map<string, string>();
      const rule = settings === "unknown" ? settings : ruleOf(settings);
      const isTaken = rules.has(name) && (rules.get(name) !== rule || rule === "unknown");
      // After a hot reload, the earlier limiter is gone.
      if (isTaken && !new AdapterHost(peer).expectsReloads)
        throw new GossipError("INVALID_OPTION", COLLISION);
      rulesByPeer.set(peer, rules.set(name, rule));
    };
    const peer = this.#given;
    const reserved = isPromise(peer)
      ? kept(started(peer).then(reserve))
      : Promise.resolve(reserve(peer));
    return onceResolved(() => reserved);
  }

  async read(key: string): Promise<Hits> {
    const stored = toStoreKey(key);
    const hits = hitsOf(await this.store.entry(stored));
    return this.#local?.counts.withUnsent(stored, hits) ?? hits;
  }

  /**
   * Reads the key that records that a client is blocked. If the `tolerance` option is above 0, the result is cached, so
   * it may show a block that was just removed.
   */
  readBlock(key: string): Promise<Hits> {
    return this.#local?.blocks.read(key) ?? this.read(key);
  }

  /** Adds a hit, and counts it locally if the tolerance allows. Without a `limit`, the hit always goes to the store. */
  hit(key: string, windowMs: number, limit = 0, isBlocking = false): Promise<Hits> {
    if (this.#local === undefined || !(windowMs > 0)) return this.add(key, windowMs);
    const { peer, host, counts } = this.#local;
    // Count no hits locally (allowance 0) until the peer has joined, because the number of members is still unknown.
    // Count none locally during shutdown either, because those hits would be lost. Every hit then goes to the store.
    const isSteady = host.hasJoined && !host.isClosing;
    const allowance = isSteady ? allowanceOf(limit, this.#tolerance, peer.members().size) : 0;
    const rule = { limit, windowMs: lifetimeOf(windowMs), allowance, isBlocking };
    return counts.hit(this.store, toStoreKey(key), rule) ?? this.add(key, windowMs);
  }

  async add(key: string, windowMs: number, by = 1): Promise<Hits> {
    if (windowMs <= 0) return { current: by, ttl: 0 };
    return hitsOf(await this.store.increment(toStoreKey(key), by, { ttlMs: lifetimeOf(windowMs) }));
  }

  /**
   * Refunds one hit by decrementing the counter. If the counter becomes negative, the decrement is undone. That happens
   * if, between the read and the decrement, the window expires or other refunds are applied.
   */
  async refund(key: string): Promise<Hits> {
    const local = this.#local?.counts.refund(toStoreKey(key));
    if (local !== undefined) return local;
    const hits = await this.read(key);
    if (hits.current <= 0) return hits;
    const left = await this.add(key, 1, -1);
    return left.current < 0 ? await this.add(key, 1) : left;
  }

  async endWindowIn(key: string, durationMs: number): Promise<void> {
    await this.store.touch(toStoreKey(key), lifetimeOf(durationMs));
  }

  async reset(key: string): Promise<void> {
    this.#local?.counts.forget(toStoreKey(key));
    await this.store.delete(toStoreKey(key));
  }

  resetAll(prefix: string): Promise<void> {
    this.#local?.counts.forgetAll(prefix);
    return this.store.clear({ prefix });
  }
}

/**
 * Returns the peer's locally counted hits for a store. All limiters of the peer share this object, so that using
 * several limiters does not multiply the hits that a key may be granted locally.
 */
function localCountsOf(peer: Peer, storeName: string): LocalCounts {
  const byStore = localCountsByPeer.get(peer) ?? new Map<string, LocalCounts>();
  const counts = byStore.get(storeName) ?? new LocalCounts(peer.environment);
  localCountsByPeer.set(peer, byStore.set(storeName, counts));
  return counts;
}

/**
 * Returns a short hash of a limiter's settings. A function is hashed by its source text, which is the same in every
 * process.
 */
export function ruleOf(settings: readonly unknown[]): string {
  return hashOf(settings.map(String).join("/")).slice(0, 8);
}

/**
 * Converts a rate-limit window to a valid `ttlMs` for the store. Limiter libraries pass on strings and NaN from
 * environment variables, and their own stores treat a window of NaN as endless.
 */
function lifetimeOf(windowMs: number): number {
  return windowMs < Number.MAX_SAFE_INTEGER ? Math.max(1, windowMs) : Number.MAX_SAFE_INTEGER;
}

function hitsOf(entry: { value: unknown; expiresAt: number | undefined } | undefined): Hits {
  return {
    current: Number(entry?.value ?? 0),
    ttl: Math.max(0, (entry?.expiresAt ?? 0) - Date.now()),
  };
}
