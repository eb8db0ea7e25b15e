// Copies a Redis stream with its counters, groups, consumers and pending entries.

import type { Redis } from "ioredis";
import { pagesOf } from "./copy-pages.js";
import type { Route } from "./copy-strings.js";

type Word = Buffer | string;
type Fields = ReadonlyMap<string, Word | null>;

/** Resolves with a text if it has left pending entries behind. */
export async function copyStream({ from, to }: Route, key: Buffer): Promise<string | undefined> {
  // Create the stream through a temporary group, because the source stream may have no entries to add.
  await to.call("XGROUP", "CREATE", key, "copy", "0", "MKSTREAM");
  await to.call("XGROUP", "DESTROY", key, "copy");
  const read = (start: string, count: number): Promise<unknown> =>
    from.callBuffer("XRANGE", key, start, "+", "COUNT", count);
  for await (const entries of rangeOf<[Buffer, Buffer[]]>(read))
    await Promise.all(entries.map(([id, fields]) => to.call("XADD", [key, id, ...fields])));
  const stream = fieldsOf(await from.callBuffer("XINFO", "STREAM", key));
  await to.call("XSETID", [
    key,
    stream.get("last-generated-id") ?? "0-0",
    ...optionOf("ENTRIESADDED", stream.get("entries-added")),
    ...optionOf("MAXDELETEDID", stream.get("max-deleted-entry-id")),
  ]);
  let dropped = 0;
  for (const group of (await from.callBuffer("XINFO", "GROUPS", key)) as unknown[])
    dropped += await copyGroup(from, to, key, fieldsOf(group));
  return dropped === 0
    ? undefined
    : `the pending records of ${dropped} deleted entries; the rest of the stream is copied`;
}

/** XCLAIM drops a pending entry that has been deleted from the stream, as it would at the source. Resolves with their number. */
async function copyGroup(from: Redis, to: Redis, key: Buffer, group: Fields): Promise<number> {
  const name = group.get("name") ?? "";
  const position = group.get("last-delivered-id") ?? "0";
  const entriesRead = optionOf("ENTRIESREAD", group.get("entries-read"));
  await to.call("XGROUP", ["CREATE", key, name, position, ...entriesRead]);
  for (const consumer of (await from.callBuffer("XINFO", "CONSUMERS", key, name)) as unknown[])
    await to.call("XGROUP", "CREATECONSUMER", key, name, fieldsOf(consumer).get("name") ?? "");
  const read = (start: string, count: number): Promise<unknown> =>
    from.callBuffer("XPENDING", key, name, start, "+", count);
  let dropped = 0;
  for await (const pending of rangeOf<[Buffer, Buffer, Word, Word]>(read)) {
    const claims = pending.map(([id, consumer, idleMs, deliveries]) => {
      const options = ["IDLE", idleMs, "RETRYCOUNT", deliveries, "FORCE", "JUSTID"];
      return to.call("XCLAIM", [key, name, consumer, "0", id, ...options]);
    });
    for (const ids of await Promise.all(claims)) dropped += 1 - (ids as unknown[]).length;
  }
  return dropped;
}

/** Yields the pages of a range whose rows begin with an entry's id. */
function rangeOf<Row extends readonly [Buffer, ...unknown[]]>(
  read: (start: string, count: number) => Promise<unknown>,
): AsyncGenerator<Row[]> {
  return pagesOf("-", async (start, count) => {
    const items = (await read(start, count)) as Row[];
    return { items, next: items.length < count ? undefined : `(${items.at(-1)?.[0]}` };
  });
}

function fieldsOf(reply: unknown): Fields {
  const items = reply as (Word | null)[];
  const fields = new Map<string, Word | null>();
  for (let at = 0; at < items.length; at += 2) fields.set(String(items[at]), items[at + 1] ?? null);
  return fields;
}

/** Servers before Redis 7.0 lack some fields. */
function optionOf(name: string, value: Word | null | undefined): Word[] {
  return value === null || value === undefined ? [] : [name, value];
}
