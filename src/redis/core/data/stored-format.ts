// How Redis's keys and values are kept in the store's records. This is format 3. `packing.ts` defines a packed text.
//
// Each Redis key has one head record.
// - Its key is a capital letter for the database (`A` is 0), and then the Redis key. A Redis key of over 500 bytes is
//   replaced by its SHA-256, after a small letter. The database `Q` holds the server's own values, such as scripts.
// - Its value begins with one byte: twice the index of the type in `TYPES`, plus one if the key expires. Packed texts
//   follow: the expiry time in decimal milliseconds since 1970, if any; the Redis key, if it was replaced; the value's
//   own text; and a reference for each of its sequences. Each type's file in this folder defines its text and items.
//
// A reference is empty for an empty sequence, or `i` and the packed items, or `p`, an id and the first page's number.
//
// A page is a record whose key is `#`, the sequence's id and the page's number. Its value has three numbers of four
// bytes, and then the packed items. The numbers are the next page or 0, the count of items, and the value's length. A
// value of over 512 KiB continues in further records, whose keys end in `.1`, `.2` and so on.
//
// If a reference ends in a dot, its pages are in groups, so that a primary can use the sequence without reading every
// page. A group is a record whose key is `#`, the id, `g` and the number of its first page. Its value has five decimal
// numbers with spaces between them: the next group's first page or 0, the counts of its pages, items and bytes, and a
// number that none of its pages exceeds.
//
// A hash whose fields have lifetimes has a timer, which is a record like the head of an empty string. Its key is a
// character of `TIMER_MARKS` for the database, and the key of the hash's head. It expires no later than the first field.
//
// Format 2 has no groups, no lifetimes of fields, and no hidden keys `trash` and `limits`. Its readers take the dot as part
// of the number, and omit it when they change the sequence. So each format reads the other. But those readers ignore
// the lifetimes of fields, so `new-commands.ts` allows none while one of them holds the keys.

import type { Integer } from "../numbers.js";
import { unpack, unpackOne } from "../packing.js";

export const TYPES = ["string", "list", "set", "zset", "hash", "stream"] as const;
export type Type = (typeof TYPES)[number];

export const DATABASE_COUNT = 16;
/** The database of the server's own values. Clients cannot select it. */
export const HIDDEN_DATABASE = 16;
export const MAX_PLAIN_KEY_BYTES = 500;
const PAGE_MARK = "#";
export const GROUPS_MARK = ".";
export const ID_LENGTH = 11;
export const PAGE_HEAD_BYTES = 12;
export const PART_BYTES = 512 * 1_024;
/** This many bytes at the start of a head's value contain the type and the expiry time. */
export const HEAD_START_BYTES = 24;

const PLAIN_KEYS = "ABCDEFGHIJKLMNOPQ";
const HASHED_KEYS = PLAIN_KEYS.toLowerCase();

/** `databaseIn` maps each of these to a number above `HIDDEN_DATABASE`. */
export const TIMER_MARKS = "23456789RSTUVWXY";

export function isTimer(recordKey: string): boolean {
  return (databaseIn(recordKey) ?? 0) > HIDDEN_DATABASE;
}

/** The first characters of the head keys of a database. */
export function marksOf(database: number): readonly [plain: string, hashed: string] {
  return [PLAIN_KEYS[database] as string, HASHED_KEYS[database] as string];
}

export function plainHeadKeyOf(database: number, key: string): string {
  return PLAIN_KEYS[database] + key;
}

export function headKeyOf(database: number, key: string, sha256: (key: string) => string): string {
  if (key.length <= MAX_PLAIN_KEY_BYTES) return plainHeadKeyOf(database, key);
  return HASHED_KEYS[database] + sha256(key);
}

/** Returns the database of a head's key, or undefined for the key of a page. */
export function databaseIn(recordKey: string): number | undefined {
  return recordKey[0] === PAGE_MARK ? undefined : (recordKey.charCodeAt(0) & 31) - 1;
}

export function isHashed(headKey: string): boolean {
  return headKey >= HASHED_KEYS.charAt(0);
}

export function headMarkOf(type: Type, expires: boolean): string {
  return String.fromCharCode(2 * TYPES.indexOf(type) + Number(expires));
}

export function typeIn(head: string): Type {
  return TYPES[head.charCodeAt(0) >> 1] as Type;
}

export function expiryIn(head: string): Integer | undefined {
  if ((head.charCodeAt(0) & 1) === 0) return undefined;
  const digits = unpackOne(head, 1);
  const atMs = Number(digits);
  return Number.isSafeInteger(atMs) ? atMs : BigInt(digits);
}

/** Returns what a head's value has after its expiry time: the Redis key, the text, and the references. */
export function fieldsIn(headKey: string, head: string): [key: string, text: string, ...string[]] {
  const fields = unpack(head, 1);
  if ((head.charCodeAt(0) & 1) === 1) fields.shift();
  if (!isHashed(headKey)) fields.unshift(headKey.slice(1));
  return fields as [string, string];
}

/** Returns the id of the sequence to which a record belongs that is no head. */
export function idInKey(recordKey: string): string {
  return recordKey.slice(PAGE_MARK.length, PAGE_MARK.length + ID_LENGTH);
}

export function pageKeyOf(id: string, page: number, part: number): string {
  return `${PAGE_MARK}${id}${page}${part === 0 ? "" : `.${part}`}`;
}

export function groupKeyOf(id: string, firstPage: number): string {
  return `${PAGE_MARK}${id}g${firstPage}`;
}
