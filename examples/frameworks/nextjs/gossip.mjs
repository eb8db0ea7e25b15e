// The peer, the stores and the cache handler of a Next.js server. See docs/guides/any-framework.md#nextjs.

import { optionsFromEnv } from "gossip";
import { nextCacheHandler, nextPeer } from "gossip/next";

export const peer = nextPeer(optionsFromEnv());
export const visits = async () => (await peer).store("visits");
export default nextCacheHandler(peer, { name: "shop-pages" });
