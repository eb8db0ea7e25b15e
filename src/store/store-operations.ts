// Builds a store's single-key operations, and sends the operations that scan a whole shard.

import { fieldsIn, fieldsText } from "../base/core/json-fields.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import { hashOf, shardOf } from "./core/model/store-frames.js";
import type { StoreMember } from "./store-member.js";

export function keyOperation(
  { shardCount }: StoreMember,
  name: Operation["name"],
  key: string,
  value: string | undefined,
  ttlMs: number,
  ifVersion?: number,
): Operation {
  const hash = hashOf(key);
  const shard = shardOf(hash, shardCount);
  return {
    name,
    shard,
    key,
    hash,
    value,
    ttlMs,
    ifVersion,
    expiryLagMs: Infinity,
    updateAgeMs: undefined,
    partOf: undefined,
  };
}

/** Lists one page of a shard's keys with a prefix, in sorted order, beginning after the key `after`. */
export async function keysOfShard(
  member: StoreMember,
  shard: number,
  prefix: string,
  after?: string,
): Promise<{ readonly keys: string[]; readonly hasMore: boolean }> {
  const start = after === undefined ? undefined : fieldsText([after]);
  const { value = "", outcome } = await scan(member, "keys", shard, prefix, start);
  const keys = fieldsIn(value).map(String);
  return { keys, hasMore: outcome === "more-keys" && keys.length > 0 };
}

export function scan(
  { caller }: StoreMember,
  name: "keys" | "clear",
  shard: number,
  key: string,
  value?: string,
): Promise<Answer> {
  const operation = { name, shard, key, hash: hashOf(key), value, ttlMs: 0, ifVersion: undefined };
  return caller.call(
    () => operation,
    (answer) => answer,
  );
}
