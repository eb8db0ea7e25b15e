// How Redis's keys and values are kept in the store `redis`. This is format 1.
//
// A key of database 0 that is UTF-8 text is stored as it is. Other keys use the escape character ␛:
// - A key of another database begins with `␛#`, the database's number and a colon.
// - If a key is not UTF-8, or contains ␛, each byte from 0x80 on is written as ␛ and two hexadecimal digits.
// - The empty key is `␛-`.
// - A key that is then too long is cut, and ends in `␛~` and its SHA-256. Its value's envelope has the whole key.
//
// A string is stored as a JSON number if it is a small integer, as a JSON string if it is UTF-8, and otherwise as bytes.
// Everything else is an `Envelope`. Any other JSON value, which only another program writes, reads as its JSON text.

import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { MAX_KEY_BYTES } from "../base/core/payload.js";
import { JSON_MARK } from "../store/core/copy/operations.js";
import { MAX_VALUE_BYTES } from "../store/core/model/store-frames.js";
import { BYTES_MARK } from "../store/store-values.js";
import type { Value } from "./core/cell.js";
import { flatten, Refusal } from "./core/replies.js";
import { SortedSet } from "./core/sorted-set.js";

const FORMAT = 1;
const ESCAPE = "␛";
export const OTHER_DATABASES = `${ESCAPE}#`;
const EMPTY_KEY = `${ESCAPE}-`;
const HASH_MARK = `${ESCAPE}~`;
/** A cut key keeps this many characters, so that a search by prefix still finds it. */
export const KEPT_CHARACTERS = 300;
const NOT_ASCII = /[\x80-\xff]/;
/** An integer that is stored as a JSON number. It is small enough that the holder's increments stay exact. */
const SMALL_INTEGER = /^(0|-?[1-9]\d{0,13})$/;

/** What a key of the store holds. */
export interface Content {
  readonly value: Value;
  /** The expiry time. Set only if a command gave an absolute time, or if it exceeds the store's maximum lifetime. */
  readonly expiresAt?: string | undefined;
  /** The full key, if the stored key is truncated. */
  readonly key?: string | undefined;
}

interface Envelope extends Omit<Content, "value"> {
  readonly redis: number;
  readonly type: "string" | "hash" | "set" | "list" | "zset";
  /** A hash alternates fields and values, and a sorted set members and scores. An infinite score is a string. */
  readonly items: (string | number)[];
  /** Set if any text in the envelope is not UTF-8. Each character then stands for one byte. */
  readonly isBinary?: true;
}

export function databasePrefix(database: number): string {
  return database === 0 ? "" : `${OTHER_DATABASES}${database}:`;
}

export function storedKey(database: number, key: string): string {
  const whole = databasePrefix(database) + keyText(key);
  if (3 * whole.length <= MAX_KEY_BYTES || Buffer.byteLength(whole) <= MAX_KEY_BYTES) return whole;
  const hash = createHash("sha256").update(key, "latin1").digest("base64url");
  return whole.slice(0, KEPT_CHARACTERS).toWellFormed() + HASH_MARK + hash;
}

function keyText(key: string): string {
  if (!NOT_ASCII.test(key)) return key || EMPTY_KEY;
  if (isText(key) && !textOf(key).includes(ESCAPE)) return textOf(key);
  return key.replace(/[\x80-\xff]/g, (byte) => ESCAPE + byte.charCodeAt(0).toString(16));
}

export function isCut(stored: string): boolean {
  return stored.length > KEPT_CHARACTERS && stored.includes(HASH_MARK);
}

/** The inverse of {@link storedKey}, for a key that is not cut. */
export function keyIn(stored: string, database: number): string {
  const text = stored.slice(databasePrefix(database).length);
  if (text === EMPTY_KEY) return "";
  if (!text.includes(ESCAPE)) return bytesOf(text);
  return text.replace(/␛(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

/** Returns the store's text for a content. The caller must check its length. */
export function encodeContent({ value, expiresAt, key }: Content): string {
  if (typeof value === "string" && expiresAt === undefined && key === undefined) {
    if (SMALL_INTEGER.test(value)) return JSON_MARK + value;
    const json = JSON.stringify(value);
    return json.length <= MAX_VALUE_BYTES && isText(json) ? JSON_MARK + json : BYTES_MARK + value;
  }
  const type = typeof value === "string" ? "string" : value.type;
  const envelope: Envelope = { redis: FORMAT, type, items: itemsOf(value), expiresAt, key };
  // JSON leaves bytes from 0x80 on as they are, so the JSON of UTF-8 bytes is the UTF-8 of the JSON.
  const json = JSON.stringify(envelope);
  return JSON_MARK + (isText(json) ? json : bytesOf(`${json.slice(0, -1)},"isBinary":true}`));
}

export function decodeContent(text: string): Content {
  const data = text.slice(1);
  if (text[0] === BYTES_MARK || (text[1] !== '"' && text[1] !== "{")) return { value: data };
  const parsed: string | Partial<Envelope> = JSON.parse(data);
  if (typeof parsed === "string") return { value: parsed };
  if (parsed.redis === undefined) return { value: data };
  const envelope = (parsed.isBinary ? JSON.parse(textOf(data)) : parsed) as Envelope;
  return { value: valueIn(envelope), expiresAt: envelope.expiresAt, key: envelope.key };
}

function itemsOf(value: Value): Envelope["items"] {
  if (typeof value === "string") return [value];
  if (value.type === "list" || value.type === "set") return [...value.items];
  if (value.type === "hash") return flatten(value.items);
  const items: Envelope["items"] = [];
  for (const [member, score] of value.items.entries)
    items.push(member, Number.isFinite(score) ? score : String(score));
  return items;
}

function valueIn({ redis, type, items }: Envelope): Value {
  if (redis === FORMAT && Array.isArray(items)) {
    if (type === "string") return String(items[0]);
    if (type === "list") return { type, items: items as string[] };
    if (type === "set") return { type, items: new Set(items as string[]) };
    if (type === "hash") return { type, items: mapOf(items, String) };
    if (type === "zset") return { type, items: new SortedSet(mapOf(items, Number)) };
  }
  throw new Refusal("a value in an unknown format", "upgrade this agent, or delete the key");
}

function mapOf<Item>(items: Envelope["items"], read: (item: unknown) => Item): Map<string, Item> {
  const map = new Map<string, Item>();
  for (let at = 0; at < items.length; at += 2) map.set(items[at] as string, read(items[at + 1]));
  return map;
}

function isText(bytes: string): boolean {
  return Buffer.byteLength(bytes) === bytes.length || isUtf8(Buffer.from(bytes, "latin1"));
}

function textOf(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString();
}

/** Returns the UTF-8 of a text, with one byte in each character. */
export function bytesOf(text: string): string {
  return Buffer.from(text).toString("latin1");
}
