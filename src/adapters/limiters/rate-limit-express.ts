// The store of express-rate-limit, express-slow-down and hono-rate-limiter.

import { kept } from "../../base/callbacks.js";
import type { PeerOrPromise, WithValue } from "../common/starting-peer.js";
import { reporter } from "../stores/adapter-store.js";
import type { Hits } from "./core/hit-tally.js";
import { Counters, type RateLimitOptions, ruleOf } from "./counters.js";

/**
 * The express-rate-limit options that determine which requests a limiter counts. Limiters without a prefix must not
 * share counters if they differ in these options.
 */
const RULE = [
  "keyGenerator",
  "skip",
  "skipFailedRequests",
  "skipSuccessfulRequests",
  "requestWasSuccessful",
];

/**
 * The express-rate-limit options that undo a hit after the response has been sent. If either is set, another process
 * may lower a count at any time, so this adapter ignores its `tolerance` option.
 */
const REFUNDS = ["skipFailedRequests", "skipSuccessfulRequests"];

/** A client's hit count, in the format that express-rate-limit expects. */
export interface ExpressHits {
  /** The number of hits in the current window. */
  totalHits: number;
  /** The time at which the window ends. This store always returns a `Date`. */
  // biome-ignore lint/suspicious/noExplicitAny: programs may assign undefined, which hono-rate-limiter's type refuses under exactOptionalPropertyTypes.
  resetTime: any;
}

/** The `store` of express-rate-limit. */
export interface ExpressRateLimitStore {
  /** The prefix of all keys of this limiter. */
  prefix: string;
  /** Called by the limiter with its options. */
  init(options: { readonly windowMs: number; readonly limit?: unknown }): void;
  /** Returns a client's hits without adding one, or undefined if the client has no current window. */
  get(key: string): Promise<ExpressHits | undefined>;
  /** Adds a hit, and returns the new count. */
  increment(key: string): Promise<ExpressHits>;
  /** Refunds one hit. */
  decrement(key: string): Promise<void>;
  /** Resets a client's counter. */
  resetKey(key: string): Promise<void>;
  /** Resets the counters of all clients of this limiter. */
  resetAll(): Promise<void>;
}

/**
 * Creates a store for express-rate-limit and hono-rate-limiter. Each limiter needs its own store.
 *
 * ```ts
 * import { rateLimit } from "express-rate-limit";
 * import { expressRateLimitStore } from "gossip/rate-limit";
 *
 * const limiter = rateLimit({ limit: 5, store: expressRateLimitStore(peer, { prefix: "login" }) });
 * ```
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function expressRateLimitStore(
  peer: PeerOrPromise,
  options: RateLimitOptions = {},
): ExpressRateLimitStore {
  const counters = new Counters(peer, options);
  const report = reporter(peer, options);
  const onFailure = (error: unknown): void =>
    report("a rate limiter did not take hits back", error);
  let windowMs = 60_000;
  let limit: number | undefined;
  let whenReserved: WithValue<void> = (call) => call();
  const withKey = <Result>(
    key: string,
    call: (stored: string) => Promise<Result>,
  ): Promise<Result> => whenReserved(() => call(`express:${store.prefix}:${key}`));
  const infoOf = ({ current, ttl }: Hits): ExpressHits => ({
    totalHits: current,
    resetTime: new Date(Date.now() + ttl),
  });
  const add = (stored: string): Promise<Hits> => counters.hit(stored, windowMs, limit);
  const reset = (stored: string): Promise<void> => counters.reset(stored);
  const resetAll = (prefix: string): Promise<void> => counters.resetAll(prefix);
  const store: ExpressRateLimitStore = {
    prefix: options.prefix ?? "",
    init(limiter) {
      ({ windowMs } = limiter);
      const hasRefunds = REFUNDS.some((name) => Reflect.get(limiter, name));
      limit = hasRefunds || typeof limiter.limit === "function" ? undefined : Number(limiter.limit);
      store.prefix = options.prefix ?? ruleOf([windowMs, limiter.limit]);
      if (options.prefix !== undefined) return;
      // A limit of 0 indicates express-slow-down, which does not pass its own options to the store. Its rule for
      // counting requests is therefore unknown.
      const rule = limiter.limit === 0 ? "unknown" : RULE.map((name) => Reflect.get(limiter, name));
      try {
        whenReserved = counters.reserve(`express:${store.prefix}`, rule);
      } catch (error) {
        // express-rate-limit 8 only logs this error, and goes on using the store.
        whenReserved = () => Promise.reject(error);
        throw error;
      }
    },
    async get(key) {
      const hits = await withKey(key, (stored) => counters.read(stored));
      return hits.ttl === 0 ? undefined : infoOf(hits);
    },
    increment: async (key) => infoOf(await withKey(key, add)),
    async decrement(key) {
      // Catch errors here. The limiter calls `decrement` after the response has been sent, and most of its versions
      // would leave a rejection unhandled.
      await withKey(key, (stored) => counters.refund(stored)).catch(onFailure);
    },
    // Applications often do not await `resetKey` and `resetAll`, because the limiter's default store cannot fail. So
    // failures are reported here.
    resetKey: (key) => kept(withKey(key, reset), onFailure),
    resetAll: () => kept(withKey("", resetAll), onFailure),
  };
  return store;
}
