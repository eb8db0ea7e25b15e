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
  /** The number of this replica's queries to PostgreSQL so far. */
  readonly queries?: () => number;
}

/** Where a replica runs. */
export interface Place {
  readonly checkout: string;
  readonly isRelaxed: boolean;
  readonly hold: boolean;
  readonly databaseUrl: string | undefined;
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
  gossip: (place) => gossipStores(place, place.isRelaxed ? RELAXED : {}),
  async postgres(place) {
    const { store, queries } = await postgresSessions(place);
    return { ...(await gossipStores(place, {})), sessions: store, queries };
  },
  async "postgres:backing"(place) {
    const { store, queries } = await postgresSessions(place);
    const sessions = { ...RELAXED.sessions, backing: store };
    return { ...(await gossipStores(place, { sessions })), queries };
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

async function gossipStores(place: Place, options: Partial<typeof RELAXED>): Promise<Stores> {
  const { checkout, hold, seed, address, advertiseAddress } = place;
  const adapter = (name: string) => importBuilt<Adapters>(checkout, `adapters/${name}.js`);
  const { sessionStore } = await adapter("express-session");
  const { expressRateLimitStore } = await adapter("rate-limit");
  const { keyvStore } = await adapter("keyv");
  const library = await importBuilt(checkout);
  const peer = await library.Peer.start({ address, advertiseAddress, seeds: seed ? [seed] : [] });
  return {
    sessions: sessionStore(peer, { ...options.sessions, hold }),
    counters: expressRateLimitStore(peer, { ...options.pages, hold }),
    floodCounters: expressRateLimitStore(peer, { ...options.flood, hold }),
    cache: new Keyv({ store: keyvStore(peer, { hold }), throwOnErrors: true }),
    peer,
  };
}

async function postgresSessions({ databaseUrl }: Place) {
  const { default: pg } = await import("pg");
  const { default: connectPgSimple } = await import("connect-pg-simple");
  // Idle connections stay open, because the CPU time of a server process that has ended cannot be read.
  const pool = new pg.Pool({ connectionString: databaseUrl, idleTimeoutMillis: 0 });
  let queries = 0;
  // The pool lends a connection for each query.
  pool.on("acquire", () => (queries += 1));
  const PgSessionStore = connectPgSimple(session);
  return { store: new PgSessionStore({ pool }), queries: () => queries };
}
