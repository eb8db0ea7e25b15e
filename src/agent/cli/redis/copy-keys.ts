// Copies keys of any type between two Redis connections, in pieces of bounded size.

import { thrownText } from "gossip/internal/peer.js";
import type { Redis } from "ioredis";
import { copyStream } from "./copy-stream.js";
import { copyStrings, EXISTS, type Route, sortOut } from "./copy-strings.js";

const LARGE_KEYS_AT_ONCE = 16;
const ITEMS_AT_ONCE = 200;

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
  const { groups, others } = await sortOut(route.from, keys);
  for (const group of groups)
    for (const { key, reason } of await copyStrings(route, group))
      if (reason === undefined) outcome.copiedCount += 1;
      else outcome.failures.push({ key, reason });
  const large = others.values();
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
