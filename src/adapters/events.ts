// `gossip/events`: invalidates a cache key at every member.

import { keepContext } from "../base/empty-context.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { checkOption } from "./common/option-checks.js";

/** An `lru-cache`, a `Map`, or any cache with these methods. */
export interface Cache {
  /** Removes one entry. */
  delete(key: string): unknown;
  /** Removes all entries. */
  clear(): unknown;
}

/**
 * Returns a function that deletes a key from the local cache, and from the cache of every member that uses the same
 * `name`. A cache is cleared if it may have missed an invalidation, for example after a split.
 *
 * @throws `GossipError` INVALID_OPTION for an invalid name, or a cache without `delete` and `clear`; STOPPED. The
 * returned function throws as `Topic.publish` does.
 */
export function invalidator(peer: Peer, name: string, cache: Cache): (key: string) => void {
  refusePromise("invalidator", peer);
  const isCache = typeof cache?.delete === "function" && typeof cache.clear === "function";
  checkOption("cache", isCache, "an object with the methods delete and clear");
  const topic = peer.topic(`cache/${name}`);
  // Subscribe here, outside the async loop below, so that `invalidator` itself throws if there are too many topics.
  const events = topic.subscribe();
  const clear = keepContext(() => cache.clear());
  const remove = keepContext((key: string) => cache.delete(key));
  const follow = async (): Promise<void> => {
    for await (const event of events) {
      // Skip our own invalidations: the key was already deleted locally, and may have been set again.
      if (event.type === "message" && event.from === peer.address) continue;
      void peer.callOut(`the cache ${JSON.stringify(name)}`, () => {
        if (event.type !== "message") return clear();
        return remove(Buffer.from(event.value).toString());
      });
    }
  };
  void follow();
  return (key) => {
    cache.delete(key);
    topic.publish(Buffer.from(key));
  };
}
