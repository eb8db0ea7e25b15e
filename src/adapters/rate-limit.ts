// `gossip/rate-limit`: counters in a store, for express-rate-limit, @fastify/rate-limit and Nest's throttler. It
// imports none of them.

import type { Peer } from "../peer/peer.js";
import type { Store } from "../store/store.js";
import type { StoreAdapterOptions } from "./store-keys.js";
import { callBack, fittingKey, hashOf, openStore } from "./store-keys.js";

export type { StoreAdapterOptions } from "./store-keys.js";

/** Options of the three adapters. Their store evicts when it is full, so that no request fails for that. */
export interface RateLimitOptions extends Omit<StoreAdapterOptions, "ttlMs"> {
  /** Keeps this limiter's counters apart. For Express the default tells limiters apart by window and limit. */
  readonly prefix?: string | undefined;
}

/** The hits of a client, as express-rate-limit takes them. */
export interface ExpressHits {
  /** The hits in this window. */
  totalHits: number;
  /** When the window ends. */
  resetTime: Date | undefined;
}

/** The `store` of express-rate-limit. */
export interface ExpressRateLimitStore {
  /** Begins each key. */
  prefix: string;
  /** Takes the limiter's options. */
  init(options: { readonly windowMs: number; readonly limit?: unknown }): void;
  /** The hits, without adding one. */
  get(key: string): Promise<ExpressHits | undefined>;
  /** Adds a hit. */
  increment(key: string): Promise<ExpressHits>;
  /** Takes a hit back. */
  decrement(key: string): Promise<void>;
  /** Forgets a client. */
  resetKey(key: string): Promise<void>;
  /** Forgets all clients of this limiter. */
  resetAll(): Promise<void>;
}

/** Gets the hits of a client, and the milliseconds until its window ends. */
export type FastifyCallback = (
  error: Error | null,
  result?: { current: number; ttl: number },
) => void;

/** An instance of the `store` of @fastify/rate-limit. */
export interface FastifyRateLimitStore {
  /** Adds a hit. */
  incr(key: string, callback: FastifyCallback, timeWindow?: number, max?: number): void;
  /** The hits, without adding one. */
  read(key: string, callback: FastifyCallback): void;
  /** Takes a hit back. */
  decr(key: string, callback: FastifyCallback): void;
  /** The counters of one route. */
  child(routeOptions: object): FastifyRateLimitStore;
}

/** The `storage` of Nest's throttler. */
export interface NestThrottlerStorage {
  /** Adds a hit. It takes milliseconds, and gives seconds. */
  increment(
    key: string,
    ttl: number,
    limit: number,
    blockDuration: number,
    throttlerName: string,
  ): Promise<{
    totalHits: number;
    timeToExpire: number;
    isBlocked: boolean;
    timeToBlockExpire: number;
  }>;
}

interface FastifySettings {
  readonly timeWindow?: number;
  readonly continueExceeding?: boolean;
  readonly exponentialBackoff?: boolean;
  readonly routeInfo?: { readonly method?: string; readonly url?: string };
}

/** The hits in a window, and the milliseconds until it ends. */
interface Hits {
  readonly current: number;
  readonly ttl: number;
}

/** Counters with a fixed window. */
class Counters {
  readonly store: Store;

  constructor(peer: Peer, { prefix: _, ...options }: RateLimitOptions) {
    this.store = openStore(peer, { name: "rate-limits", whenFull: "evict" }, options);
  }

  async read(key: string): Promise<Hits> {
    return hitsOf(await this.store.entry(fittingKey(key)));
  }

  async add(key: string, windowMs: number, by = 1): Promise<Hits> {
    return hitsOf(
      await this.store.increment(fittingKey(key), by, { ttlMs: Math.max(1, windowMs) }),
    );
  }

  /** A counter must not stay below zero if its window has ended meanwhile, or other refunds came first. */
  async refund(key: string): Promise<Hits> {
    const hits = await this.read(key);
    if (hits.current <= 0) return hits;
    const left = await this.add(key, 1, -1);
    return left.current < 0 ? await this.add(key, 1) : left;
  }
}

function hitsOf(entry: { value: unknown; expiresAt: number | undefined } | undefined): Hits {
  return {
    current: Number(entry?.value ?? 0),
    ttl: Math.max(0, (entry?.expiresAt ?? 0) - Date.now()),
  };
}

/**
 * For express-rate-limit: `rateLimit({ store: expressRateLimitStore(peer), … })`. Each limiter needs its own.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function expressRateLimitStore(
  peer: Peer,
  options: RateLimitOptions = {},
): ExpressRateLimitStore {
  const counters = new Counters(peer, options);
  let windowMs = 60_000;
  const keyOf = (key: string): string => `express:${store.prefix}:${key}`;
  const infoOf = ({ current, ttl }: Hits): ExpressHits => ({
    totalHits: current,
    resetTime: new Date(Date.now() + ttl),
  });
  const store: ExpressRateLimitStore = {
    prefix: options.prefix ?? "",
    init(limiter) {
      ({ windowMs } = limiter);
      // The limit may be a function, whose source is the same in every process.
      store.prefix = options.prefix ?? hashOf(`${windowMs}/${limiter.limit}`).slice(0, 8);
    },
    async get(key) {
      const hits = await counters.read(keyOf(key));
      return hits.ttl === 0 ? undefined : infoOf(hits);
    },
    increment: async (key) => infoOf(await counters.add(keyOf(key), windowMs)),
    decrement: async (key) => void (await counters.refund(keyOf(key))),
    resetKey: async (key) => void (await counters.store.delete(fittingKey(keyOf(key)))),
    resetAll: () => counters.store.clear({ prefix: keyOf("") }),
  };
  return store;
}

/**
 * For @fastify/rate-limit: `app.register(rateLimit, { store: fastifyRateLimitStore(peer), … })`.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function fastifyRateLimitStore(
  peer: Peer,
  options: RateLimitOptions = {},
): new (
  settings: object,
) => FastifyRateLimitStore {
  const counters = new Counters(peer, options);
  return class RouteStore implements FastifyRateLimitStore {
    readonly #settings: FastifySettings;
    readonly #prefix: string;

    constructor(settings: FastifySettings, prefix = `fastify:${options.prefix ?? ""}:`) {
      this.#settings = settings;
      this.#prefix = prefix;
    }

    incr(key: string, callback: FastifyCallback, timeWindow?: number, max = Infinity): void {
      const windowMs = timeWindow ?? this.#settings.timeWindow ?? 60_000;
      void callBack(this.#add(this.#prefix + key, windowMs, max), callback);
    }

    read(key: string, callback: FastifyCallback): void {
      void callBack(counters.read(this.#prefix + key), callback);
    }

    decr(key: string, callback: FastifyCallback): void {
      void callBack(counters.refund(this.#prefix + key), callback);
    }

    child(route: FastifySettings): FastifyRateLimitStore {
      return new RouteStore(
        route,
        `${this.#prefix}${route.routeInfo?.method}${route.routeInfo?.url}:`,
      );
    }

    async #add(key: string, windowMs: number, max: number): Promise<Hits> {
      const { continueExceeding, exponentialBackoff } = this.#settings;
      const hits = await counters.add(key, windowMs);
      const { current } = hits;
      if (current <= max || !(continueExceeding || exponentialBackoff)) return hits;
      const factor = continueExceeding ? 1 : 2 ** (current - max - 1);
      const ttl = Math.min(windowMs * factor, Number.MAX_SAFE_INTEGER);
      await counters.store.touch(fittingKey(key), Math.max(1, ttl));
      return { current, ttl };
    }
  };
}

/**
 * For Nest's throttler: `ThrottlerModule.forRoot({ storage: nestThrottlerStorage(peer), throttlers })`.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function nestThrottlerStorage(
  peer: Peer,
  options: RateLimitOptions = {},
): NestThrottlerStorage {
  const counters = new Counters(peer, options);
  return {
    async increment(key, ttl, limit, blockDuration, throttlerName) {
      const name = `${options.prefix ?? ""}:${throttlerName}:${key}`;
      const blockKey = `nest-block:${name}`;
      const [hits, found] = await Promise.all([
        counters.add(`nest:${name}`, ttl),
        counters.read(blockKey),
      ]);
      const isNew = found.current === 0 && hits.current > limit;
      const block = isNew ? await counters.add(blockKey, blockDuration) : found;
      return {
        totalHits: hits.current,
        timeToExpire: Math.ceil(hits.ttl / 1_000),
        isBlocked: block.current > 0,
        timeToBlockExpire: Math.ceil(block.ttl / 1_000),
      };
    },
  };
}
