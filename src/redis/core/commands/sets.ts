// The commands for sets.

import { type Entry, NameMap } from "../data/name-map.js";
import type { Value } from "../data/value.js";
import { countOf, type Integer, integerIn } from "../numbers.js";
import { fail, failSyntax, type Reply } from "../replies.js";
import { each, mapped, type Steps } from "../steps.js";
import { DEFAULT_THRESHOLDS } from "../thresholds.js";
import { positiveOf, sample, scanCollection, signedCountOf } from "./collections.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";

/** Computes the members of a result from sets, of which an absent one is undefined. */
type Operation = (sets: readonly (NameMap | undefined)[]) => Steps<string[]>;

/** Redis keeps a small set of integers in rising order, and applications rely on that. */
export function ordered(members: string[]): string[] {
  if (members.length > DEFAULT_THRESHOLDS["set-max-intset-entries"]) return members;
  const integers: Integer[] = [];
  for (const member of members) {
    const integer = integerIn(member);
    if (integer === undefined) return members;
    integers.push(integer);
  }
  return integers.sort((a, b) => (a < b ? -1 : 1)).map(String);
}

function namesOf(entries: readonly Entry[]): string[] {
  return entries.map(([name]) => name);
}

function setAt(db: Session, key: string): NameMap | undefined {
  const value = db.get(key, "set");
  return value && new NameMap(value);
}

function* remove(db: Session, [key, ...members]: Args): Steps<number> {
  const value = db.get(key, "set");
  if (value === undefined) return 0;
  const set = new NameMap(value);
  const before = set.size;
  yield* each(members, (member) => set.delete(member));
  const count = before - set.size;
  if (count > 0) db.changed(value, "srem");
  return count;
}

function setsAt(db: Session, keys: readonly string[]): (NameMap | undefined)[] {
  return keys.map((key) => setAt(db, key));
}

/** Returns how many of the members are new. */
function* add(db: Session, value: Value, members: readonly string[], event: string): Steps<number> {
  const set = new NameMap(value);
  const before = set.size;
  if (before === 0)
    yield* set.fill(yield* mapped(new Set(members), (member): Entry => [member, ""]));
  else yield* each(members, (member) => set.has(member) || set.set(member, ""));
  if (set.size > before) db.changed(value, event);
  return set.size - before;
}

function* move(db: Session, [sourceKey, targetKey, member]: Args): Steps<Reply> {
  const source = db.get(sourceKey, "set");
  if (source === undefined) return 0;
  const target = db.get(targetKey, "set");
  const set = new NameMap(source);
  if (sourceKey === targetKey) return Number(set.has(member));
  if (set.delete(member) === undefined) return 0;
  db.changed(source, "srem");
  yield* add(db, target ?? db.create(targetKey, "set"), [member], "sadd");
  return 1;
}

function pick(db: Session, value: Value | undefined, count: number): string[] {
  const members = namesOf(sample(db, value, count));
  return count >= (value?.size ?? 0) ? ordered(members) : members;
}

function randomMembers(db: Session, args: Args): Reply {
  if (args.length > 2) failSyntax();
  const count = args.length === 1 ? 1 : signedCountOf(args[1]);
  const members = pick(db, db.get(args[0], "set"), count);
  return args.length === 1 ? (members[0] ?? null) : members;
}

function* pop(db: Session, args: Args): Steps<Reply> {
  if (args.length > 2) failSyntax();
  const count = countOf(args.at(1) ?? "1");
  const value = db.get(args[0], "set");
  const items = pick(db, value, count);
  if (value !== undefined && count > 0) {
    yield* new NameMap(value).deleteAll(items);
    db.changed(value, "spop");
  }
  return args.length === 1 ? (items[0] ?? null) : { type: "set", items };
}

/** It visits only the smallest set, and stops after `limit` members. */
function* intersection(sets: readonly (NameMap | undefined)[], limit = Infinity): Steps<string[]> {
  const present = sets.filter((set): set is NameMap => set !== undefined);
  const [smallest, ...others] = present.sort((a, b) => a.size - b.size);
  const members: string[] = [];
  if (smallest === undefined || present.length < sets.length) return members;
  const visit = ([member]: Entry): void => {
    if (others.every((set) => set.has(member))) members.push(member);
  };
  yield* each(smallest, visit, () => members.length >= limit);
  return members;
}

function* union(sets: readonly (NameMap | undefined)[]): Steps<string[]> {
  const members = new Set<string>();
  for (const set of sets) {
    yield* each(set ?? [], ([member]) => members.add(member));
    yield;
  }
  return [...members];
}

function* difference([first, ...others]: readonly (NameMap | undefined)[]): Steps<string[]> {
  const members = new Set<string>();
  yield* each(first ?? [], ([member]) => members.add(member));
  for (const set of others) {
    if (set === undefined) continue;
    if (set.size < members.size) yield* each(set, ([member]) => members.delete(member));
    else yield* each(members, (member) => set.has(member) && members.delete(member));
    yield;
  }
  return [...members];
}

function replying(operation: Operation): Run {
  function* reply(db: Session, keys: Args): Steps<Reply> {
    return { type: "set", items: ordered(yield* operation(setsAt(db, keys))) };
  }
  return inSteps(reply);
}

function storing(operation: Operation, event: string): Run {
  function* store(db: Session, [target, ...keys]: Args): Steps<Reply> {
    const members = yield* operation(setsAt(db, keys));
    if (members.length === 0) db.delete(target);
    else yield* add(db, db.create(target, "set"), members, event);
    return members.length;
  }
  return inSteps(store);
}

function* intersectionSize(db: Session, [given, ...words]: Args): Steps<Reply> {
  const keyCount = positiveOf(given, "numkeys should be greater than 0");
  if (keyCount > words.length) fail("Number of keys can't be greater than number of args");
  let limit = 0;
  for (let at = keyCount; at < words.length; at += 2) {
    if (words[at]?.toLowerCase() !== "limit") failSyntax();
    limit = countOf(words[at + 1] ?? failSyntax(), "LIMIT can't be negative");
  }
  return (yield* intersection(setsAt(db, words.slice(0, keyCount)), limit || Infinity)).length;
}

export const SET_COMMANDS: Commands = {
  scard: (db, [key]) => db.get(key, "set")?.size ?? 0,
  sismember: (db, [key, member]) => (setAt(db, key)?.has(member) ? 1 : 0),
  smismember: (db, args) => {
    const set = setAt(db, args[0]);
    return args.slice(1).map((member) => (set?.has(member) ? 1 : 0));
  },
  smembers: inSteps(function* (db, [key]) {
    const set = setAt(db, key);
    const members = set ? yield* set.collect<string>((all, [member]) => all.push(member)) : [];
    return { type: "set", items: ordered(members) };
  }),
  sscan: (db, args) => scanCollection(db, "set", args, (some) => ordered(namesOf(some))),
  srandmember: randomMembers,
  sinter: replying(intersection),
  sunion: replying(union),
  sdiff: replying(difference),
  sintercard: inSteps(intersectionSize),
  sadd: inSteps((db, args) => add(db, db.open(args[0], "set"), args.slice(1), "sadd")),
  srem: inSteps(remove),
  smove: inSteps(move),
  spop: inSteps(pop),
  sinterstore: storing(intersection, "sinterstore"),
  sunionstore: storing(union, "sunionstore"),
  sdiffstore: storing(difference, "sdiffstore"),
};
