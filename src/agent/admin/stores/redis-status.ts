// The admin methods that show the Redis server as a whole.

import type { Peer } from "gossip/internal/peer.js";
import { countRedisCommands, redisRolesOf, slowRedisCommands } from "gossip/internal/redis-keys.js";

export async function redisStatus(peer: Peer) {
  const [commands, slowCommands] = await Promise.all([
    countRedisCommands(peer),
    redisSlowLog(peer, 1),
  ]);
  return { ...redisRolesOf(peer), commands, slowCommands };
}

/** Each command has its first `wordCount` words. The others are keys and values, which may be confidential. */
export async function redisSlowLog(peer: Peer, wordCount: number) {
  return (await slowRedisCommands(peer)).map(({ atMicros, micros, words, client }) => ({
    atMs: Math.floor(atMicros / 1_000),
    micros,
    words: words.slice(0, wordCount).map((word) => Buffer.from(word, "latin1")),
    clientAddress: client[0],
    clientName: client[1],
  }));
}
