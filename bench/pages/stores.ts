// Each contender's stores, with default options.

import KeyvRedis from "@keyv/redis";
import { RedisStore as RedisSessions } from "connect-redis";
import { MemoryStore, type Store } from "express-rate-limit";
import session from "express-session";
import { Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { keyvStore } from "gossip/keyv";
import { expressRateLimitStore } from "gossip/rate-limit";
import { Keyv } from "keyv";
import { RedisStore as RedisCounters } from "rate-limit-redis";
import { createClient } from "redis";

export interface Stores {
  readonly sessions: { set(id: string, data: object, onDone: (error: unknown) => void): void };
  readonly counters: Store;
  readonly cache: Keyv;
  readonly peer?: Peer;
}

/** Each takes the address of its server, or of a seed. */
export const CONTENDERS: Readonly<Record<string, (address?: string) => Promise<Stores>>> = {
  async gossip(seed) {
    const peer = await Peer.start({ address: "127.0.0.1:0", seeds: seed ? [seed] : [] });
    return {
      sessions: sessionStore(peer),
      counters: expressRateLimitStore(peer),
      cache: new Keyv({ store: keyvStore(peer) }),
      peer,
    };
  },
  async redis(address) {
    // One connection for all three, so that their commands share its writes.
    const client = await createClient({ url: `redis://${address}` }).connect();
    return {
      sessions: new RedisSessions({ client }),
      counters: new RedisCounters({ sendCommand: (...command) => client.sendCommand(command) }),
      cache: new Keyv({ store: new KeyvRedis(client) }),
    };
  },
  async memory() {
    return { sessions: new session.MemoryStore(), counters: new MemoryStore(), cache: new Keyv() };
  },
};
