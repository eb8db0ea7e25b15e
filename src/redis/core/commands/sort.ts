// SORT and SORT_RO. ALPHA compares bytes, as Redis does in the C locale.

import { Hash } from "../data/hash.js";
import { NameMap } from "../data/name-map.js";
import { SortedSet } from "../data/sorted-set.js";
import { textOf } from "../data/text.js";
import type { Value } from "../data/value.js";
import { indexOf, scoreOf } from "../numbers.js";
import { failSyntax, type Reply } from "../replies.js";
import { compareTexts, each, mapped, type Steps, sorted } from "../steps.js";
import { type Args, type Commands, inSteps } from "./command.js";
import { failType, type Session } from "./session.js";
import { ordered } from "./sets.js";
import { beforeNul, mirrored, type Span } from "./sorted-set-bounds.js";

/** Returns the text that a pattern of BY or GET names for an item, or null. */
type Lookup = (item: string) => string | null;

interface Options {
  isDescending: boolean;
  isAlpha: boolean;
  /** A pattern of BY without a star turns sorting off. */
  keepsOrder: boolean;
  offset: number;
  /** A negative count means no limit. */
  count: number;
  by: string | undefined;
  readonly gets: string[];
  target: string | undefined;
}

/** An item is ordered by `score`, and then by `text`. */
interface Weighted {
  readonly item: string;
  readonly score: number;
  readonly text: string;
}

function optionsOf(words: readonly string[], mayStore: boolean): Options {
  const options: Options = {
    isDescending: false,
    isAlpha: false,
    keepsOrder: false,
    offset: 0,
    count: -1,
    by: undefined,
    gets: [],
    target: undefined,
  };
  let at = 0;
  const next = (): string => words[at++] ?? failSyntax();
  while (at < words.length) {
    const name = next().toLowerCase();
    if (name === "asc" || name === "desc") options.isDescending = name === "desc";
    else if (name === "alpha") options.isAlpha = true;
    else if (name === "get") options.gets.push(next());
    else if (name === "store" && mayStore) options.target = next();
    else if (name === "limit" && at + 2 <= words.length) {
      options.offset = Math.max(0, indexOf(next()));
      options.count = indexOf(next());
    } else if (name === "by") {
      options.by = next();
      options.keepsOrder ||= !beforeNul(options.by).includes("*");
    } else failSyntax();
  }
  return options;
}

/** The item replaces the pattern's first star. `->` then names a field of a hash, and `#` alone is the item itself. */
function lookupOf(db: Session, pattern: string): Lookup {
  const visible = beforeNul(pattern);
  if (visible === "#") return (item) => item;
  const star = visible.indexOf("*");
  if (star < 0) return () => null;
  const arrow = visible.indexOf("->", star);
  const hasField = arrow >= 0 && arrow + 2 < visible.length;
  const prefix = pattern.slice(0, star);
  const suffix = pattern.slice(star + 1, hasField ? arrow : pattern.length);
  const field = pattern.slice(arrow + 2);
  return (item) => {
    const value = db.find(prefix + item + suffix);
    if (!hasField) return value?.type === "string" ? textOf(value) : null;
    return value?.type === "hash" ? (new Hash(value, db.nowMs).get(field) ?? null) : null;
  };
}

function itemsOf(value: Value, [start, end]: Span): string[] {
  if (value.type === "list") return value.sequence(0).slice(start, end);
  if (value.type === "zset") return new SortedSet(value).members(start, end);
  return ordered(new NameMap(value).names()).slice(start, end);
}

function numberOf(text: string): number {
  return scoreOf(beforeNul(text), "One or more scores can't be converted into double");
}

function weighted(item: string, weight: string | null, { isAlpha, target }: Options): Weighted {
  if (!isAlpha) return { item, score: weight === null ? 0 : numberOf(weight), text: item };
  if (weight === null) return { item, score: -1, text: "" };
  // Unless it stores the result, Redis compares with `strcoll`, which stops at a zero byte.
  return { item, score: 0, text: target === undefined ? beforeNul(weight) : weight };
}

function compare(a: Weighted, b: Weighted): number {
  if (a.score !== b.score) return a.score < b.score ? -1 : 1;
  return compareTexts(a.text, b.text);
}

function* byWeight(
  db: Session,
  value: Value,
  [start, end]: Span,
  options: Options,
): Steps<string[]> {
  const weightOf = lookupOf(db, options.by ?? "#");
  const items = itemsOf(value, [0, value.size]);
  const all = yield* mapped(items, (item) => weighted(item, weightOf(item), options));
  const inOrder = yield* sorted(all, options.isDescending ? (a, b) => compare(b, a) : compare);
  return inOrder.slice(start, end).map(({ item }) => item);
}

/** Returns the items within LIMIT, in the requested order. */
function* selected(db: Session, value: Value, options: Options): Steps<string[]> {
  const { size } = value;
  const start = Math.min(options.offset, size);
  const span: Span = [start, options.count < 0 ? size : Math.min(size, start + options.count)];
  if (!options.keepsOrder) return yield* byWeight(db, value, span, options);
  if (value.type !== "set")
    return options.isDescending
      ? itemsOf(value, mirrored(span, size)).reverse()
      : itemsOf(value, span);
  // A set has no order of its own, so Redis sorts it wherever the result could be stored.
  if (options.target === undefined && !db.isInScript) return itemsOf(value, span);
  return yield* byWeight(db, value, span, { ...options, isAlpha: true, by: undefined });
}

function* store(db: Session, key: string, texts: readonly (string | null)[]): Steps<number> {
  if (texts.length === 0) db.delete(key);
  else {
    const value = db.create(key, "list");
    yield* value.sequence(0).pushAll(texts.map((text) => text ?? ""));
    db.changed(value, "sortstore");
  }
  return texts.length;
}

function* sort(db: Session, [key, ...words]: Args, mayStore: boolean): Steps<Reply> {
  const options = optionsOf(words, mayStore);
  const value = db.find(key);
  if (value !== undefined && !["list", "set", "zset"].includes(value.type)) failType();
  const items = value === undefined ? [] : yield* selected(db, value, options);
  const lookups = options.gets.map((pattern) => lookupOf(db, pattern));
  const texts: (string | null)[] = lookups.length === 0 ? items : [];
  if (lookups.length > 0)
    yield* each(items, (item) => texts.push(...lookups.map((lookup) => lookup(item))));
  return options.target === undefined ? texts : yield* store(db, options.target, texts);
}

export const SORT_COMMANDS: Commands = {
  sort: inSteps((db, args) => sort(db, args, true)),
  sort_ro: inSteps((db, args) => sort(db, args, false)),
};
