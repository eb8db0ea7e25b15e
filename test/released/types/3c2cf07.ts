// Generic wrappers, application-defined interfaces and hand-written values that compile against 0.3.0, and must keep
// compiling.

import {
  defineRequest,
  json,
  type Peer,
  type Shards,
  type StandardSchema,
  type StoreStats,
} from "gossip";

declare const peer: Peer;
declare const rooms: Shards<object>;
declare const schema: StandardSchema<{ points: number }, { points: number }>;
const score = defineRequest("score", { schema });

export const withTypeArguments = [
  rooms.request<undefined, typeof schema>("key", score, { points: 1 }),
  rooms.request<undefined, typeof schema, { points: 1 }>("key", score, { points: 1 }),
];

export const openStore = (...values: Parameters<Peer["store"]>) => peer.store(...values);

interface Cache<Value> {
  get(key: string): Promise<Value | undefined>;
  set(key: string, value: Value, options?: { ttlMs?: number }): Promise<boolean>;
  increment(key: string, by?: number): Promise<{ value: number }>;
  touch(key: string, ttlMs: number): Promise<boolean>;
  delete(key: string): Promise<boolean>;
  keys(): AsyncIterable<string>;
  clear(): Promise<void>;
}

export const cacheOf = <Value>(name: string): Cache<Value> =>
  peer.store(name, { codec: json<Value>() });

export const stats: StoreStats = {
  name: "cache",
  holders: [],
  shards: 64,
  closedShards: 0,
  shardsWithoutBackup: 0,
  own: {
    keys: 0,
    bytes: 0,
    maxBytes: 1,
    heldShards: 0,
    hits: 0,
    misses: 0,
    evictions: 0,
    refusedWrites: 0,
    lostShards: 0,
  },
};
