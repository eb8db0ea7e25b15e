// Shows parts of a value to an operator: a page of its items, the items that contain a text, and a stream's groups.
// Each operation returns its result as JSON, or nothing for an absent key.

import type { Session } from "../commands/session.js";
import { Hash } from "../data/hash.js";
import { NameMap } from "../data/name-map.js";
import { SortedSet } from "../data/sorted-set.js";
import type { Type } from "../data/stored-format.js";
import { Stream } from "../data/stream.js";
import { Group } from "../data/stream-group.js";
import { ID_BYTES, idText, parseId } from "../data/stream-id.js";
import { lengthOf, readRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { doubleText } from "../double-text.js";
import { unpack } from "../packing.js";

/** The limits of a page. Longer texts are truncated, and a stream entry shows at most `itemTexts` texts. */
const PAGE = { items: 20, stringBytes: 16_384, textBytes: 4_096, itemTexts: 101 };
/** One step of a search ends after this many items or bytes. */
const SEARCHED = { items: 5_000, bytes: 4 * 1_048_576 };
const SHOWN = { groups: 100, consumers: 20 };

export interface PageItem {
  readonly index: number;
  readonly texts: readonly { readonly length: number; readonly start: string }[];
  readonly omittedTexts: number;
  readonly expiresAtMs?: number;
}

export interface ValuePage {
  readonly type: Type;
  readonly length: number;
  readonly expiresAtMs?: number;
  readonly pageLength: number;
  /** A page of a string is one item. */
  readonly items: readonly PageItem[];
}

/** One text of an item. `name` is the start of the item's first text, which finds a field or an entry that has moved. */
export interface TextPlace {
  readonly index: number;
  readonly name: string;
  readonly position: number;
}

export interface FoundItems {
  /** The item whose name equals the text. */
  readonly equal: PageItem[];
  readonly others: PageItem[];
  count: number;
  /** The index at which the search goes on. */
  next?: number;
}

export interface GroupSummary {
  readonly name: string;
  readonly lastDeliveredId: string;
  readonly pending: number;
  readonly undelivered: number;
  readonly consumerCount: number;
  readonly consumers: readonly { name: string; pending: number; idleMs: number }[];
}

function showing(
  show: (value: Value, words: readonly string[], nowMs: number) => object | undefined,
) {
  return (db: Session, [key = "", ...words]: readonly string[]): string[] => {
    const value = db.keyspace.peek(db.database, key);
    const shown = value && show(value, words, db.nowMs);
    return shown === undefined ? [] : [JSON.stringify(shown)];
  };
}

function pageOf(value: Value, [from, place]: readonly string[]): ValuePage | undefined {
  const { type } = value;
  const offset = Number(from);
  const expiry = value.expiresAtMs !== undefined && { expiresAtMs: Number(value.expiresAtMs) };
  const ofString = (length: number, start: string): ValuePage => {
    const items = [{ index: 0, texts: [{ length: start.length, start }], omittedTexts: 0 }];
    return { type: "string", length, ...expiry, pageLength: PAGE.stringBytes, items };
  };
  const end = offset + PAGE.stringBytes;
  if (type === "string") return ofString(lengthOf(value), readRange(value, offset, end));
  if (place !== undefined) {
    const text = textAt(value, JSON.parse(place));
    return text === undefined ? undefined : ofString(text.length, text.slice(offset, end));
  }
  const items: PageItem[] = [];
  for (let index = offset; index < Math.min(offset + PAGE.items, value.size); index += 1)
    items.push(itemOf(value, index, textsAt(value, index)));
  return { type, length: value.size, ...expiry, pageLength: PAGE.items, items };
}

function textAt(value: Value, { index, name, position }: TextPlace): string | undefined {
  if (value.type === "hash" && position === 1 && name.length < PAGE.textBytes)
    return new NameMap(value).get(name);
  const at = value.type === "stream" ? value.sequence(0).rankOf(parseId(name) ?? "") : index;
  const texts = at < value.size ? textsAt(value, at) : [];
  return texts[0]?.startsWith(name) ? texts[position] : undefined;
}

/** Searches from the index `from` on. Of the items that only contain the text, it returns the first `wanted`. */
function itemsWith(value: Value, [from, text = "", wanted]: readonly string[]): FoundItems {
  const found: FoundItems = { equal: [], others: [], count: 0 };
  if (value.type === "string") return found;
  let bytes = 0;
  for (let index = Number(from); index < value.size; index += 1) {
    if (index - Number(from) >= SEARCHED.items || bytes >= SEARCHED.bytes)
      return { ...found, next: index };
    const texts = textsAt(value, index);
    for (const each of texts) bytes += each.length;
    if (
      !texts.slice(0, value.type === "stream" ? undefined : 1).some((each) => each.includes(text))
    )
      continue;
    found.count += 1;
    if (texts[0] === text && value.type !== "list") found.equal.push(itemOf(value, index, texts));
    else if (found.others.length < Number(wanted)) found.others.push(itemOf(value, index, texts));
  }
  return found;
}

function itemOf(value: Value, index: number, all: readonly string[]): PageItem {
  const texts = all
    .slice(0, PAGE.itemTexts)
    .map((text) => ({ length: text.length, start: text.slice(0, PAGE.textBytes) }));
  const atMs = value.type === "hash" ? new Hash(value, 0).expiryOf(all[0] as string) : undefined;
  const expiry = atMs !== undefined && { expiresAtMs: Number(atMs) };
  return { index, texts, omittedTexts: all.length - texts.length, ...expiry };
}

/** Returns an item as Redis's commands show it. */
function textsAt(value: Value, index: number): readonly string[] {
  const { type } = value;
  if (type === "hash" || type === "set")
    return new NameMap(value).at(index).slice(0, type === "set" ? 1 : 2);
  if (type === "zset")
    return new SortedSet(value)
      .entries(index, index + 1)
      .flatMap(([member, score]) => [member, doubleText(score)]);
  const item = value.sequence(0).at(index) as string;
  return type === "stream" ? [idText(item), ...unpack(item, ID_BYTES)] : [item];
}

function groupsOf(value: Value, _: readonly string[], nowMs: number): GroupSummary[] {
  const groups = value.type === "stream" ? Group.all(new Stream(value)) : [];
  return groups.slice(0, SHOWN.groups).map((group) => ({
    name: group.name.slice(0, PAGE.textBytes),
    lastDeliveredId: idText(group.progress.lastId),
    pending: group.pendingCount(),
    undelivered: group.stream.size - group.stream.indexAfter(group.progress.lastId),
    consumerCount: group.consumerCount,
    consumers: group
      .consumers()
      .slice(0, SHOWN.consumers)
      .map((name) => ({
        name: name.slice(0, PAGE.textBytes),
        pending: group.pendingCount(name),
        idleMs: Math.max(0, nowMs - (group.seenAtMs(name) as number)),
      })),
  }));
}

export const VIEWING_OPERATIONS = {
  view: showing(pageOf),
  find: showing(itemsWith),
  groups: showing(groupsOf),
};
