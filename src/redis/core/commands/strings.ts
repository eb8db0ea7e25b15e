// The commands for strings and counters.

import { checkLength, lengthOf, readRange, setText, textOf, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { exactOf, floatSum, type Integer, indexOf, integerSum, isInteger } from "../numbers.js";
import { fail, failArity, failSyntax, OK, pairsOf, type Reply } from "../replies.js";
import { each, type Steps } from "../steps.js";
import { positiveOf } from "./collections.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import { lcs } from "./lcs.js";
import {
  expireOrDelete,
  MILLISECONDS,
  persist,
  positiveExpiryOf,
  SECONDS,
  setExpiry,
  type TimeUnit,
} from "./lifetimes.js";
import type { Session } from "./session.js";
import { type WriteOption, type WriteOptions, writeOptionsOf } from "./write-options.js";

/** Redis's own limit for a string. Beyond it, a command gets Redis's error and not a refusal. */
export const REDIS_MAX_BYTES = 512 * 1_048_576;

const SET_OPTIONS: readonly WriteOption[] = ["nx", "xx", "ifeq", "get", "keepttl"];

function get(db: Session, key: string): string | null {
  const value = db.get(key, "string");
  return value === undefined ? null : textOf(value);
}

/** Gives a key of any type a string without a lifetime. */
export function replace(db: Session, key: string, text: string): Value {
  checkLength(text.length);
  const value = db.create(key, "string");
  setText(value, text);
  db.changed(value, "set");
  return value;
}

function set(db: Session, args: Args): Reply {
  const key = args[0];
  const options = writeOptionsOf(args, 2, SET_OPTIONS);
  const { condition, expected, unit } = options;
  const atMs = unit && positiveExpiryOf(db, unit, options.amount);
  const returnsOld = options.reply !== undefined;
  const reply = returnsOld ? get(db, key) : OK;
  const isMet = expected === undefined ? allows(db, condition, key) : get(db, key) === expected;
  if (!isMet) return returnsOld ? reply : null;
  if (atMs === undefined || atMs > db.nowMs) replaceExpiring(db, key, args[1], atMs, options);
  else {
    const old = db.find(key);
    if (old !== undefined) expireOrDelete(db, old, atMs);
  }
  return reply;
}

/** Whether the key meets the condition NX or XX, if there is one. */
function allows(db: Session, condition: string | undefined, key: string): boolean {
  return condition === undefined || (db.find(key) === undefined) === (condition === "nx");
}

function replaceExpiring(
  db: Session,
  key: string,
  text: string,
  atMs: Integer | undefined,
  { lifetime }: WriteOptions,
): void {
  const keptMs = lifetime === "keepttl" ? db.find(key)?.expiresAtMs : undefined;
  const value = replace(db, key, text);
  if (atMs !== undefined) setExpiry(db, value, atMs);
  else if (keptMs !== undefined) value.expiresAtMs = keptMs;
}

function* setAllExpiring(db: Session, args: Args): Steps<Reply> {
  const problem = "invalid numkeys value or out of range";
  const count = positiveOf(args[0], problem);
  if (count >= 2 ** 31) fail(problem);
  const end = 1 + 2 * count;
  if (end > args.length) failSyntax();
  const options = writeOptionsOf(args, end, ["nx", "xx", "keepttl"]);
  const atMs = options.unit && positiveExpiryOf(db, options.unit, options.amount);
  const pairs = pairsOf(args.slice(1, end));
  if (!pairs.every(([key]) => allows(db, options.condition, key))) return 0;
  yield* each(pairs, ([key, text]) => replaceExpiring(db, key, text, atMs, options));
  return 1;
}

function setWithLifetime(unit: TimeUnit): Run {
  return (db, [key, amount, text]) => {
    const atMs = positiveExpiryOf(db, unit, amount);
    setExpiry(db, replace(db, key, text), atMs);
    return OK;
  };
}

/** Returns the reply of MSET, or without `mayReplace` that of MSETNX. */
function* setAll(db: Session, args: Args, mayReplace: boolean): Steps<Reply> {
  if (args.length % 2 === 1) failArity(db.name);
  const pairs = pairsOf<string>(args);
  for (const [key, text] of pairs) {
    // MSET looks up its keys too, so that an overlong key is refused before the first change.
    if (db.find(key) !== undefined && !mayReplace) return 0;
    checkLength(text.length);
  }
  yield* each(pairs, ([key, text]) => replace(db, key, text));
  return mayReplace ? OK : 1;
}

function getAndExpire(db: Session, args: Args): Reply {
  const { lifetime, unit, amount } = writeOptionsOf(args, 1, ["persist"]);
  const atMs = unit === undefined ? undefined : positiveExpiryOf(db, unit, amount);
  const value = db.get(args[0], "string");
  if (value === undefined) return null;
  const text = textOf(value);
  if (atMs !== undefined) expireOrDelete(db, value, atMs);
  else if (lifetime === "persist") persist(db, value);
  return text;
}

/** Whether both indexes count from the end, and are in the wrong order. */
export function isReversed(start: Integer, end: Integer): boolean {
  return start < 0 && end < start;
}

/**
 * Converts an inclusive range of a string to a start and an exclusive end, which may be before the start. Unlike in a
 * list, an end before the first position stands for that position.
 */
export function spanOf(start: Integer, end: Integer, length: number): [number, number] {
  const positionOf = (index: Integer): number =>
    Math.max(0, Number(index) + (index < 0 ? length : 0));
  return [positionOf(start), Math.min(length, positionOf(end) + 1)];
}

const GET_RANGE: Run = (db, args) => {
  const [start, end] = [exactOf(args[1]), exactOf(args[2])];
  const value = db.get(args[0], "string");
  if (value === undefined || isReversed(start, end)) return "";
  return readRange(value, ...spanOf(start, end, lengthOf(value)));
};

function checkGrowth(length: number): void {
  if (length > REDIS_MAX_BYTES) fail("string exceeds maximum allowed size (proto-max-bulk-len)");
  checkLength(length);
}

function setRange(db: Session, [key, given, part]: Args): Reply {
  const offset = indexOf(given);
  if (offset < 0) fail("offset is out of range");
  const old = db.get(key, "string");
  if (part === "") return old === undefined ? 0 : lengthOf(old);
  checkGrowth(offset + part.length);
  const value = old ?? db.create(key, "string");
  writeRange(value, offset, part);
  db.changed(value, "setrange");
  return lengthOf(value);
}

function append(db: Session, [key, part]: Args): Reply {
  const old = db.get(key, "string");
  const length = old === undefined ? 0 : lengthOf(old);
  checkGrowth(length + part.length);
  const value = old ?? db.create(key, "string");
  writeRange(value, length, part);
  db.changed(value, "append");
  return length + part.length;
}

function increment(db: Session, key: string, amount: Integer): Integer {
  const old = db.get(key, "string");
  const sum = old === undefined ? amount : integerSum(exactOf(textOf(old)), amount);
  const value = old ?? db.create(key, "string");
  setText(value, String(sum));
  db.changed(value, "incrby");
  return sum;
}

function incrementByFloat(db: Session, [key, amount]: Args): Reply {
  const old = db.get(key, "string");
  const sum = floatSum(old === undefined ? "0" : textOf(old), amount);
  const value = old ?? db.create(key, "string");
  setText(value, sum);
  db.changed(value, "incrbyfloat");
  return sum;
}

function negated(amount: Integer): Integer {
  // Unlike the unary minus, the subtraction never gives -0.
  if (typeof amount === "number") return 0 - amount;
  return isInteger(-amount) ? -amount : fail("decrement would overflow");
}

export const STRING_COMMANDS: Commands = {
  get: (db, args) => get(db, args[0]),
  mget: (db, keys) =>
    keys.map((key) => {
      const value = db.find(key);
      return value?.type === "string" ? textOf(value) : null;
    }),
  getrange: GET_RANGE,
  substr: GET_RANGE,
  strlen: (db, [key]) => {
    const value = db.get(key, "string");
    return value === undefined ? 0 : lengthOf(value);
  },
  lcs: lcs,
  getex: getAndExpire,
  getdel: (db, [key]) => {
    const text = get(db, key);
    db.delete(key);
    return text;
  },
  getset: (db, [key, text]) => {
    const old = get(db, key);
    replace(db, key, text);
    return old;
  },
  set: set,
  setex: setWithLifetime(SECONDS),
  psetex: setWithLifetime(MILLISECONDS),
  setnx: inSteps((db, args) => setAll(db, args, false)),
  msetnx: inSteps((db, args) => setAll(db, args, false)),
  mset: inSteps((db, args) => setAll(db, args, true)),
  msetex: inSteps(setAllExpiring),
  delifeq: (db, [key, expected]) => Number(get(db, key) === expected && db.delete(key)),
  setrange: setRange,
  append: append,
  incr: (db, [key]) => increment(db, key, 1),
  decr: (db, [key]) => increment(db, key, -1),
  incrby: (db, [key, amount]) => increment(db, key, exactOf(amount)),
  decrby: (db, [key, amount]) => increment(db, key, negated(exactOf(amount))),
  incrbyfloat: incrementByFloat,
};
