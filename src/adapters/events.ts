// `gossip/events`: what one member drops from its cache, all drop.

import type { Peer } from "../peer/peer.js";

/** `lru-cache`, a `Map`, or what else forgets by key. */
export interface Cache {
  delete(key: string): unknown;
  clear(): unknown;
}

/**
 * Gives a function that drops a key here and at all other members that call this with the same name. A cache that cannot
 * know what it missed, as after a split, drops all.
 */
export function invalidator(peer: Peer, name: string, cache: Cache): (key: string) => void {
  const topic = peer.topic(`cache/${name}`);
  // Whoever calls is told of a topic too many.
  const events = topic.subscribe();
  const follow = async (): Promise<void> => {
    for await (const event of events) {
      // What was dropped here may have been set anew by now.
      if (event.type === "message" && event.from === peer.address) continue;
      void peer.callOut(`the cache ${JSON.stringify(name)}`, () => {
        if (event.type !== "message") return cache.clear();
        return cache.delete(new TextDecoder().decode(event.value));
      });
    }
  };
  void follow();
  return (key) => {
    cache.delete(key);
    topic.publish(Buffer.from(key));
  };
}
