// `gossip/next`: the peer and the cache of a self-hosted Next.js server.

export type { StoreAdapterOptions } from "./adapter-store.js";
export { nextCacheHandler } from "./next-cache.js";
export { nextPeer } from "./next-peer.js";
export type { PeerOrPromise } from "./starting-peer.js";
