// Reads and writes keys of any type in pieces, for `gossip store`, the dashboard, exports and the upgrade from release 0.11.0.
//
// A key's items are a string's text, a list's or a set's items, a hash's fields and values, a sorted set's members and
// scores, or a stream's stored entries. A stream's state is all its other stored content, packed.

import { patternTest } from "../commands/collections.js";
import { storedBytesOf } from "../commands/objects.js";
import type { Session } from "../commands/session.js";
import { NameMap } from "../data/name-map.js";
import { SortedSet } from "../data/sorted-set.js";
import { HIDDEN_DATABASE, type Type } from "../data/stored-format.js";
import { ID_BYTES, idText } from "../data/stream-id.js";
import { lengthOf, readRange, textOf, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { narrowed } from "../numbers.js";
import { pack, unpack } from "../packing.js";
import { fail, outOfMemory, pairsOf } from "../replies.js";

/** A key of up to this size is read in one step, which gives a consistent snapshot of it. */
const PIECE_BYTES = 32 * 1_048_576;
const SCANNED_RECORDS = 1_000;
/** The limits of a page. Longer texts are truncated, and a stream entry shows at most `itemTexts` texts. */
const PAGE = { items: 20, stringBytes: 16_384, textBytes: 4_096, itemTexts: 101 };
/** The draft of a key expires after this time, if its remaining pieces have not arrived. */
const DRAFT_MS = 600_000;
const UPGRADED_KEY = "upgraded";
/**
 * The write condition for a key from release 0.11.0: the key must be absent, and the upgrade unfinished. Such a write
 * is accepted even by a full store.
 */
export const FOR_UPGRADE = "upgrade";

/** Returns the next cursor, and some keys of the session's database. */
function listKeys({ keyspace, database }: Session, [cursor]: readonly string[]): string[] {
  const step = keyspace.scan(database, Number(cursor), SCANNED_RECORDS);
  return [String(step.cursor), ...step.found.map(({ key }) => key)];
}

/** Like `listKeys`, for the keys that match a pattern or equal it. Each key follows its type. */
function matchKeys(db: Session, [cursor, pattern = "*"]: readonly string[]): string[] {
  const matches = patternTest(pattern);
  const step = db.keyspace.scan(db.database, Number(cursor), SCANNED_RECORDS);
  const found = step.found.filter(({ key }) => key === pattern || matches(key));
  return [String(step.cursor), ...found.flatMap(({ type, key }) => [type, key])];
}

/**
 * Returns a key's type, length and expiry time, the length of a full page, and the page's items. A page of a string is
 * one item. An item is packed: the number of its texts, and each text's length and start. An absent key gives nothing.
 */
function readPage(db: Session, [key = "", from]: readonly string[]): string[] {
  const value = db.keyspace.peek(db.database, key);
  if (value === undefined) return [];
  const { type, expiresAtMs = "" } = value;
  const length = type === "string" ? lengthOf(value) : value.size;
  const step = type === "string" ? PAGE.stringBytes : PAGE.items;
  const [start, end] = [Number(from), Math.min(Number(from) + step, length)];
  const page = [type, String(length), String(expiresAtMs), String(step)];
  if (type === "string") {
    const text = readRange(value, start, end);
    return [...page, pack(["1", String(text.length), text])];
  }
  for (let index = start; index < end; index += 1) {
    const texts = textsAt(value, index);
    const starts = texts
      .slice(0, PAGE.itemTexts)
      .flatMap((text) => [String(text.length), text.slice(0, PAGE.textBytes)]);
    page.push(pack([String(texts.length), ...starts]));
  }
  return page;
}

/**
 * Returns a key's type, version, expiry time and state, the position of the next piece or 0, and the items from the
 * position `from` on. Returns nothing for an absent key.
 */
function readKey({ keyspace, database }: Session, [key = "", from]: readonly string[]): string[] {
  const value = keyspace.peek(database, key);
  if (value === undefined) return [];
  const { type, sequences, expiresAtMs = "" } = value;
  const others =
    type === "stream" ? sequences.slice(1).map((each) => pack(each.slice())) : undefined;
  const state = others === undefined ? "" : pack([value.text, ...others]);
  const head = [type, String(keyspace.versionOf(database, key)), String(expiresAtMs), state];
  if (type === "string") return [...head, "0", textOf(value)];
  const found = [...head, "0"];
  let bytes = 0;
  for (let index = Number(from); index < value.size; index += 1) {
    if (bytes >= PIECE_BYTES) return found.with(head.length, String(index));
    for (const item of itemsAt(value, index)) {
      found.push(item);
      bytes += item.length + 1;
    }
  }
  return found;
}

/** Returns an item as Redis's commands show it. */
function textsAt(value: Value, index: number): readonly string[] {
  const item = itemsAt(value, index);
  const [first = "", score = ""] = item;
  if (value.type === "stream") return [idText(first), ...unpack(first, ID_BYTES)];
  return value.type === "zset" ? [first, score.replace("Infinity", "inf")] : item;
}

function itemsAt(value: Value, index: number): readonly string[] {
  if (value.type === "list" || value.type === "stream")
    return [value.sequence(0).at(index) as string];
  if (value.type === "zset")
    return new SortedSet(value)
      .entries(index, index + 1)
      .flat()
      .map(String);
  const entry = new NameMap(value).at(index);
  return value.type === "hash" ? entry : [entry[0]];
}

/** Adds items to the draft of a key, which no client can see. */
function addToDraft(db: Session, words: readonly string[]): void {
  const [draft = "", type, condition] = words;
  if (condition !== FOR_UPGRADE && db.host.isFull()) throw outOfMemory();
  const { keyspace } = db;
  const value =
    keyspace.peek(HIDDEN_DATABASE, draft) ?? keyspace.create(HIDDEN_DATABASE, draft, type as Type);
  value.expiresAtMs = db.nowMs + DRAFT_MS;
  addItems(value, words.slice(3));
}

function addItems(value: Value, items: readonly string[]): void {
  const { type } = value;
  if (type === "string") return writeRange(value, lengthOf(value), items.join(""));
  if (type === "list" || type === "stream") return value.sequence(0).splice(value.size, 0, items);
  if (type === "set") for (const member of items) new NameMap(value).set(member, "");
  if (type === "hash")
    for (const [field, text] of pairsOf(items)) new NameMap(value).set(field, text);
  const members = type === "zset" ? new SortedSet(value) : undefined;
  for (const [member, score] of members ? pairsOf(items) : [])
    members?.set(member, Number(score), members.get(member));
}

/**
 * Moves a draft to its key, and returns whether it did. If `condition` is not empty, the key must have that version.
 */
function placeDraft(
  db: Session,
  [draft = "", key = "", condition, expiry, state]: readonly string[],
): boolean {
  const { keyspace, database } = db;
  const value =
    keyspace.peek(HIDDEN_DATABASE, draft) ?? fail("the key took over ten minutes to arrive");
  const isUpgrade = condition === FOR_UPGRADE;
  const version = keyspace.versionOf(database, key);
  const isAllowed = isUpgrade
    ? version === 0 && !isUpgraded(db)
    : !condition || Number(condition) === version;
  if (!isAllowed || (value.type !== "string" && value.type !== "stream" && value.size === 0)) {
    keyspace.delete(value);
    return false;
  }
  const [text, ...others] = unpack(state ?? "");
  if (text !== undefined) value.text = text;
  for (const [index, items] of others.entries())
    value.sequence(index + 1).splice(0, 0, unpack(items));
  value.expiresAtMs = expiry ? narrowed(BigInt(expiry)) : undefined;
  keyspace.move(value, database, key);
  return true;
}

/** Whether the keys of release 0.11.0 have been moved here. */
function isUpgraded({ keyspace }: Session): boolean {
  return keyspace.peek(HIDDEN_DATABASE, UPGRADED_KEY) !== undefined;
}

function markUpgraded({ keyspace }: Session): void {
  keyspace.create(HIDDEN_DATABASE, UPGRADED_KEY, "string");
}

/** The operations by name. Each returns the fields of its reply. */
export const WHOLE_KEY_OPERATIONS = {
  list: listKeys,
  match: matchKeys,
  read: readKey,
  page: readPage,
  /** What MEMORY USAGE says, or nothing for an absent key. */
  size: ({ keyspace, database }: Session, [key = ""]: readonly string[]): string[] => {
    const value = keyspace.peek(database, key);
    return value === undefined ? [] : [String(storedBytesOf(value))];
  },
  add: (db: Session, words: readonly string[]): string[] => {
    addToDraft(db, words);
    return [];
  },
  /** `add` for the last items, and then `placeDraft`. The first word is the packed words for `placeDraft`. */
  put: (db: Session, [placing = "", ...words]: readonly string[]): string[] => {
    addToDraft(db, words);
    return placeDraft(db, unpack(placing)) ? ["1"] : [];
  },
  delete: (db: Session, [key = ""]: readonly string[]): string[] => (db.delete(key) ? ["1"] : []),
  isUpgraded: (db: Session): string[] => (isUpgraded(db) ? ["1"] : []),
  markUpgraded: (db: Session): string[] => {
    markUpgraded(db);
    return [];
  },
} as const;

export type WholeKeyOperation = keyof typeof WHOLE_KEY_OPERATIONS;
