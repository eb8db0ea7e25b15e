// The store of @fastify/rate-limit.

import type { PeerOrPromise } from "../common/starting-peer.js";
import { callBack } from "../stores/store-keys.js";
import type { Hits } from "./core/hit-tally.js";
import { Counters, type RateLimitOptions, ruleOf } from "./counters.js";

/**
 * The @fastify/rate-limit options that determine which requests a limiter counts, and for how long. They are hashed to
 * tell limiters apart.
 */
const RULE = [
  "max",
  "timeWindow",
  "continueExceeding",
  "exponentialBackoff",
  "keyGenerator",
  "nameSpace",
];

/** Receives a client's hit count, and the milliseconds until its window ends. */
export type FastifyCallback = (
  error: Error | null,
  result?: { current: number; ttl: number },
) => void;

/** An instance of the `store` of @fastify/rate-limit. */
export interface FastifyRateLimitStore {
  /** Adds a hit, and passes the new count to the callback. */
  incr(key: string, callback: FastifyCallback, timeWindow?: number, max?: number): void;
  /** Reads a client's hit count without adding a hit. */
  read(key: string, callback: FastifyCallback): void;
  /** Refunds one hit. */
  decr(key: string, callback: FastifyCallback): void;
  /** Returns a store with separate counters for one route. */
  child(routeOptions: object): FastifyRateLimitStore;
}

interface FastifySettings {
  readonly max?: unknown;
  readonly ban?: number;
  readonly timeWindow?: number;
  readonly continueExceeding?: boolean;
  readonly exponentialBackoff?: boolean;
  readonly routeInfo?: { readonly method?: string; readonly url?: string };
}

/**
 * Creates a store class for @fastify/rate-limit: `app.register(rateLimit, { store: fastifyRateLimitStore(peer), … })`.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function fastifyRateLimitStore(
  peer: PeerOrPromise,
  options: RateLimitOptions = {},
): new (
  settings: object,
) => FastifyRateLimitStore {
  const counters = new Counters(peer, options);
  return class RouteStore implements FastifyRateLimitStore {
    readonly #settings: FastifySettings;
    readonly #prefix: string;
    readonly #isExact: boolean;
    /** Keeps limiters with different settings apart, unless a route or the option `prefix` names the limiter. */
    readonly #suffix: string;

    constructor(settings: FastifySettings = {}, routePrefix?: string) {
      this.#settings = settings;
      this.#isExact = needsExactCounts(settings);
      this.#prefix = routePrefix ?? `fastify:${options.prefix ?? ""}`;
      const name = routePrefix === undefined ? options.prefix : settings.routeInfo?.url;
      const rule = RULE.map((option) => Reflect.get(settings, option));
      this.#suffix = name === undefined ? `~${ruleOf(rule)}` : "";
    }

    incr(key: string, callback: FastifyCallback, timeWindow?: number, max = Infinity): void {
      const windowMs = timeWindow ?? this.#settings.timeWindow ?? 60_000;
      this.#call(key, callback, (stored) => this.#add(stored, windowMs, max));
    }

    read(key: string, callback: FastifyCallback): void {
      this.#call(key, callback, (stored) => counters.read(stored));
    }

    decr(key: string, callback: FastifyCallback): void {
      this.#call(key, callback, (stored) => counters.refund(stored));
    }

    child(route: FastifySettings): FastifyRateLimitStore {
      return new RouteStore(
        route,
        `${this.#prefix}:${route.routeInfo?.method}${route.routeInfo?.url}`,
      );
    }

    #call(key: string, callback: FastifyCallback, call: (stored: string) => Promise<Hits>): void {
      void callBack(call(`${this.#prefix}${this.#suffix}:${key}`), callback);
    }

    async #add(key: string, windowMs: number, max: number): Promise<Hits> {
      const { continueExceeding, exponentialBackoff } = this.#settings;
      const hits = await counters.hit(key, windowMs, this.#isExact ? undefined : max);
      const { current } = hits;
      if (current <= max || !(continueExceeding || exponentialBackoff)) return hits;
      const factor = continueExceeding ? 1 : 2 ** (current - max - 1);
      const ttl = Math.min(windowMs * factor, Number.MAX_SAFE_INTEGER);
      await counters.endWindowIn(key, ttl);
      return { current, ttl };
    }
  };
}

/**
 * Whether every hit must be counted in the store, regardless of the `tolerance` option. That is the case if `max` or
 * `timeWindow` is a function, which may return a different value for each hit, or if a ban or backoff depends on the
 * exact number of rejected hits.
 */
function needsExactCounts(settings: FastifySettings): boolean {
  const { max, timeWindow, ban = -1, continueExceeding, exponentialBackoff } = settings;
  const hasPenalty = ban >= 0 || Boolean(continueExceeding || exponentialBackoff);
  return hasPenalty || typeof max === "function" || typeof timeWindow === "function";
}
