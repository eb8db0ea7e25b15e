// `gossip/next`: the peer and the cache of a self-hosted Next.js server.

export type { PeerOrPromise } from "./common/starting-peer.js";
export { nextCacheHandler } from "./next/next-cache.js";
export { nextPeer } from "./next/next-peer.js";
export type { StoreAdapterOptions } from "./stores/adapter-store.js";
