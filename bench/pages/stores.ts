// Each contender's stores.

import { MemoryStore, type Store } from "express-rate-limit";
import session from "express-session";
import type { Peer } from "gossip";
import { Keyv } from "keyv";
import { importBuilt } from "../support/builds.js";

export interface Stores {
  readonly sessions: { set(id: string, data: object, onDone: (error: unknown) => void): void };
  readonly counters: Store;
  readonly floodCounters: Store;
  readonly cache: Keyv;
  readonly peer?: Peer;
}

/** Where a replica runs. */
export interface Place {
  readonly checkout: string;
  readonly isRelaxed: boolean;
  /** The address of its server, or of another member. */
  readonly seed: string | undefined;
  readonly address: string;
  readonly advertiseAddress: string;
}

type Adapters = typeof import("gossip/express-session") &
  typeof import("gossip/keyv") &
  typeof import("gossip/rate-limit");

/** No page reaches its limit of 1e9. A replica counts three hits by itself, as with 5 % of a limit of 200. */
const RELAXED = {
  sessions: { touchAfterMs: 300_000 },
  pages: { tolerance: 1e-8 },
  flood: { tolerance: 0.05 },
};

/** Each loads only its own libraries. */
export const CONTENDERS: Readonly<Record<string, (place: Place) => Promise<Stores>>> = {
  async gossip({ checkout, isRelaxed, seed, ...addresses }) {
    const adapter = (name: string) => importBuilt<Adapters>(checkout, `adapters/${name}.js`);
    const { sessionStore } = await adapter("express-session");
    const { expressRateLimitStore } = await adapter("rate-limit");
    const { keyvStore } = await adapter("keyv");
    const library = await importBuilt(checkout);
    const peer = await library.Peer.start({ ...addresses, seeds: seed ? [seed] : [] });
    const options = isRelaxed ? RELAXED : undefined;
    return {
      sessions: sessionStore(peer, options?.sessions),
      counters: expressRateLimitStore(peer, options?.pages),
      floodCounters: expressRateLimitStore(peer, options?.flood),
      cache: new Keyv({ store: keyvStore(peer), throwOnErrors: true }),
      peer,
    };
  },
  async redis({ seed }) {
    const { createClient } = await import("redis");
    const { RedisStore: RedisSessions } = await import("connect-redis");
    const { RedisStore: RedisCounters } = await import("rate-limit-redis");
    const { default: KeyvRedis } = await import("@keyv/redis");
    // One connection for all three, so that their commands share its writes.
    const client = await createClient({ url: `redis://${seed}` }).connect();
    const counters = (): Store =>
      new RedisCounters({ sendCommand: (...command) => client.sendCommand(command) });
    return {
      sessions: new RedisSessions({ client }),
      counters: counters(),
      floodCounters: counters(),
      cache: new Keyv({
        store: new KeyvRedis(client, { throwOnErrors: true }),
        throwOnErrors: true,
      }),
    };
  },
  async memory() {
    return {
      sessions: new session.MemoryStore(),
      counters: new MemoryStore(),
      floodCounters: new MemoryStore(),
      cache: new Keyv(),
    };
  },
};
