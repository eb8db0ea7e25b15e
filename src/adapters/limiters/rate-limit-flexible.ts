// A limiter for rate-limiter-flexible. It extends the base class of that library's store limiters, which implements
// blocking, delays and the insurance limiter.

import { checkOption } from "../common/option-checks.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import { openStore } from "../stores/adapter-store.js";
import { DEFAULT_STORES } from "../stores/default-stores.js";
import { toStoreKey } from "../stores/store-keys.js";
import { type RateLimitOptions, ruleOf } from "./counters.js";

/** The exports of rate-limiter-flexible that {@link flexibleRateLimiter} needs. */
export interface FlexibleLibrary<Settings, Limiter> {
  /** The library's Redis limiter. It is used only to reach its base class, which the library does not export. */
  readonly RateLimiterRedis: new (
    settings: Settings,
  ) => Limiter;
  /** The result class. The library and applications check results against it with `instanceof`. */
  readonly RateLimiterRes: new (
    remaining: number,
    msBeforeNext: number,
    consumed: number,
    isFirst: boolean,
  ) => unknown;
}

type StoreLimiter = new (
  settings: object,
) => {
  readonly points: number;
  readonly duration: number;
  readonly blockDuration: number;
};

interface Counter {
  readonly value: unknown;
  readonly expiresAt: number | undefined;
}

/**
 * Creates a limiter class for rate-limiter-flexible. Pass that library's exports as the second argument. The class
 * replaces `RateLimiterRedis`, and needs no `storeClient`.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function flexibleRateLimiter<Settings, Limiter>(
  peer: PeerOrPromise,
  library: FlexibleLibrary<Settings, Limiter>,
  options: Omit<RateLimitOptions, "tolerance"> = {},
): new (
  settings: Omit<Settings, "storeClient">,
) => Limiter {
  const isLibrary = [library?.RateLimiterRedis, library?.RateLimiterRes].every(
    (each) => typeof each === "function",
  );
  checkOption("the second argument", isLibrary, "the exports of rate-limiter-flexible");
  const { prefix, ...storeOptions } = options;
  const store = openStore(peer, DEFAULT_STORES.rateLimits, storeOptions);
  const Base: StoreLimiter = Object.getPrototypeOf(library.RateLimiterRedis);

  class RateLimiterGossip extends Base {
    readonly #prefix: string;

    constructor(settings: { readonly keyPrefix?: string } = {}) {
      super(settings);
      const rule = ruleOf([this.points, this.duration, this.blockDuration]);
      this.#prefix = `flexible:${prefix ?? (settings.keyPrefix === undefined ? rule : "")}:`;
    }

    async _upsert(
      key: string,
      points: number,
      durationMs: number,
      isReplacing: boolean,
    ): Promise<unknown> {
      const lifetime = { ttlMs: durationMs > 0 ? durationMs : Infinity };
      if (isReplacing) return await store.set(this.#keyOf(key), Number(points), lifetime);
      return await store.increment(this.#keyOf(key), Number(points), lifetime);
    }

    async _get(key: string): Promise<Counter | null> {
      return (await store.entry(this.#keyOf(key))) ?? null;
    }

    _delete(key: string): Promise<boolean> {
      return store.delete(this.#keyOf(key));
    }

    _getRateLimiterRes(_key: string, added: number, { value, expiresAt }: Counter): unknown {
      const consumed = Number(value);
      const remaining = Math.max(0, this.points - consumed);
      const leftMs = expiresAt === undefined ? -1 : Math.max(0, expiresAt - Date.now());
      return new library.RateLimiterRes(remaining, leftMs, consumed, consumed === added);
    }

    #keyOf(key: string): string {
      return toStoreKey(this.#prefix + key);
    }
  }
  return RateLimiterGossip as new (
    settings: object,
  ) => Limiter;
}
