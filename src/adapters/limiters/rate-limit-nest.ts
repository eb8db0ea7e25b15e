// The storage of Nest's throttler.

import type { PeerOrPromise } from "../common/starting-peer.js";
import { Counters, type RateLimitOptions } from "./counters.js";

/** The `storage` of Nest's throttler. */
export interface NestThrottlerStorage {
  /** Adds a hit. The durations in the arguments are in milliseconds, and those in the result are in seconds. */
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

/**
 * Creates a storage for Nest's throttler: `ThrottlerModule.forRoot({ storage: nestThrottlerStorage(peer), throttlers
 * })`.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function nestThrottlerStorage(
  peer: PeerOrPromise,
  options: RateLimitOptions = {},
): NestThrottlerStorage {
  const counters = new Counters(peer, options);
  return {
    async increment(key, ttl, limit, blockDuration, throttlerName) {
      const name = `${options.prefix ?? ""}:${throttlerName}:${key}`;
      const hitsKey = `nest:${name}`;
      const blockKey = `nest-block:${name}`;
      const refusal = (waitMs: number) => {
        const seconds = secondsOf(waitMs);
        return {
          totalHits: Number(limit) + 1,
          timeToExpire: seconds,
          isBlocked: true,
          timeToBlockExpire: seconds,
        };
      };
      const running = await counters.readBlock(blockKey);
      if (running.current > 0) return refusal(running.ttl);
      const hits = await counters.hit(hitsKey, ttl, Number(limit), blockDuration > 0);
      const isOverLimit = hits.current > limit;
      if (!isOverLimit) {
        const timeToExpire = secondsOf(hits.ttl);
        return { totalHits: hits.current, timeToExpire, isBlocked: false, timeToBlockExpire: 0 };
      }
      if (blockDuration > 0) {
        const block = await counters.add(blockKey, blockDuration);
        // Make the hit counter expire halfway through the time for which the client is blocked. The counter must still
        // reject requests that are in flight, and must be gone when the block ends.
        await counters.endWindowIn(hitsKey, block.ttl / 2);
        return refusal(block.ttl);
      }
      await counters.refund(hitsKey);
      return refusal(hits.ttl);
    },
  };
}

function secondsOf(ms: number): number {
  return Math.ceil(ms / 1_000);
}
