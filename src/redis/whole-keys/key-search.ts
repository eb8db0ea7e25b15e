// Finds Redis keys by database, pattern and type. It counts as no use of a key.

import { GossipError } from "../../base/core/errors.js";
import { TYPES } from "../core/data/stored-format.js";
import { pairsOf } from "../core/replies.js";
import { checkDatabase, type Place } from "./json-form.js";
import type { RedisKeys } from "./redis-keys.js";
import { SeenKeys } from "./seen-keys.js";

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

/** Yields the matches of each step of a scan, which may be none. */
export async function* searchKeys(redis: RedisKeys, search: KeySearch): AsyncGenerator<FoundKey[]> {
  checkDatabase(search.database ?? 0);
  if (!["", ...TYPES].includes(search.type))
    throw new GossipError("INVALID_VALUE", `the type is unknown: use ${TYPES.join(", ")} or none`);
  for (const [database, count] of (await redis.counts()).entries()) {
    if (count === 0 || (search.database ?? database) !== database) continue;
    const seen = new SeenKeys(count);
    for (let cursor = ""; cursor !== "0";) {
      const [next = "0", ...found] = await redis.call("match", [cursor, search.pattern], database);
      yield pairsOf(found)
        .filter(([type, key]) => (search.type || type) === type && seen.add(key))
        .map(([type, key]) => ({ database, key, type }));
      cursor = next;
    }
  }
}
