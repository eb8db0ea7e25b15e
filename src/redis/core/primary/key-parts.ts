// The content of a Redis key, as exports and imports carry it: in parts of bounded size, each of which extends the last.
//
// A key's items are a string's text, a list's or a set's items, a hash's fields and values, a sorted set's members and
// scores, or a stream's stored entries. A hash's state packs the fields that have lifetimes, each with its expiry time.
// A stream's state packs its text, and then the packed items of each of its other sequences.

import { BY_TIME, Hash, lifetimeIn } from "../data/hash.js";
import { entryOf, NameMap } from "../data/name-map.js";
import { pagesIn, type Records } from "../data/page-chain.js";
import { SortedSet, scoredIn } from "../data/sorted-set.js";
import { databaseIn, expiryIn, fieldsIn, type Type, typeIn } from "../data/stored-format.js";
import { lengthOf, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { narrowed } from "../numbers.js";
import { pack, unpack } from "../packing.js";
import { flatten, pairsOf } from "../replies.js";
import { atOnce } from "../steps.js";

/** A part ends with the page that fills it. */
const PART = { bytes: 512 * 1_024, items: 8_000 };

export interface KeyPart {
  readonly database: number;
  readonly key: string;
  readonly type: Type;
  /** Decimal milliseconds since 1970, or empty. */
  readonly expiry: string;
  /** The number of the key's earlier parts. */
  readonly index: number;
  readonly isLast: boolean;
  readonly state: string;
  readonly items: readonly string[];
}

export function packPart({
  database,
  key,
  type,
  expiry,
  index,
  isLast,
  state,
  items,
}: KeyPart): string {
  return (
    pack([String(database), key, type, expiry, String(index), isLast ? "1" : "", state]) +
    pack(items)
  );
}

export function unpackPart(packed: string): KeyPart {
  const fields = unpack(packed);
  const [database, key = "", type, expiry = "", index, last, state = ""] = fields;
  return {
    database: Number(database),
    key,
    type: type as Type,
    expiry,
    index: Number(index),
    isLast: last !== "",
    state,
    items: fields.slice(7),
  };
}

/** Whether a part's items or state come from a value's sequence. The others can be derived. */
export function isCarried(type: Type, sequence: number): boolean {
  if (type === "zset") return sequence === 1;
  return type !== "hash" || sequence === 0 || sequence === BY_TIME;
}

/** Yields the parts of the key with this head record. */
export function* partsOf(records: Records, headKey: string, head: string): Generator<KeyPart> {
  const [key, text, ...references] = fieldsIn(headKey, head);
  const type = typeIn(head);
  const [database, expiry] = [databaseIn(headKey) as number, String(expiryIn(head) ?? "")];
  let stored: string[][] = [];
  let [index, bytes, count] = [0, 0, 0];
  const partOf = (isLast: boolean): KeyPart => {
    const { items, state } = contentOf(type, text, stored);
    return { database, key, type, expiry, index: index++, isLast, state, items };
  };
  for (const [sequence, reference] of references.entries()) {
    for (const page of isCarried(type, sequence) ? pagesIn(records, reference) : []) {
      if (bytes >= PART.bytes || count >= PART.items) {
        yield partOf(false);
        [stored, bytes, count] = [[], 0, 0];
      }
      stored[sequence] ??= [];
      stored[sequence].push(...page);
      for (const item of page) bytes += item.length;
      count += page.length;
    }
  }
  yield partOf(true);
}

/** Converts some items of each of a value's sequences. */
export function contentOf(
  type: Type,
  text: string,
  stored: readonly (readonly string[] | undefined)[],
): Pick<KeyPart, "items" | "state"> {
  const [first = [], second = []] = stored;
  switch (type) {
    case "string":
      return { items: [text + first.join("")], state: "" };
    case "list":
      return { items: first, state: "" };
    case "set":
      return { items: first.map((item) => entryOf(item)[0]), state: "" };
    case "zset":
      return { items: flatten(second.map(scoredIn)).map(String), state: "" };
    case "hash":
      return {
        items: flatten(first.map(entryOf)),
        state: pack(flatten((stored[BY_TIME] ?? []).map(lifetimeIn)).map(String)),
      };
    case "stream":
      return {
        items: first,
        state: pack([text, ...Array.from(stored.slice(1), (items = []) => pack(items))]),
      };
  }
}

export function addItems(value: Value, items: readonly string[]): void {
  const { type } = value;
  if (type === "string") return writeRange(value, lengthOf(value), items.join(""));
  if (type === "list" || type === "stream") return value.sequence(0).splice(value.size, 0, items);
  const entries = new Map(type === "set" ? items.map((member) => [member, ""]) : pairsOf(items));
  if (type === "zset") return addScores(new SortedSet(value), entries);
  const map = new NameMap(value);
  if (map.size === 0) atOnce(map.fill(entries));
  else for (const [name, text] of entries) map.set(name, text);
}

function addScores(zset: SortedSet, entries: ReadonlyMap<string, string>): void {
  const scored = Array.from(entries, ([member, score]) => [member, Number(score)] as const);
  if (zset.size === 0) atOnce(zset.fill(scored));
  else for (const [member, score] of scored) zset.set(member, score, zset.get(member));
}

/** Call it after the part's items have been added. */
export function addState(value: Value, state: string): void {
  if (state === "") return;
  const fields = unpack(state);
  if (value.type === "hash") {
    const hash = new Hash(value, 0);
    for (const [field, atMs] of pairsOf(fields))
      if (hash.get(field) !== undefined) hash.setExpiry(field, narrowed(BigInt(atMs)));
    return;
  }
  value.text = fields[0] as string;
  for (const [index, items] of fields.slice(1).entries()) {
    const sequence = value.sequence(index + 1);
    sequence.splice(sequence.size, 0, unpack(items));
  }
}
