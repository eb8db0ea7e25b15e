// The commands for lists.

import type { Sequence } from "../data/sequence.js";
import type { Value } from "../data/value.js";
import { countOf, indexOf } from "../numbers.js";
import { fail, failArity, failSyntax, NULL_ARRAY, OK, type Reply } from "../replies.js";
import {
  type MultiPop,
  multiPopOf,
  popOrBlock,
  signedCountOf,
  sliceOf,
  timeoutOf,
} from "./collections.js";
import { type Args, type Blocked, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";

const ENDS = ["left", "right"] as const;
const ZERO_RANK =
  "RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
  "or use negative to start from the end of the list";

type End = (typeof ENDS)[number];

function endOf(word: string): End {
  const end = word.toLowerCase();
  return end === "left" || end === "right" ? end : failSyntax();
}

/** Adds the items one after another. It may reverse the array. */
function push(db: Session, value: Value, end: End, items: string[]): void {
  const list = value.sequence(0);
  if (end === "left") list.splice(0, 0, items.reverse());
  else list.splice(list.size, 0, items);
  db.changed(value, end === "left" ? "lpush" : "rpush");
}

/** Removes up to `count` items, and returns them in the order of their removal. */
function take(list: Sequence, end: End, count: number): string[] {
  const start = end === "left" ? 0 : Math.max(0, list.size - count);
  const items = list.slice(start, start + count);
  list.splice(start, items.length);
  return end === "left" ? items : items.reverse();
}

function pop(db: Session, value: Value, end: End, count: number): string[] {
  const items = take(value.sequence(0), end, count);
  db.changed(value, end === "left" ? "lpop" : "rpop");
  return items;
}

function move(db: Session, source: Value, targetKey: string, from: End, to: End): string {
  const target = db.open(targetKey, "list");
  const item = take(source.sequence(0), from, 1)[0] as string;
  // Redis announces the push before the pop. So a list of one item that is its own target is not deleted.
  push(db, target, to, [item]);
  db.changed(source, from === "left" ? "lpop" : "rpop");
  return item;
}

function pushing(end: End, needsList: boolean): Run {
  return (db, args) => {
    const value = needsList ? db.get(args[0], "list") : db.open(args[0], "list");
    if (value === undefined) return 0;
    push(db, value, end, args.slice(1));
    return value.size;
  };
}

function popping(end: End): Run {
  return (db, args) => {
    if (args.length > 2) failArity(db.name);
    const count = args.length === 2 ? countOf(args[1]) : undefined;
    const value = db.get(args[0], "list");
    if (value === undefined) return count === undefined ? null : NULL_ARRAY;
    if (count === undefined) return pop(db, value, end, 1)[0] as string;
    return count === 0 ? [] : pop(db, value, end, count);
  };
}

function blockingPop(end: End): Run {
  return (db, args) => {
    const wait = { keys: args.slice(0, -1), timeoutMs: timeoutOf(db, args.at(-1) as string) };
    return popOrBlock(db, "list", wait, (value) => [
      value.address.key,
      pop(db, value, end, 1)[0] as string,
    ]);
  };
}

function moveNow(db: Session, [sourceKey, targetKey]: Args, from: End, to: End): Reply {
  const source = db.get(sourceKey, "list");
  return source === undefined ? null : move(db, source, targetKey, from, to);
}

function moveOrBlock(db: Session, args: Args, from: End, to: End): Reply | Blocked {
  const timeoutMs = timeoutOf(db, args.at(-1) as string);
  const wait = { keys: [args[0]], target: args[1], timeoutMs, atOnce: null };
  return popOrBlock(db, "list", wait, (source) => move(db, source, args[1], from, to));
}

function popSeveral(db: Session, value: Value, { isFirstEnd, count }: MultiPop): Reply {
  return [value.address.key, pop(db, value, isFirstEnd ? "left" : "right", count)];
}

function multiPop(db: Session, args: Args): Reply {
  const request = multiPopOf(args, ENDS);
  for (const key of request.keys) {
    const value = db.get(key, "list");
    if (value !== undefined) return popSeveral(db, value, request);
  }
  return NULL_ARRAY;
}

function multiPopOrBlock(db: Session, args: Args): Reply | Blocked {
  const request = multiPopOf(args.slice(1), ENDS);
  const wait = { keys: request.keys, timeoutMs: timeoutOf(db, args[0]) };
  return popOrBlock(db, "list", wait, (value) => popSeveral(db, value, request));
}

/** Returns the first `count` indexes of an item, among the `maxLength` items at one end, in the order of the search. */
function search(
  list: Sequence,
  item: string,
  step: 1 | -1,
  count: number,
  maxLength = Infinity,
): number[] {
  const indexes: number[] = [];
  const start = step === 1 ? 0 : list.size - 1;
  let seen = 0;
  for (const each of list.from(start, step)) {
    if (each === item) indexes.push(start + step * seen);
    seen += 1;
    if (indexes.length >= count || seen >= maxLength) break;
  }
  return indexes;
}

function positionOptionsOf(words: readonly string[]): {
  rank: number;
  count: number | undefined;
  maxLength: number;
} {
  let [rank, maxLength] = [1, Infinity];
  let count: number | undefined;
  for (let at = 0; at < words.length; at += 2) {
    const option = words[at]?.toLowerCase();
    const text = words[at + 1] ?? failSyntax();
    if (option === "rank") rank = signedCountOf(text) || fail(ZERO_RANK);
    else if (option === "count") count = countOf(text, "COUNT can't be negative") || Infinity;
    else if (option === "maxlen") maxLength = countOf(text, "MAXLEN can't be negative") || Infinity;
    else failSyntax();
  }
  return { rank, count, maxLength };
}

function position(db: Session, [key, item, ...words]: Args): Reply {
  const { rank, count, maxLength } = positionOptionsOf(words);
  const list = db.get(key, "list")?.sequence(0);
  if (list === undefined) return count === undefined ? null : [];
  const skipped = Math.abs(rank) - 1;
  const indexes = search(list, item, rank > 0 ? 1 : -1, skipped + (count ?? 1), maxLength);
  return count === undefined ? (indexes[skipped] ?? null) : indexes.slice(skipped);
}

function absoluteIndexOf(list: Sequence, text: string): number {
  const index = indexOf(text);
  return index < 0 ? index + list.size : index;
}

function setItem(db: Session, [key, given, item]: Args): Reply {
  const value = db.get(key, "list") ?? fail("no such key");
  const list = value.sequence(0);
  const index = absoluteIndexOf(list, given);
  if (index < 0 || index >= list.size) fail("index out of range");
  list.set(index, item);
  db.changed(value, "lset");
  return OK;
}

function insert(db: Session, [key, side, pivot, item]: Args): Reply {
  const offset = ["before", "after"].indexOf(side.toLowerCase());
  if (offset < 0) failSyntax();
  const value = db.get(key, "list");
  if (value === undefined) return 0;
  const list = value.sequence(0);
  const [index] = search(list, pivot, 1, 1);
  if (index === undefined) return -1;
  list.splice(index + offset, 0, [item]);
  db.changed(value, "linsert");
  return list.size;
}

function remove(db: Session, [key, given, item]: Args): Reply {
  const count = indexOf(given);
  const value = db.get(key, "list");
  if (value === undefined) return 0;
  const list = value.sequence(0);
  const indexes = search(list, item, count < 0 ? -1 : 1, Math.abs(count) || Infinity);
  // Removing from the end keeps the remaining indexes valid.
  if (count >= 0) indexes.reverse();
  for (const index of indexes) list.splice(index, 1);
  if (indexes.length > 0) db.changed(value, "lrem");
  return indexes.length;
}

function trim(db: Session, args: Args): Reply {
  const [start, end] = [indexOf(args[1]), indexOf(args[2])];
  const value = db.get(args[0], "list");
  if (value === undefined) return OK;
  const list = value.sequence(0);
  const [from, to] = sliceOf(start, end, list.size);
  list.splice(to, list.size - to);
  list.splice(0, from);
  db.changed(value, "ltrim");
  return OK;
}

export const LIST_COMMANDS: Commands = {
  llen: (db, [key]) => db.get(key, "list")?.size ?? 0,
  lindex: (db, [key, index]) => {
    const list = db.get(key, "list")?.sequence(0);
    return list?.at(absoluteIndexOf(list, index)) ?? null;
  },
  lrange: inSteps(function* (db, args) {
    const [start, end] = [indexOf(args[1]), indexOf(args[2])];
    const list = db.get(args[0], "list")?.sequence(0);
    if (list === undefined) return [];
    return yield* list.collect<string>(...sliceOf(start, end, list.size), (all, item) =>
      all.push(item),
    );
  }),
  lpos: position,
  lpush: pushing("left", false),
  rpush: pushing("right", false),
  lpushx: pushing("left", true),
  rpushx: pushing("right", true),
  lset: setItem,
  linsert: insert,
  lrem: remove,
  ltrim: trim,
  lpop: popping("left"),
  rpop: popping("right"),
  blpop: blockingPop("left"),
  brpop: blockingPop("right"),
  lmpop: multiPop,
  blmpop: multiPopOrBlock,
  lmove: (db, args) => moveNow(db, args, endOf(args[2]), endOf(args[3])),
  blmove: (db, args) => moveOrBlock(db, args, endOf(args[2]), endOf(args[3])),
  rpoplpush: (db, args) => moveNow(db, args, "right", "left"),
  brpoplpush: (db, args) => moveOrBlock(db, args, "right", "left"),
};
