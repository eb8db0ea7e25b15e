// The commands that set and read the lifetimes of a hash's fields, and HGETDEL, which has the same syntax.

import { Hash } from "../data/hash.js";
import { type Integer, indexOf } from "../numbers.js";
import { fail, pairsOf, type Reply } from "../replies.js";
import { each, mapped, type Steps } from "../steps.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import { hashAt, removeFields } from "./hashes.js";
import {
  conditionsOf,
  fieldExpiryOf,
  isMet,
  MILLISECONDS,
  SECONDS,
  type TimeUnit,
  timeIn,
  UNIX_MILLISECONDS,
  UNIX_SECONDS,
} from "./lifetimes.js";
import type { Session } from "./session.js";
import { writeOptionsOf } from "./write-options.js";

/** What HEXPIRE and HPERSIST say of a field. */
const RESULT = { absent: -2, permanent: -1, unchanged: 0, changed: 1, deleted: 2 } as const;
const WRONG_COUNT = "numfields should be greater than 0 and match the provided number of fields";

/** Returns the words after the count of fields, which is at `countAt`. Each field has `width` words. */
function fieldsAfter(args: Args, countAt: number, width = 1, problem = WRONG_COUNT): string[] {
  const count = indexOf(args[countAt] as string);
  return count > 0 && width * count === args.length - countAt - 1
    ? args.slice(countAt + 1)
    : fail(problem);
}

/** Returns the options from `start` to the word FIELDS, and the fields after it. */
function parsed<Options>(
  args: Args,
  start: number,
  width: number,
  optionsOf: (words: string[]) => Options,
): [Options, string[]] {
  const end = args.findIndex((word, at) => at >= start && word.toLowerCase() === "fields");
  if (end < 0 || end === args.length - 1) fail(WRONG_COUNT);
  return [optionsOf(args.slice(start, end)), fieldsAfter(args, end + 1, width)];
}

/** Gives a present field a lifetime or none, or deletes it if its time has come. */
function change(db: Session, hash: Hash, field: string, atMs: Integer | undefined): number {
  if (atMs === undefined || atMs > db.nowMs)
    return (hash.setExpiry(field, atMs) ?? atMs) === undefined ? RESULT.permanent : RESULT.changed;
  hash.delete(field);
  db.host.onFieldsExpired(1);
  return RESULT.deleted;
}

/** Changes the lifetimes of the fields that meet the conditions, and returns the result for each. */
function* changeAll(
  db: Session,
  hash: Hash | undefined,
  fields: readonly string[],
  atMs: Integer | undefined,
  conditions: readonly string[] = [],
): Steps<number[]> {
  const results = yield* mapped(fields, (field) => {
    if (hash?.get(field) === undefined) return RESULT.absent;
    const isAllowed = conditions.every((each) => isMet(each, hash.expiryOf(field), atMs ?? 0));
    return isAllowed ? change(db, hash, field, atMs) : RESULT.unchanged;
  });
  if (hash !== undefined && results.some((result) => result >= RESULT.changed)) {
    const event = atMs === undefined ? "hpersist" : "hexpire";
    db.changed(hash.value, results.includes(RESULT.deleted) ? "hexpired" : event);
  }
  return results;
}

function expire(unit: TimeUnit): Run {
  return inSteps((db, args) => {
    const [conditions, fields] = parsed(args, 2, 1, conditionsOf);
    const atMs = fieldExpiryOf(db, unit, args[1]);
    return changeAll(db, hashAt(db, args[0]), fields, atMs, conditions);
  });
}

function timeLeft(unit: TimeUnit): Run {
  return inSteps((db, args) => {
    const fields = fieldsAfter(args, 2, 1, "syntax error");
    const hash = hashAt(db, args[0]);
    return mapped(fields, (field) =>
      hash?.get(field) === undefined ? RESULT.absent : timeIn(unit, hash.expiryOf(field), db.nowMs),
    );
  });
}

function* getAndExpire(db: Session, args: Args): Steps<Reply> {
  const [options, fields] = parsed(args, 1, 1, (words) => writeOptionsOf(words, 0, ["persist"]));
  const hash = hashAt(db, args[0]);
  const atMs = options.unit && fieldExpiryOf(db, options.unit, options.amount);
  const texts = yield* mapped(fields, (field) => hash?.get(field) ?? null);
  if (options.lifetime === undefined) return texts;
  const results = yield* changeAll(db, hash, fields, atMs);
  // A field that is named twice is gone the second time, if the first has deleted it.
  return texts.map((text, at) => (results[at] === RESULT.absent ? null : text));
}

function* setAndExpire(db: Session, args: Args): Steps<Reply> {
  const [options, words] = parsed(args, 1, 2, (given) =>
    writeOptionsOf(given, 0, ["nx", "xx", "fnx", "fxx", "keepttl"]),
  );
  const { condition, fieldCondition, lifetime, unit } = options;
  const found = hashAt(db, args[0]);
  if (condition === (found === undefined ? "xx" : "nx")) return 0;
  const atMs = unit && fieldExpiryOf(db, unit, options.amount);
  const pairs = pairsOf(words);
  const isExcluded = ([field]: [string, string]): boolean =>
    fieldCondition === (found?.get(field) === undefined ? "fxx" : "fnx");
  if (fieldCondition !== undefined && pairs.some(isExcluded)) return 0;
  if (atMs !== undefined && atMs <= db.nowMs) {
    yield* each(pairs, ([field]) => found?.delete(field));
    db.host.onFieldsExpired(pairs.length);
    for (const event of ["hset", "hexpire"]) db.notify("hash", event, args[0]);
    if (found !== undefined) db.changed(found.value, "hexpired");
    else {
      db.notify("hash", "hexpired", args[0]);
      db.notify("generic", "del", args[0]);
    }
    return 1;
  }
  const hash = found ?? new Hash(db.create(args[0], "hash"), db.nowMs);
  yield* each(pairs, ([field, text]) =>
    lifetime === "keepttl" ? hash.update(field, text) : hash.set(field, text, atMs),
  );
  db.changed(hash.value, "hset");
  if (atMs !== undefined) db.changed(hash.value, "hexpire");
  return 1;
}

export const FIELD_LIFETIME_COMMANDS: Commands = {
  hexpire: expire(SECONDS),
  hpexpire: expire(MILLISECONDS),
  hexpireat: expire(UNIX_SECONDS),
  hpexpireat: expire(UNIX_MILLISECONDS),
  httl: timeLeft(SECONDS),
  hpttl: timeLeft(MILLISECONDS),
  hexpiretime: timeLeft(UNIX_SECONDS),
  hpexpiretime: timeLeft(UNIX_MILLISECONDS),
  hpersist: inSteps((db, args) => {
    const fields = fieldsAfter(args, 2);
    return changeAll(db, hashAt(db, args[0]), fields, undefined);
  }),
  hgetex: inSteps(getAndExpire),
  hsetex: inSteps(setAndExpire),
  hgetdel: inSteps((db, args) => removeFields(db, args[0], fieldsAfter(args, 2))),
};
