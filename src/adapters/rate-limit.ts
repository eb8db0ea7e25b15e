// `gossip/rate-limit`: keeps the counters of several rate limiter libraries in a store. It imports none of those
// libraries.

export type { PeerOrPromise } from "./common/starting-peer.js";
export type { RateLimitOptions } from "./limiters/counters.js";
export {
  type ExpressHits,
  type ExpressRateLimitStore,
  expressRateLimitStore,
} from "./limiters/rate-limit-express.js";
export {
  type FastifyCallback,
  type FastifyRateLimitStore,
  fastifyRateLimitStore,
} from "./limiters/rate-limit-fastify.js";
export { type FlexibleLibrary, flexibleRateLimiter } from "./limiters/rate-limit-flexible.js";
export { type NestThrottlerStorage, nestThrottlerStorage } from "./limiters/rate-limit-nest.js";
export type { StoreAdapterOptions } from "./stores/adapter-store.js";
