// Reads the keys of a server for `gossip redis check`, and estimates the bytes that each would take in the store.

import { ITEM_BYTES } from "gossip/internal/peer.js";
import { LIMITS } from "gossip/internal/redis.js";
import type { Redis } from "ioredis";

/** The items of a collection from which its size is estimated. */
const SAMPLED_ITEMS = 16;
/** The items or bytes of a collection that share a record, on average. */
const PAGE = { items: 26, bytes: 1_600 };

interface Collection {
  /** The command that counts the items. */
  readonly length: string;
  /** The command that reads some items, without its key. */
  readonly sample: readonly [command: string, ...words: (string | number)[]];
  /** The bytes that the store adds to an item. */
  readonly itemBytes: number;
  /** How often the store keeps each item. */
  readonly copies: number;
}

const SCANNING = [0, "COUNT", SAMPLED_ITEMS];
const COLLECTIONS: Readonly<Record<string, Collection>> = {
  hash: { length: "HLEN", sample: ["HSCAN", ...SCANNING], itemBytes: 6, copies: 1 },
  list: { length: "LLEN", sample: ["LRANGE", 0, SAMPLED_ITEMS - 1], itemBytes: 1, copies: 1 },
  set: { length: "SCARD", sample: ["SSCAN", ...SCANNING], itemBytes: 6, copies: 1 },
  stream: {
    length: "XLEN",
    sample: ["XRANGE", "-", "+", "COUNT", SAMPLED_ITEMS],
    itemBytes: 6,
    copies: 1,
  },
  zset: { length: "ZCARD", sample: ["ZRANGE", 0, SAMPLED_ITEMS - 1], itemBytes: 12, copies: 2 },
};

export interface KeyReport {
  readonly type: string;
  readonly bytes: number;
  /** Why an agent cannot hold the key. */
  readonly problem?: string | undefined;
}

/** Resolves with undefined if the key has expired or changed its type meanwhile. */
export async function examineKey(client: Redis, key: Buffer): Promise<KeyReport | undefined> {
  const type = await client.type(key);
  const collection = COLLECTIONS[type];
  if (type === "none") return undefined;
  if (key.length > LIMITS.keyBytes) return { type, bytes: 0, problem: "a key of over 512 KiB" };
  if (type !== "string" && collection === undefined)
    return { type, bytes: 0, problem: `the type ${type} of a module` };
  try {
    const bytes = await (collection ? bytesOf(client, key, collection) : client.strlen(key));
    const isTooLarge = collection === undefined && bytes > LIMITS.valueBytes;
    const problem = isTooLarge ? "a string of over 32 MiB" : undefined;
    return { type, bytes: ITEM_BYTES + key.length + Number(bytes), problem };
  } catch (error) {
    if (Object(error).message?.startsWith("WRONGTYPE")) return undefined;
    throw error;
  }
}

async function bytesOf(client: Redis, key: Buffer, collection: Collection): Promise<number> {
  const [command, ...words] = collection.sample;
  const [length, reply] = await Promise.all([
    client.call(collection.length, key),
    client.callBuffer(command, key, ...words) as Promise<unknown[]>,
  ]);
  const items = command.endsWith("SCAN") ? (reply[1] as unknown[]) : reply;
  const sampled = command === "HSCAN" ? items.length / 2 : items.length;
  const texts = items.flat(2) as Buffer[];
  const textBytes = texts.reduce((sum, text) => sum + text.length, 0);
  const count = Number(length);
  const bytes = count * (collection.itemBytes + textBytes / Math.max(1, sampled));
  const pages = Math.min(count, Math.floor(Math.max(count / PAGE.items, bytes / PAGE.bytes)));
  return collection.copies * (bytes + pages * ITEM_BYTES);
}
