// The commands for hashes.

import { type Entry, NameMap } from "../data/name-map.js";
import { checkFiniteFloat, exactOf, floatSum, integerSum } from "../numbers.js";
import { failArity, flatten, OK, pairsOf, type Reply } from "../replies.js";
import { each, type Steps } from "../steps.js";
import { randomEntries, scanCollection } from "./collections.js";
import { type Args, type Commands, inSteps } from "./command.js";
import type { Session } from "./session.js";

export function mapAt(db: Session, key: string, type: "hash" | "set"): NameMap | undefined {
  const value = db.get(key, type);
  return value && new NameMap(value);
}

/** Goes through a whole hash or set. `add` appends the texts of an entry. */
export function* collectAt(
  db: Session,
  key: string,
  type: "hash" | "set",
  add: (texts: string[], entry: Entry) => unknown,
): Steps<string[]> {
  const map = mapAt(db, key, type);
  return map === undefined ? [] : yield* map.collect(add);
}

/** HDEL and SREM. Returns how many of the names existed. */
export function* removeNames(db: Session, type: "hash" | "set", args: Args): Steps<number> {
  const value = db.get(args[0], type);
  if (value === undefined) return 0;
  const map = new NameMap(value);
  const before = map.size;
  yield* each(args.slice(1), (name) => map.delete(name));
  const count = before - map.size;
  if (count > 0) db.changed(value, type === "hash" ? "hdel" : "srem");
  return count;
}

function fieldAt(db: Session, args: Args): string | undefined {
  return mapAt(db, args[0], "hash")?.get(args[1]);
}

/** Returns how many of the fields are new. */
function* setFields(db: Session, args: Args): Steps<number> {
  if (args.length % 2 === 0) failArity(db.name);
  const value = db.open(args[0], "hash");
  const hash = new NameMap(value);
  const before = hash.size;
  yield* each(pairsOf(args.slice(1)), ([field, text]) => hash.set(field, text));
  db.changed(value, "hset");
  return hash.size - before;
}

/** Replaces a field, which counts as 0 if it is absent, by the result of `add`. */
function increment<Sum extends string | number | bigint>(
  db: Session,
  [key, field]: Args,
  event: string,
  add: (old: string) => Sum,
): Sum {
  const found = db.get(key, "hash");
  const sum = add((found && new NameMap(found).get(field)) ?? "0");
  const value = found ?? db.create(key, "hash");
  new NameMap(value).set(field, String(sum));
  db.changed(value, event);
  return sum;
}

function getFields(db: Session, args: Args): Reply {
  const hash = mapAt(db, args[0], "hash");
  return args.slice(1).map((field) => hash?.get(field) ?? null);
}

export const HASH_COMMANDS: Commands = {
  hget: (db, args) => fieldAt(db, args) ?? null,
  hmget: getFields,
  hexists: (db, args) => Number(fieldAt(db, args) !== undefined),
  hstrlen: (db, args) => fieldAt(db, args)?.length ?? 0,
  hlen: (db, [key]) => db.get(key, "hash")?.size ?? 0,
  hgetall: inSteps(function* (db, [key]) {
    const items = yield* collectAt(db, key, "hash", (all, entry) => all.push(entry[0], entry[1]));
    return { type: "map", items };
  }),
  hkeys: inSteps((db, [key]) => collectAt(db, key, "hash", (all, [field]) => all.push(field))),
  hvals: inSteps((db, [key]) => collectAt(db, key, "hash", (all, [, text]) => all.push(text))),
  hscan: (db, args) =>
    scanCollection(db, "hash", args, (entries, hasTexts) =>
      hasTexts ? flatten(entries) : entries.map(([field]) => field),
    ),
  hrandfield: (db, args) => randomEntries(db, "hash", args, "withvalues", (text) => text),
  hset: inSteps(setFields),
  hmset: inSteps(function* (db, args) {
    yield* setFields(db, args);
    return OK;
  }),
  hsetnx: inSteps(function* (db, args) {
    return fieldAt(db, args) === undefined ? yield* setFields(db, args) : 0;
  }),
  hdel: inSteps((db, args) => removeNames(db, "hash", args)),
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
