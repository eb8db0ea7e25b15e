// Redis's keys and values as text and JSON. `gossip store` shows them so, and exports have them so. Release 0.11.0 kept
// them so in an ordinary store, which is version 1 of this form. Version 2 adds streams, and version 3 the lifetimes
// of fields.
//
// A key of database 0 that is UTF-8 text is shown as it is. Other keys use the escape character ␛:
// - A key of another database begins with `␛#`, the database's number and a colon.
// - If a key is not UTF-8, or contains ␛, each byte from 0x80 on is written as ␛ and two hexadecimal digits.
// - The empty key is `␛-`.
// - Version 1 cuts a key of over 1,024 bytes. Its value's envelope then has the whole key.
//
// A string is a JSON number if it is a small integer, a JSON string if it is UTF-8, and otherwise bytes. Everything else
// is an `Envelope`. Any other JSON value stands for its JSON text.

import { isUtf8 } from "node:buffer";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import { DATABASE_COUNT, TYPES, type Type } from "../core/data/stored-format.js";
import { ID_BYTES, idText, parseId } from "../core/data/stream-id.js";
import { pack, unpack } from "../core/packing.js";
import { bytesOf, decodedText, isAscii } from "../services/text-bytes.js";

const VERSIONS: readonly number[] = [1, 2, 3];
const ESCAPE = "␛";
const EMPTY_KEY = `${ESCAPE}-`;
/** An entry's `expiresAt` holds times up to this one. */
const MAX_EXPIRY_MS = 1e15;
const TIME = /^\d{1,19}$/;
const SMALL_INTEGER = /^(0|-?[1-9]\d{0,13})$/;

export interface Place {
  readonly database: number;
  readonly key: string;
}

/** A key's content, as `core/primary/key-parts.ts` defines it. */
export interface Content {
  readonly type: Type;
  readonly items: readonly string[];
  readonly state: string;
  /** The exact expiry time, where the entry's own field cannot hold it. */
  readonly expiresAt?: string | undefined;
  /** The whole key, if the shown one is cut. */
  readonly key?: string | undefined;
}

interface Envelope {
  readonly redis: number;
  readonly type: Type;
  /**
   * A hash alternates fields and values, and a sorted set members and scores. An infinite score is a string. A stream's
   * entry is a list of its id, fields and values.
   */
  readonly items: readonly (string | number | readonly string[])[];
  /** A stream's groups and counters, in Base64. */
  readonly state?: string | undefined;
  /** The fields of a hash that expire, each followed by that time in decimal milliseconds since 1970. */
  readonly lifetimes?: readonly string[] | undefined;
  readonly expiresAt?: string | undefined;
  readonly key?: string | undefined;
  /** Set if any text in the envelope is not UTF-8. Each character then stands for one byte. */
  readonly isBinary?: true | undefined;
}

export function shownKey({ database, key }: Place): string {
  const prefix = database === 0 ? "" : `${ESCAPE}#${database}:`;
  if (isText(key) && !decodedText(key).includes(ESCAPE))
    return prefix + (decodedText(key) || EMPTY_KEY);
  return prefix + key.replace(/[\x80-\xff]/g, (byte) => ESCAPE + byte.charCodeAt(0).toString(16));
}

/** The inverse of {@link shownKey}. */
export function placeOf(shown: string): Place {
  if (isAscii(shown)) return { database: 0, key: shown };
  const [prefix = "", number = "0"] = /^␛#(\d+):/.exec(shown) ?? [];
  const [database, text] = [Number(number), shown.slice(prefix.length)];
  checkDatabase(database);
  if (text === EMPTY_KEY) return { database, key: "" };
  const bytesOfMatch = (match: string, hex: string | undefined): string =>
    hex === undefined ? bytesOf(match) : String.fromCharCode(Number.parseInt(hex, 16));
  return { database, key: text.replace(/␛([\da-f]{2})|\P{ASCII}/gu, bytesOfMatch) };
}

export function checkDatabase(database: number): void {
  if (database >= DATABASE_COUNT)
    throw invalid(`the database is ${database}: use 0 to ${DATABASE_COUNT - 1}`);
}

export function jsonOf({ type, items, state, expiresAt }: Content): unknown {
  if (type === "string" && expiresAt === undefined) {
    const text = items.join("");
    if (SMALL_INTEGER.test(text)) return Number(text);
    return isText(text) ? decodedText(text) : Buffer.from(text, "latin1");
  }
  const entries = items.map((item) =>
    type === "stream" ? [idText(item), ...unpack(item, ID_BYTES)] : item,
  );
  const lifetimes = type === "hash" && state !== "" ? unpack(state) : undefined;
  const isShown = (entry: string | string[]): boolean =>
    typeof entry === "string" ? isText(entry) : entry.every(isText);
  const isBinary = !entries.every(isShown) || lifetimes?.every(isText) === false;
  const shown = (bytes: string): string => (isBinary ? bytes : decodedText(bytes));
  const itemOf = (item: string | string[], index: number): Envelope["items"][number] => {
    if (typeof item !== "string") return item.map(shown);
    return type === "zset" && index % 2 === 1 && Number.isFinite(Number(item))
      ? Number(item)
      : shown(item);
  };
  return {
    redis: lifetimes ? 3 : 1 + Number(type === "stream"),
    type,
    items: entries.map(itemOf),
    state: type === "stream" ? Buffer.from(state, "latin1").toString("base64") : undefined,
    lifetimes: lifetimes?.map(shown),
    expiresAt,
    isBinary: isBinary || undefined,
  } satisfies Envelope;
}

/** @throws GossipError INVALID_VALUE */
export function contentOfJson(value: unknown): Content {
  const string = (text: string): Content => ({ type: "string", items: [text], state: "" });
  if (isUint8Array(value)) return string(Buffer.from(value).toString("latin1"));
  if (typeof value === "string") return string(bytesOf(value));
  if (Object(value).redis === undefined) return string(bytesOf(JSON.stringify(value)));
  const envelope = checked(value as Envelope);
  const { type, items, state = "", lifetimes = [], expiresAt, key, isBinary } = envelope;
  const bytesIn = (item: unknown): string => (isBinary ? String(item) : bytesOf(String(item)));
  return {
    type,
    items: items.map((item) =>
      Array.isArray(item) ? streamEntryOf(item.map(bytesIn)) : bytesIn(item),
    ),
    state:
      type === "stream"
        ? Buffer.from(state, "base64").toString("latin1")
        : pack(lifetimes.map(bytesIn)),
    expiresAt,
    key: key === undefined ? undefined : bytesIn(key),
  };
}

function checked(envelope: Envelope): Envelope {
  const { redis, type, items, state = "", lifetimes = [], expiresAt = "0" } = envelope;
  if (!VERSIONS.includes(redis))
    throw invalid("the value's format is unknown: import it with the release that wrote it");
  const isItem = (item: unknown, index: number): boolean => {
    if (type === "stream") return Array.isArray(item) && item.length % 2 === 1;
    if (type === "zset" && index % 2 === 1)
      return item !== "" && !Number.isNaN(Number(item ?? Number.NaN));
    return typeof item === "string" || typeof item === "number";
  };
  const hasPairs = (type !== "hash" && type !== "zset") || items?.length % 2 === 0;
  const isWhole = TYPES.includes(type) && Array.isArray(items) && hasPairs && items.every(isItem);
  const hasLifetimes =
    Array.isArray(lifetimes) &&
    (lifetimes.length === 0 || (type === "hash" && lifetimes.length % 2 === 0)) &&
    lifetimes.every((item, index) => index % 2 === 0 || TIME.test(item));
  if (isWhole && hasLifetimes && typeof state === "string" && TIME.test(expiresAt)) return envelope;
  throw invalid(
    `the value is no Redis ${TYPES.includes(type) ? type : "value"}: write it as gossip store get shows one`,
  );
}

function streamEntryOf([id = "", ...fields]: readonly string[]): string {
  const bytes = parseId(id);
  if (bytes === undefined) throw invalid("a stream's entry does not begin with an id, such as 1-0");
  return bytes + pack(fields);
}

function isText(bytes: string): boolean {
  return isAscii(bytes) || isUtf8(Buffer.from(bytes, "latin1"));
}

/** Converts a key's content and its expiry time in decimal, or an empty text, to the fields of an entry. */
export function storeEntryOf(
  content: Content,
  expiry: string,
): { value: unknown; expiresAt: number | undefined } {
  const isFar = Number(expiry) > MAX_EXPIRY_MS;
  return {
    value: jsonOf(isFar ? { ...content, expiresAt: expiry } : content),
    expiresAt: expiry && !isFar ? Number(expiry) : undefined,
  };
}

/** The inverse of {@link entryOf}, for the expiry time. */
export function expiryOf(content: Content, expiresAt = Infinity): string {
  return content.expiresAt ?? (expiresAt === Infinity ? "" : String(Math.round(expiresAt)));
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_VALUE", message);
}
