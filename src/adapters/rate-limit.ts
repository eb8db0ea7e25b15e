// `gossip/rate-limit`: counters in a store, for the rate limiters of several hosts. It imports none of them.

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
