// The commands for strings and counters.

import { checkLength, lengthOf, readRange, setText, textOf, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { exactOf, floatSum, type Integer, indexOf, integerSum, isInteger } from "../numbers.js";
import { fail, failArity, failSyntax, OK, pairsOf, type Reply } from "../replies.js";
import { each, type Steps } from "../steps.js";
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
  UNIX_MILLISECONDS,
  UNIX_SECONDS,
} from "./lifetimes.js";
import type { Session } from "./session.js";

/** Redis's own limit for a string. Beyond it, a command gets Redis's error and not a refusal. */
export const REDIS_MAX_BYTES = 512 * 1_048_576;

const TIME_UNITS: ReadonlyMap<string, TimeUnit> = new Map([
  ["ex", SECONDS],
  ["px", MILLISECONDS],
  ["exat", UNIX_SECONDS],
  ["pxat", UNIX_MILLISECONDS],
]);

interface Options {
  condition: "nx" | "xx" | undefined;
  returnsOld: boolean;
  /** Whether SET has KEEPTTL, or GETEX has PERSIST. */
  hasTimeFlag: boolean;
  unit: TimeUnit | undefined;
  amount: string;
}

/** Parses the options of SET or GETEX. An option may be repeated, but not combined with its alternatives. */
function optionsOf(args: readonly string[], isSet: boolean): Options {
  const timeFlag = isSet ? "keepttl" : "persist";
  const options: Options = {
    condition: undefined,
    returnsOld: false,
    hasTimeFlag: false,
    unit: undefined,
    amount: "",
  };
  for (let at = isSet ? 2 : 1; at < args.length; at += 1) {
    const word = (args[at] as string).toLowerCase();
    const unit = TIME_UNITS.get(word);
    if (unit !== undefined && (options.unit ?? unit) === unit) {
      at += 1;
      options.unit = unit;
      options.amount = args[at] ?? failSyntax();
    } else if (word === timeFlag) options.hasTimeFlag = true;
    else if (isSet) addSetFlag(options, word);
    else failSyntax();
  }
  return options.hasTimeFlag && options.unit !== undefined ? failSyntax() : options;
}

function addSetFlag(options: Options, word: string): void {
  if (word === "get") options.returnsOld = true;
  else if ((word === "nx" || word === "xx") && (options.condition ?? word) === word)
    options.condition = word;
  else failSyntax();
}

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
  const { condition, returnsOld, hasTimeFlag, unit, amount } = optionsOf(args, true);
  const atMs = unit === undefined ? undefined : positiveExpiryOf(db, unit, amount);
  const reply = returnsOld ? get(db, key) : OK;
  const old = condition !== undefined || hasTimeFlag ? db.find(key) : undefined;
  if (condition === (old === undefined ? "xx" : "nx")) return returnsOld ? reply : null;
  const keptMs = hasTimeFlag ? old?.expiresAtMs : undefined;
  const value = replace(db, key, args[1]);
  if (atMs !== undefined) setExpiry(db, value, atMs);
  else if (keptMs !== undefined) value.expiresAtMs = keptMs;
  return reply;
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
  const { hasTimeFlag, unit, amount } = optionsOf(args, false);
  const atMs = unit === undefined ? undefined : positiveExpiryOf(db, unit, amount);
  const value = db.get(args[0], "string");
  if (value === undefined) return null;
  const text = textOf(value);
  if (atMs !== undefined) expireOrDelete(db, value, atMs);
  else if (hasTimeFlag) persist(db, value);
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
  setrange: setRange,
  append: append,
  incr: (db, [key]) => increment(db, key, 1),
  decr: (db, [key]) => increment(db, key, -1),
  incrby: (db, [key, amount]) => increment(db, key, exactOf(amount)),
  decrby: (db, [key, amount]) => increment(db, key, negated(exactOf(amount))),
  incrbyfloat: incrementByFloat,
};
