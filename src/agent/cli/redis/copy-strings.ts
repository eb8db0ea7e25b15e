// Copies many short strings at once. Scripts loop over the keys, because the client takes longer for a command than a
// server does.

import type { Redis } from "ioredis";

/** Longer strings are copied one by one. */
const SHORT_BYTES = 16_384;
const GROUP_BYTES = 1_048_576;

/** Returns each key's length and lifetime. The length is -1 for any other type. */
const MEASURE = `
local found = {}
for index, key in ipairs(KEYS) do
  local length = redis.pcall('STRLEN', key)
  found[2 * index - 1], found[2 * index] = type(length) == 'number' and length or -1, redis.call('PTTL', key)
end
return found`;

/** ARGV has each key's value and lifetime, and then NX or nothing. Returns 1, 0 for an existing key, or an error's text. */
const WRITE = `
local results, condition = {}, ARGV[2 * #KEYS + 1]
for index, key in ipairs(KEYS) do
  local words, ttl = { key, ARGV[2 * index - 1], condition }, ARGV[2 * index]
  if ttl ~= '-1' then table.insert(words, 'PX') table.insert(words, ttl) end
  local reply = redis.pcall('SET', unpack(words))
  results[index] = reply and (reply.err or 1) or 0
end
return results`;

export const EXISTS = "the target has this key, which --overwrite replaces";

export interface Route {
  readonly from: Redis;
  readonly to: Redis;
  readonly overwrites: boolean;
  /** Whether the fields of a hash can have lifetimes at the source. */
  readonly hasFieldLifetimes: boolean;
}

export interface ShortString {
  readonly key: Buffer;
  /** -1 if the key does not expire. */
  readonly ttlMs: number;
}

/** Divides keys into groups of short strings, and the others. */
export async function sortOut(
  from: Redis,
  keys: readonly Buffer[],
): Promise<{ groups: ShortString[][]; others: Buffer[] }> {
  const numbers = (await from.call("EVAL", [MEASURE, keys.length, ...keys])) as string[];
  const [groups, others]: [ShortString[][], Buffer[]] = [[], []];
  let room = 0;
  for (const [index, key] of keys.entries()) {
    const [length, ttlMs] = [Number(numbers[2 * index]), Number(numbers[2 * index + 1])];
    if (length < 0 || key.length + length > SHORT_BYTES) {
      others.push(key);
      continue;
    }
    if (room <= 0) {
      groups.push([]);
      room = GROUP_BYTES;
    }
    groups.at(-1)?.push({ key, ttlMs: ttlMs === -1 ? ttlMs : Math.max(1, ttlMs) });
    room -= key.length + length;
  }
  return { groups, others };
}

/** Returns the keys that still exist, each with the reason if it was not copied. */
export async function copyStrings(
  { from, to, overwrites }: Route,
  group: readonly ShortString[],
): Promise<{ key: Buffer; reason: string | undefined }[]> {
  const values = await from.mgetBuffer(group.map(({ key }) => key));
  const keys = group.filter((_, index) => values[index]).map(({ key }) => key);
  const args = group.flatMap(({ ttlMs }, index) => (values[index] ? [values[index], ttlMs] : []));
  const words = [WRITE, keys.length, ...keys, ...args, ...(overwrites ? [] : ["NX"])];
  const results = (await to.call("EVAL", words)) as string[];
  return keys.map((key, index) => {
    const result = results[index];
    if (result === "1") return { key, reason: undefined };
    return { key, reason: result === "0" ? EXISTS : result };
  });
}
