// Copies keys of any type between two Redis connections, in pieces of bounded size.

import { thrownText } from "gossip/internal/peer.js";
import type { Redis } from "ioredis";
import { addItems, pagesOf } from "./copy-pages.js";
import { copyStream } from "./copy-stream.js";
import { copyStrings, EXISTS, type Route, sortOut } from "./copy-strings.js";

const LARGE_KEYS_AT_ONCE = 16;

export interface Outcome {
  copiedCount: number;
  readonly failures: { readonly key: Buffer; readonly reason: string }[];
}

/** Resolves with a text if it has left a part of the key behind. */
type Copy = (route: Route, key: Buffer) => Promise<unknown>;

const COPIES: Readonly<Record<string, Copy>> = {
  string: async ({ from, to }, key) => {
    const value = await from.getBuffer(key);
    if (value !== null) await to.set(key, value);
  },
  hash: copyHash,
  set: scanning("SSCAN", "SADD", 1),
  zset: scanning("ZSCAN", "ZADD", 2, (words) => words.reverse()),
  list: async ({ from, to }, key) => {
    const pages = pagesOf("0", async (start, count) => {
      const end = Number(start) + count;
      const items = await from.lrangeBuffer(key, start, end - 1);
      return { items, next: items.length < count ? undefined : String(end) };
    });
    for await (const items of pages) await addItems(to, ["RPUSH", key], items, 1);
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
      await copyKey(route, key, (reason) => outcome.failures.push({ key, reason })).then(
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
async function copyKey(
  route: Route,
  key: Buffer,
  onLoss: (reason: string) => void,
): Promise<boolean> {
  const { from, to, overwrites } = route;
  const type = await from.type(key);
  if (type === "none") return false;
  const copy = COPIES[type];
  if (copy === undefined) throw new Error(`its type ${type} belongs to a module`);
  if (overwrites) await to.del(key);
  else if (Number(await to.exists(key)) > 0) throw new Error(EXISTS);
  try {
    const loss = await copy(route, key);
    if (typeof loss === "string") onLoss(loss);
    const ttlMs = Number(await from.pttl(key));
    // A key that has expired meanwhile has a negative lifetime, which deletes its copy.
    if (ttlMs !== -1) await to.pexpire(key, ttlMs);
    return ttlMs !== -2;
  } catch (error) {
    await to.del(key);
    throw error;
  }
}

function scanning(
  scan: string,
  add: string,
  width: number,
  ordered = (words: Buffer[]): Buffer[] => words,
): Copy {
  return async ({ from, to }, key) => {
    for await (const words of scanned(from, scan, key))
      await addItems(to, [add, key], ordered(words), width);
  };
}

function scanned(from: Redis, scan: string, key: Buffer): AsyncGenerator<Buffer[]> {
  return pagesOf("0", async (cursor, count) => {
    const reply = await from.callBuffer(scan, key, cursor, "COUNT", count);
    const [next, items] = reply as [Buffer, Buffer[]];
    return { items, next: String(next) === "0" ? undefined : String(next) };
  });
}

async function copyHash({ from, to, hasFieldLifetimes }: Route, key: Buffer): Promise<void> {
  for await (const words of scanned(from, "HSCAN", key)) {
    await addItems(to, ["HSET", key], words, 2);
    if (!hasFieldLifetimes || words.length === 0) continue;
    const fields = words.filter((_, index) => index % 2 === 0);
    const ttls = (await from.call("HPTTL", [key, "FIELDS", fields.length, ...fields])) as string[];
    const expiries = fields.map(async (field, index) => {
      const ttlMs = ttls[index] as string;
      // A field that has expired meanwhile has the lifetime -2.
      if (ttlMs === "-2") await to.hdel(key, field);
      else if (ttlMs !== "-1") await to.call("HPEXPIRE", key, ttlMs, "FIELDS", 1, field);
    });
    await Promise.all(expiries).catch((cause) => {
      throw new Error(`its fields have lifetimes, which the target refuses: ${thrownText(cause)}`, {
        cause,
      });
    });
  }
}
