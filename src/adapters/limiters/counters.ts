// The counters of all rate limiters: fixed windows in a store, kept apart by the limiters' rules.

import { kept } from "../../base/callbacks.js";
import { warnOnce } from "../../base/logger.js";
import { optionText } from "../../base/wrong-input.js";
import type { Peer } from "../../peer/peer.js";
import type { Store } from "../../store/store.js";
import { checkOption } from "../common/option-checks.js";
import {
  onceResolved,
  type PeerOrPromise,
  started,
  type WithValue,
} from "../common/starting-peer.js";
import { openStore, type StoreAdapterOptions } from "../stores/adapter-store.js";
import { DEFAULT_STORES } from "../stores/default-stores.js";
import { fittingKey, hashOf } from "../stores/store-keys.js";
import { allowanceOf, type Hits } from "./core/hit-tally.js";
import { LocalCounts } from "./local-counts.js";
import { RecentBlocks } from "./recent-blocks.js";

/** Options of the rate limiters. Their store evicts when it is full, so that no request fails for that. */
export interface RateLimitOptions extends Omit<StoreAdapterOptions, "ttlMs"> {
  /** Limiters with the same prefix share their counters. Without one, a limiter's keys depend on its rule and on the peer's other limiters. */
  readonly prefix?: string | undefined;
  /**
   * The share of the limit, from 0 to 1, by which a decision may be wrong either way. Most hits then need no write to
   * the store. Default: 0, which counts exactly.
   */
  readonly tolerance?: number | undefined;
}

/** The limiters of one peer that have the same store and prefix. */
interface Group {
  readonly firstRule: string;
  hasOtherRules: boolean;
  unknownRuleCount: number;
  /** Fixed at its first use, so that a limiter that is made later resets no counter. */
  firstSuffix?: string;
}

/** What a limiter with a tolerance keeps in its own process. */
interface LocalState {
  readonly peer: Peer;
  readonly counts: LocalCounts;
  readonly blocks: RecentBlocks;
}

const COLLISION_WARNING =
  "rate limiters without a prefix collide, so their keys depend on the limiters of this process, " +
  "and a process with other limiters counts separately: give each limiter's store a prefix";

const groupsByPeer = new WeakMap<Peer, Map<string, Group>>();
const localCountsByPeer = new WeakMap<Peer, Map<string, LocalCounts>>();

/** Counters with a fixed window. */
export class Counters {
  readonly store: Store;
  readonly #peer: Promise<Peer>;
  readonly #hasPrefix: boolean;
  readonly #tolerance: number;
  /** Only with a tolerance, once the peer has started. */
  #local: LocalState | undefined;

  constructor(peer: PeerOrPromise, { prefix, tolerance = 0, ...options }: RateLimitOptions) {
    const isShare = typeof tolerance === "number" && tolerance >= 0 && tolerance <= 1;
    checkOption("tolerance", isShare, `a number from 0 to 1, not ${optionText(tolerance)}`);
    this.store = openStore(peer, DEFAULT_STORES.rateLimits, options);
    this.#peer = started(peer);
    this.#hasPrefix = prefix !== undefined;
    this.#tolerance = tolerance;
    const onStarted = (running: Peer): void => {
      this.#local = {
        peer: running,
        counts: localCountsOf(running, this.store.name),
        blocks: new RecentBlocks(running.environment, (key) => this.read(key)),
      };
    };
    if (tolerance > 0) void kept(this.#peer.then(onStarted));
  }

  /**
   * Registers a limiter, and supplies the suffix of its prefix. That is empty unless another rule has
   * the same prefix, so a lone limiter shares its keys with 0.3.0. Unknown rules are numbered in order.
   */
  register(prefix: string, settings: readonly unknown[] | "unknown"): WithValue<string> {
    const name = `${this.store.name} ${prefix}`;
    const registered = this.#peer.then((peer) => {
      const groups = groupsByPeer.get(peer) ?? new Map<string, Group>();
      const rule = ruleOf(
        settings === "unknown" ? [groups.get(name)?.unknownRuleCount ?? 0] : settings,
      );
      const group = groups.get(name) ?? {
        firstRule: rule,
        hasOtherRules: false,
        unknownRuleCount: 0,
      };
      groupsByPeer.set(peer, groups.set(name, group));
      if (settings === "unknown") group.unknownRuleCount += 1;
      group.hasOtherRules ||= rule !== group.firstRule;
      if (group.hasOtherRules && !this.#hasPrefix) warnOnce(peer.logger, COLLISION_WARNING);
      return { rule, group };
    });
    void kept(registered);
    return onceResolved(async () => {
      const { rule, group } = await registered;
      if (rule !== group.firstRule) return `~${rule}`;
      group.firstSuffix ??= group.hasOtherRules ? `~${rule}` : "";
      return group.firstSuffix;
    });
  }

  async read(key: string): Promise<Hits> {
    const stored = fittingKey(key);
    const hits = hitsOf(await this.store.entry(stored));
    return this.#local?.counts.withUnsent(stored, hits) ?? hits;
  }

  /** With a tolerance, it may return a block that was removed a moment ago. */
  readBlock(key: string): Promise<Hits> {
    return this.#local?.blocks.read(key) ?? this.read(key);
  }

  /** Adds a hit, within the tolerance. Without a limit, the store counts it. */
  hit(key: string, windowMs: number, limit = 0, isBlocking = false): Promise<Hits> {
    if (this.#local === undefined || !(windowMs > 0)) return this.add(key, windowMs);
    const { peer, counts } = this.#local;
    const { join, shutdown, isStopping, members } = peer.runtime;
    // Before the join the number of members is unknown, and at the end local hits would be lost.
    const isSteady = join.hasJoined() && !shutdown.aborted && !isStopping;
    const allowance = isSteady ? allowanceOf(limit, this.#tolerance, members.live().size) : 0;
    const rule = { limit, windowMs: lifetimeOf(windowMs), allowance, isBlocking };
    return counts.hit(this.store, fittingKey(key), rule) ?? this.add(key, windowMs);
  }

  async add(key: string, windowMs: number, by = 1): Promise<Hits> {
    if (windowMs <= 0) return { current: by, ttl: 0 };
    return hitsOf(await this.store.increment(fittingKey(key), by, { ttlMs: lifetimeOf(windowMs) }));
  }

  /** A counter must not stay below zero if its window has ended meanwhile, or other refunds came first. */
  async refund(key: string): Promise<Hits> {
    const local = this.#local?.counts.refund(fittingKey(key));
    if (local !== undefined) return local;
    const hits = await this.read(key);
    if (hits.current <= 0) return hits;
    const left = await this.add(key, 1, -1);
    return left.current < 0 ? await this.add(key, 1) : left;
  }

  async endWindowIn(key: string, durationMs: number): Promise<void> {
    await this.store.touch(fittingKey(key), lifetimeOf(durationMs));
  }

  async reset(key: string): Promise<void> {
    this.#local?.counts.forget(fittingKey(key));
    await this.store.delete(fittingKey(key));
  }

  resetAll(prefix: string): Promise<void> {
    this.#local?.counts.forgetAll(prefix);
    return this.store.clear({ prefix });
  }
}

/** All limiters of a peer share them, so that each key has one allowance. */
function localCountsOf(peer: Peer, storeName: string): LocalCounts {
  const byStore = localCountsByPeer.get(peer) ?? new Map<string, LocalCounts>();
  const counts = byStore.get(storeName) ?? new LocalCounts(peer.environment);
  localCountsByPeer.set(peer, byStore.set(storeName, counts));
  return counts;
}

/** A short name for a limiter's settings. A function counts with its source, which is the same in every process. */
export function ruleOf(settings: readonly unknown[]): string {
  return hashOf(settings.map(String).join("/")).slice(0, 8);
}

/** Hosts pass on strings and NaN from the environment. In their own stores, a window of NaN never ends. */
function lifetimeOf(windowMs: number): number {
  return windowMs < Number.MAX_SAFE_INTEGER ? Math.max(1, windowMs) : Number.MAX_SAFE_INTEGER;
}

function hitsOf(entry: { value: unknown; expiresAt: number | undefined } | undefined): Hits {
  return {
    current: Number(entry?.value ?? 0),
    ttl: Math.max(0, (entry?.expiresAt ?? 0) - Date.now()),
  };
}
