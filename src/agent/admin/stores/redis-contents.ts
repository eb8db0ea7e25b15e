// Shows the Redis keys by database, pattern and type: sorted pages of keys, pages of a value, and their usage.

import { Code, ConnectError } from "@connectrpc/connect";
import type { Peer } from "gossip/internal/peer.js";
import {
  type FoundKey,
  type KeySearch,
  REDIS_STORE,
  RedisKeys,
  readValuePage,
  searchKeys,
} from "gossip/internal/redis-keys.js";
import type {
  GetRedisKeyPageRequest,
  GetRedisValuePageRequest,
  MeasureRedisUsageRequest,
  RedisKey,
  RedisSearch,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminMethods } from "../common/admin-methods.js";
import type { WatcherSlots } from "../common/watcher-slots.js";
import type { BrowsedStore } from "./browsed-store.js";
import { compareTexts, FirstItems } from "./first-items.js";
import { redisSlowLog } from "./redis-status.js";
import { MAX_PAGE_KEYS, measureUsage } from "./store-contents.js";
import type { Usage } from "./usage-tally.js";

/** A page ends once the names of its keys total this many bytes. */
const PAGE_BYTES = 1_048_576;
/** Matches the start of a pattern, up to its first wildcard. */
const LITERAL_START = /^(?:[^*?[\\]|\\.)*/s;

type Place = Pick<FoundKey, "database" | "key">;

export function redisMethods(
  peer: Peer,
  slots: WatcherSlots,
  storeOf: (name: string) => Promise<BrowsedStore>,
) {
  async function redisKeys(): Promise<RedisKeys> {
    const store = await storeOf(REDIS_STORE);
    if (store instanceof RedisKeys) return store;
    const message = "no member holds Redis keys: start an agent with --redis";
    throw new ConnectError(message, Code.FailedPrecondition);
  }

  return {
    async getRedisKeyPage(request, { signal }) {
      const redis = await redisKeys();
      return await slots.during(() => keyPage(redis, request, signal));
    },

    getRedisValuePage: async (request, { signal }) => valuePage(await redisKeys(), request, signal),

    async getRedisSlowLog() {
      await redisKeys();
      return { slowCommands: await redisSlowLog(peer, Infinity) };
    },

    async *measureRedisUsage(request, { signal }) {
      yield* slots.hold(signal, measureMatches(peer, await redisKeys(), request, signal));
    },
  } satisfies Partial<AdminMethods>;
}

async function keyPage(
  redis: RedisKeys,
  { search, after }: GetRedisKeyPageRequest,
  signal: AbortSignal,
) {
  const last = after && placeOf(after);
  const first = new FirstItems<FoundKey>(MAX_PAGE_KEYS, comparePlaces);
  let count = 0;
  for await (const found of searchKeys(redis, searchOf(search))) {
    signal.throwIfAborted();
    const later = found.filter((each) => last === undefined || comparePlaces(each, last) > 0);
    for (const each of later) first.add(each);
    count += later.length;
  }
  const page: FoundKey[] = [];
  let bytes = 0;
  for (const found of first.sorted()) {
    if (bytes >= PAGE_BYTES) break;
    page.push(found);
    bytes += found.key.length;
  }
  const keys = page.map((found) => ({ key: keyMessage(found), type: found.type }));
  return { keys, remaining: count - keys.length, databaseSizes: await redis.counts() };
}

async function valuePage(redis: RedisKeys, request: GetRedisValuePageRequest, signal: AbortSignal) {
  const { key, offset, filter, text } = request;
  const page = await readValuePage(redis, placeOf(key), {
    offset,
    filter: latin1Of(filter),
    text: text && { ...text, name: latin1Of(text.name) },
    signal,
  });
  if (page === undefined)
    throw new ConnectError("the database has no such key or item", Code.NotFound);
  const bytesOf = (latin1: string): Uint8Array => Buffer.from(latin1, "latin1");
  return {
    ...page,
    items: page.items.map((item) => ({
      ...item,
      texts: item.texts.map(({ start, length }) => ({ start: bytesOf(start), length })),
    })),
    groups: page.groups.map((group) => ({
      ...group,
      name: bytesOf(group.name),
      consumers: group.consumers.map((each) => ({ ...each, name: bytesOf(each.name) })),
    })),
  };
}

async function* measureMatches(
  peer: Peer,
  redis: RedisKeys,
  request: MeasureRedisUsageRequest,
  signal: AbortSignal,
) {
  const search = searchOf(request.search);
  const matches = {
    name: redis.name,
    async *keys() {
      for await (const found of searchKeys(redis, search)) {
        signal.throwIfAborted();
        yield* found.map(joined);
      }
    },
    sizeOf: (text: string) => redis.sizeAt(split(text)),
  };
  const [literal = ""] = LITERAL_START.exec(search.pattern) ?? [];
  const prefix = joined({ database: 0, key: literal.replace(/\\(.)/gs, "$1") });
  const steps = measureUsage(peer, matches, { prefix, limit: request.limit }, signal);
  for await (const { keys, usage } of steps) yield usage ? resultOf(usage) : { keys };
}

function resultOf(usage: Usage) {
  const { keys, groups, largest } = usage;
  return {
    keys,
    usage: {
      ...usage,
      groups: groups.map((group) => ({ ...group, prefix: "" })),
      largest: largest.map(({ bytes }) => ({ bytes })),
    },
    prefixes: groups.map(({ prefix }) => (prefix === "" ? {} : keyMessage(split(prefix)))),
    largest: largest.map(({ key }) => keyMessage(split(key))),
  };
}

/** Encodes a database and a key as one string, whose first character is the database's number. */
function joined({ database, key }: Place): string {
  return String.fromCharCode(database) + key;
}

function split(text: string): Place {
  return { database: text.charCodeAt(0), key: text.slice(1) };
}

function comparePlaces(a: Place, b: Place): number {
  return a.database - b.database || compareTexts(a.key, b.key);
}

function searchOf(search: RedisSearch | undefined): KeySearch {
  const { database, pattern, type = "" } = search ?? {};
  return { database, pattern: latin1Of(pattern) || "*", type };
}

function placeOf(key: RedisKey | undefined): Place {
  return { database: key?.database ?? 0, key: latin1Of(key?.name) };
}

function keyMessage({ database, key }: Place): Pick<RedisKey, "database" | "name"> {
  return { database, name: Buffer.from(key, "latin1") };
}

function latin1Of(bytes: Uint8Array = new Uint8Array()): string {
  return Buffer.from(bytes).toString("latin1");
}
