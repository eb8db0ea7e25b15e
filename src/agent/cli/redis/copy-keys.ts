// Copies keys of any type between two Redis connections, in pieces of bounded size.

import { thrownText } from "gossip/internal/peer.js";
import type { Redis } from "ioredis";
import { copyStream } from "./copy-stream.js";

/** Strings up to this size are read together. */
const SMALL_BYTES = 16_384;
const LARGE_KEYS_AT_ONCE = 16;
const ITEMS_AT_ONCE = 200;
const EXISTS = "the target has this key, which --overwrite replaces";

export interface Route {
  readonly from: Redis;
  readonly to: Redis;
  readonly overwrites: boolean;
}

export interface Outcome {
  copiedCount: number;
  readonly failures: { readonly key: Buffer; readonly reason: string }[];
}

type Copy = (from: Redis, to: Redis, key: Buffer) => Promise<unknown>;

const COPIES: Readonly<Record<string, Copy>> = {
  string: async (from, to, key) => {
    const value = await from.getBuffer(key);
    if (value !== null) await to.set(key, value);
  },
  hash: scanning("HSCAN", "HSET"),
  set: scanning("SSCAN", "SADD"),
  zset: scanning("ZSCAN", "ZADD", (items) => items.reverse()),
  list: async (from, to, key) => {
    for (let start = 0; ; start += ITEMS_AT_ONCE) {
      const items = await from.lrangeBuffer(key, start, start + ITEMS_AT_ONCE - 1);
      if (items.length === 0) return;
      await to.rpush(key, ...items);
    }
  },
  stream: copyStream,
};

/** Skips the keys that have expired meanwhile. It rejects only if a connection is lost. */
export async function copyKeys(route: Route, keys: readonly Buffer[]): Promise<Outcome> {
  const outcome: Outcome = { copiedCount: 0, failures: [] };
  const note = (key: Buffer, error: unknown): void => {
    if (route.from.status !== "ready" || route.to.status !== "ready") throw error;
    outcome.failures.push({ key, reason: thrownText(error) });
  };
  // STRLEN fails for any other type.
  const lengths = (await route.from.pipeline(keys.map((key) => ["strlen", key])).exec()) ?? [];
  const isSmall = lengths.map(([error, length]) => !error && Number(length) <= SMALL_BYTES);
  const small = keys.filter((_, index) => isSmall[index]);
  for (const [key, error] of await copySmallStrings(route, small))
    if (error === null) outcome.copiedCount += 1;
    else note(key, error);
  const large = keys.filter((_, index) => !isSmall[index]).values();
  const work = async (): Promise<void> => {
    for (const key of large)
      await copyKey(route, key).then(
        (isCopied) => {
          if (isCopied) outcome.copiedCount += 1;
        },
        (error) => note(key, error),
      );
  };
  await Promise.all(Array.from({ length: LARGE_KEYS_AT_ONCE }, work));
  return outcome;
}

async function copySmallStrings(
  { from, to, overwrites }: Route,
  keys: readonly Buffer[],
): Promise<(readonly [key: Buffer, error: unknown])[]> {
  if (keys.length === 0) return [];
  const [lifetimes, values] = await Promise.all([
    from.pipeline(keys.map((key) => ["pttl", key])).exec(),
    from.mgetBuffer(...keys),
  ]);
  const writes = keys.flatMap((key, index) => {
    const [value, ttlMs] = [values[index], Number(lifetimes?.[index]?.[1])];
    if (!value) return [];
    const expiry = ttlMs === -1 ? [] : ["PX", Math.max(1, ttlMs)];
    return [{ key, command: ["set", key, value, ...expiry, ...(overwrites ? [] : ["NX"])] }];
  });
  const results = (await to.pipeline(writes.map(({ command }) => command)).exec()) ?? [];
  return writes.map(({ key }, index) => {
    const [error, reply] = results[index] ?? [];
    return [key, error ?? (reply === "OK" ? null : new Error(EXISTS))];
  });
}

/** Returns false if the key has expired. */
async function copyKey({ from, to, overwrites }: Route, key: Buffer): Promise<boolean> {
  const type = await from.type(key);
  if (type === "none") return false;
  const copy = COPIES[type];
  if (copy === undefined) throw new Error(`its type ${type} belongs to a module`);
  if (overwrites) await to.del(key);
  else if (Number(await to.exists(key)) > 0) throw new Error(EXISTS);
  try {
    await copy(from, to, key);
    const ttlMs = Number(await from.pttl(key));
    // A key that has expired meanwhile has a negative lifetime, which deletes its copy.
    if (ttlMs !== -1) await to.pexpire(key, ttlMs);
    return ttlMs !== -2;
  } catch (error) {
    await to.del(key);
    throw error;
  }
}

function scanning(scan: string, add: string, ordered = (items: Buffer[]): Buffer[] => items): Copy {
  return async (from, to, key) => {
    let cursor = "0";
    do {
      const reply = await from.callBuffer(scan, key, cursor, "COUNT", ITEMS_AT_ONCE);
      const [next, items] = reply as [Buffer, Buffer[]];
      if (items.length > 0) await to.call(add, [key, ...ordered(items)]);
      cursor = String(next);
    } while (cursor !== "0");
  };
}
