// `gossip/rate-limit`: counters in a store, for the rate limiters of several hosts. It imports none of them.

export type { StoreAdapterOptions } from "./adapter-store.js";
export type { RateLimitOptions } from "./counters.js";
export {
  type ExpressHits,
  type ExpressRateLimitStore,
  expressRateLimitStore,
} from "./rate-limit-express.js";
export {
  type FastifyCallback,
  type FastifyRateLimitStore,
  fastifyRateLimitStore,
} from "./rate-limit-fastify.js";
export { type FlexibleLibrary, flexibleRateLimiter } from "./rate-limit-flexible.js";
export { type NestThrottlerStorage, nestThrottlerStorage } from "./rate-limit-nest.js";
export type { PeerOrPromise } from "./starting-peer.js";
