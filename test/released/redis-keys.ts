// The Redis keys in the samples: every type, in each encoding that a release has used. Strings hold one byte in each
// character.

import { deepEqual, ok } from "node:assert/strict";
import type { RespClient } from "../support/redis/resp-client.js";

const CENTURY_S = 100 * 365 * 86_400;
const YEAR_2200_MS = Date.UTC(2200);
const UTF8 = Buffer.from("größe ␛ 🙂").toString("latin1");
const BINARY = "\x00\xff\r\n\x80";
const MANY = Array.from({ length: 300 }, (_, index) => `item-${index}`);

const string = (value: string) => ({ type: "string", items: [value] });
const hash = (...items: string[]) => ({ type: "hash", items });
const set = (...items: string[]) => ({ type: "set", items });
const list = (...items: string[]) => ({ type: "list", items });
/** Members and scores alternate, in the order of the scores. */
const zset = (...items: string[]) => ({ type: "zset", items });

const KEYS = [
  { key: "text", ...string(UTF8) },
  { key: "empty", ...string("") },
  { key: "bytes", ...string(BINARY) },
  { key: "integer", ...string("-42") },
  { key: "large integer", ...string("9223372036854775807") },
  { key: "padded integer", ...string("007") },
  { key: "json", ...string('{"redis":1,"type":"set","items":["a"]}') },
  { key: "hash", ...hash("name", UTF8, "", "1") },
  { key: "binary hash", ...hash(BINARY, "\xfe", UTF8, UTF8) },
  { key: "large hash", ...hash(...MANY) },
  { key: "set", ...set("a", "1", "", UTF8) },
  { key: "binary set", ...set(BINARY, UTF8) },
  { key: "large set", ...set(...MANY) },
  { key: "list", ...list("b", "a", "b", UTF8) },
  { key: "binary list", ...list(BINARY, "") },
  { key: "large list", ...list(...MANY) },
  { key: "zset", ...zset("low", "-inf", "a", "1.5", UTF8, "1.5", "high", "inf") },
  { key: "binary zset", ...zset(BINARY, "0") },
  { key: "large zset", ...zset(...MANY.flatMap((member, score) => [member, String(score)])) },
  { key: "", ...string("empty name") },
  { key: BINARY, ...string("binary name") },
  { key: UTF8, ...list("name with the escape character") },
  { key: "gr\xc3\xb6\xc3\x9fe", ...string("UTF-8 name") },
  { key: "long".repeat(1_000), ...string("long name") },
  { key: BINARY.repeat(500), ...set("long binary name"), database: 1 },
  { key: "text", ...string("database 1"), database: 1 },
  { key: "", ...hash("database", "15"), database: 15 },
  { key: "long lifetime", ...hash("a", "b"), seconds: CENTURY_S },
  { key: "expiry time", ...string(BINARY), expiresAt: YEAR_2200_MS },
  { key: "expiry time", ...zset("a", "1"), expiresAt: YEAR_2200_MS, database: 15 },
];

const pairsOf = (items: string[]) =>
  items.flatMap((item, index) => (index % 2 === 0 ? [[item, items[index + 1]]] : []));

const TYPES = {
  string: { write: "SET", read: ["GET"] },
  hash: { write: "HSET", read: ["HGETALL"], normal: (items) => pairsOf(items).sort() },
  set: { write: "SADD", read: ["SMEMBERS"], normal: (items) => items.toSorted() },
  list: { write: "RPUSH", read: ["LRANGE", 0, -1] },
  zset: { write: "ZADD", read: ["ZRANGE", 0, -1, "WITHSCORES"] },
};

export async function writeRedisKeys(client: RespClient): Promise<void> {
  await client.pipeline(["SET deleted 1", "DEL deleted", "SET expired 1 PX 1"]);
  for (const { key, type, items, database = 0, seconds, expiresAt } of KEYS) {
    await client.call("SELECT", database);
    await client.call(TYPES[type].write, key, ...(type === "zset" ? items.toReversed() : items));
    if (seconds) await client.call("EXPIRE", key, seconds);
    if (expiresAt) await client.call("PEXPIREAT", key, expiresAt);
  }
}

/** Throws unless the server has exactly the keys of {@link writeRedisKeys}. */
export async function checkRedisKeys(client: RespClient): Promise<void> {
  const texts = (reply) =>
    (Array.isArray(reply) ? reply.slice(1) : [reply]).map((text) => text.slice(1));
  for (const { key, type, items, database = 0, seconds, expiresAt = -1 } of KEYS) {
    const { read, normal = (each) => each } = TYPES[type];
    await client.call("SELECT", database);
    deepEqual([key, await client.call("TYPE", key)], [key, `+${type}`]);
    const found = texts(await client.call(read[0], key, ...read.slice(1)));
    deepEqual([key, normal(found)], [key, normal(items)]);
    const expiry = Number(texts(await client.call("PEXPIRETIME", key)));
    if (seconds) ok(expiry > Date.UTC(2125), `${key} expires at ${expiry}`);
    else deepEqual([key, expiry], [key, expiresAt]);
  }
  for (const database of [0, 1, 2, 15]) {
    await client.call("SELECT", database);
    const names = KEYS.filter((each) => (each.database ?? 0) === database).map(({ key }) => key);
    deepEqual(texts(await client.call("KEYS", "*")).sort(), names.sort());
  }
}

/** Streams have a database of their own, because the samples of release 0.11.0 have none. */
const STREAM_DATABASE = 3;

export async function writeRedisStream(client: RespClient): Promise<void> {
  await client.pipeline([
    ["SELECT", STREAM_DATABASE],
    ...MANY.map((item, index) => ["XADD", "events", `${index + 1}-1`, BINARY, item]),
    "XGROUP CREATE events workers 0",
    "XREADGROUP GROUP workers ada COUNT 3 STREAMS events >",
    "XACK events workers 1-1",
    `XDEL events ${MANY.length}-1`,
  ]);
}

/** Throws unless the server has the stream of {@link writeRedisStream}, with its group and its latest ID. */
export async function checkRedisStream(client: RespClient): Promise<void> {
  const [, entries, pending, added, read] = await client.pipeline([
    ["SELECT", STREAM_DATABASE],
    "XRANGE events - +",
    "XPENDING events workers",
    `XADD events ${MANY.length}-1 a b`,
    "XINFO GROUPS events",
  ]);
  const entryOf = (item, index) => ["*", `$${index + 1}-1`, ["*", `$${BINARY}`, `$${item}`]];
  deepEqual(entries, ["*", ...MANY.slice(0, -1).map(entryOf)]);
  deepEqual(pending, ["*", ":2", "$2-1", "$3-1", ["*", ["*", "$ada", "$2"]]]);
  ok(added.startsWith("-ERR The ID specified"), added);
  ok(read[1].includes("$3-1"), String(read));
}
