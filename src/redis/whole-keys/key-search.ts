// Finds Redis keys by database, pattern and type, and reads their values in pages. It counts as no use of a key.

import { GossipError } from "../../base/core/errors.js";
import { TYPES } from "../core/data/stored-format.js";
import { unpack } from "../core/packing.js";
import { pairsOf } from "../core/replies.js";
import { checkDatabase, type Place } from "./json-form.js";
import type { RedisKeys } from "./redis-keys.js";

export interface KeySearch {
  /** Undefined for all databases. */
  readonly database: number | undefined;
  /** A pattern of SCAN, or a key's name. Each character stands for one byte. */
  readonly pattern: string;
  /** Empty for all types. */
  readonly type: string;
}

export interface FoundKey extends Place {
  readonly type: string;
}

interface PageItem {
  readonly texts: { readonly length: number; readonly start: string }[];
  readonly omittedTexts: number;
}

export interface ValuePage {
  readonly type: string;
  readonly length: number;
  readonly expiresAtMs: number | undefined;
  readonly pageLength: number;
  readonly items: PageItem[];
}

/** Yields the matches of each step of a scan, which may be none. A failover can make it repeat some. */
export async function* searchKeys(redis: RedisKeys, search: KeySearch): AsyncGenerator<FoundKey[]> {
  checkDatabase(search.database ?? 0);
  if (!["", ...TYPES].includes(search.type))
    throw new GossipError("INVALID_VALUE", `the type is unknown: use ${TYPES.join(", ")} or none`);
  for (const [database, count] of (await redis.counts()).entries()) {
    if (count === 0 || (search.database ?? database) !== database) continue;
    for (let cursor = ""; cursor !== "0";) {
      const [next = "0", ...found] = await redis.call("match", [cursor, search.pattern], database);
      yield pairsOf(found)
        .filter(([type]) => (search.type || type) === type)
        .map(([type, key]) => ({ database, key, type }));
      cursor = next;
    }
  }
}

/** Reads a collection's items, or a string's bytes, from an offset on. Undefined for an absent key. */
export async function readValuePage(
  redis: RedisKeys,
  { database, key }: Place,
  offset: number,
): Promise<ValuePage | undefined> {
  checkDatabase(database);
  const words = [key, String(offset)];
  const [type, length, expiry, step, ...items] = await redis.call("page", words, database);
  if (type === undefined) return undefined;
  const expiresAtMs = expiry ? Number(expiry) : undefined;
  return {
    type,
    length: Number(length),
    expiresAtMs,
    pageLength: Number(step),
    items: items.map(itemOf),
  };
}

function itemOf(packed: string): PageItem {
  const [count, ...fields] = unpack(packed);
  const texts = pairsOf(fields).map(([length, start]) => ({ length: Number(length), start }));
  return { texts, omittedTexts: Number(count) - texts.length };
}
