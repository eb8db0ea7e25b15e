// The commands for hashes.

import { Hash } from "../data/hash.js";
import { type Entry, NameMap } from "../data/name-map.js";
import { checkFiniteFloat, exactOf, floatSum, integerSum } from "../numbers.js";
import { failArity, flatten, OK, pairsOf, type Reply } from "../replies.js";
import { each, mapped, type Steps } from "../steps.js";
import { randomEntries, scanCollection } from "./collections.js";
import { type Args, type Commands, inSteps } from "./command.js";
import type { Session } from "./session.js";

export function hashAt(db: Session, key: string): Hash | undefined {
  const value = db.get(key, "hash");
  return value && new Hash(value, db.nowMs);
}

/** Goes through a whole hash. `add` appends the texts of an entry. */
function* collect(
  db: Session,
  key: string,
  add: (texts: string[], entry: Entry) => unknown,
): Steps<string[]> {
  const hash = hashAt(db, key);
  if (hash === undefined) return [];
  const addLive: typeof add = (texts, entry) => hash.isExpired(entry[0]) || add(texts, entry);
  return yield* new NameMap(hash.value).collect(hash.expiredCount === 0 ? add : addLive);
}

/** Returns the text that each of the fields had. */
export function* removeFields(
  db: Session,
  key: string,
  fields: readonly string[],
): Steps<(string | null)[]> {
  const hash = hashAt(db, key);
  const texts = yield* mapped(fields, (field) => hash?.delete(field) ?? null);
  if (hash !== undefined && texts.some((text) => text !== null)) db.changed(hash.value, "hdel");
  return texts;
}

function fieldAt(db: Session, args: Args): string | undefined {
  return hashAt(db, args[0])?.get(args[1]);
}

/** Returns how many of the fields are new. */
function* setFields(db: Session, args: Args): Steps<number> {
  if (args.length % 2 === 0) failArity(db.name);
  const hash = new Hash(db.open(args[0], "hash"), db.nowMs);
  let count = 0;
  yield* each(pairsOf(args.slice(1)), ([field, text]) => {
    if (hash.set(field, text)) count += 1;
  });
  db.changed(hash.value, "hset");
  return count;
}

/** Replaces a field, which counts as 0 if it is absent, by the result of `add`. */
function increment<Sum extends string | number | bigint>(
  db: Session,
  [key, field]: Args,
  event: string,
  add: (old: string) => Sum,
): Sum {
  const found = hashAt(db, key);
  const sum = add(found?.get(field) ?? "0");
  const hash = found ?? new Hash(db.create(key, "hash"), db.nowMs);
  hash.update(field, String(sum));
  db.changed(hash.value, event);
  return sum;
}

function scan(db: Session, args: Args): Reply {
  return scanCollection(db, "hash", args, (found, hasTexts, value) => {
    const entries = new Hash(value, db.nowMs).live(found);
    return hasTexts ? flatten(entries) : entries.map(([field]) => field);
  });
}

function getFields(db: Session, args: Args): Reply {
  const hash = hashAt(db, args[0]);
  return args.slice(1).map((field) => hash?.get(field) ?? null);
}

export const HASH_COMMANDS: Commands = {
  hget: (db, args) => fieldAt(db, args) ?? null,
  hmget: getFields,
  hexists: (db, args) => Number(fieldAt(db, args) !== undefined),
  hstrlen: (db, args) => fieldAt(db, args)?.length ?? 0,
  hlen: (db, [key]) => hashAt(db, key)?.size ?? 0,
  hgetall: inSteps(function* (db, [key]) {
    const items = yield* collect(db, key, (all, entry) => all.push(entry[0], entry[1]));
    return { type: "map", items };
  }),
  hkeys: inSteps((db, [key]) => collect(db, key, (all, [field]) => all.push(field))),
  hvals: inSteps((db, [key]) => collect(db, key, (all, [, text]) => all.push(text))),
  hscan: scan,
  hrandfield: (db, args) => randomEntries(db, "hash", args, "withvalues", (text) => text),
  hset: inSteps(setFields),
  hmset: inSteps(function* (db, args) {
    yield* setFields(db, args);
    return OK;
  }),
  hsetnx: inSteps(function* (db, args) {
    return fieldAt(db, args) === undefined ? yield* setFields(db, args) : 0;
  }),
  hdel: inSteps(function* (db, args) {
    return (yield* removeFields(db, args[0], args.slice(1))).filter((text) => text !== null).length;
  }),
  hincrby: (db, args) => {
    const amount = exactOf(args[2]);
    return increment(db, args, "hincrby", (old) =>
      integerSum(exactOf(old, "hash value is not an integer"), amount),
    );
  },
  hincrbyfloat: (db, args) => {
    checkFiniteFloat(args[2]);
    return increment(db, args, "hincrbyfloat", (old) =>
      floatSum(old, args[2], "hash value is not a float"),
    );
  },
};
