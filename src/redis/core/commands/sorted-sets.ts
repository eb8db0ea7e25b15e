// The table of all commands for sorted sets, and those among them that address members by name or list them.

import { compareScored, decodeScore, type Scored, SortedSet } from "../data/sorted-set.js";
import type { Value } from "../data/value.js";
import { doubleText } from "../double-text.js";
import { doubleReply, scoreOf } from "../numbers.js";
import { fail, failArity, failSyntax, flatten, NULL_ARRAY, type Reply } from "../replies.js";
import { each, type Steps } from "../steps.js";
import { randomEntries, scanCollection } from "./collections.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";
import { ALGEBRA_COMMANDS } from "./sorted-set-algebra.js";
import { MAX_LISTED_MEMBERS } from "./sorted-set-bounds.js";
import { POP_COMMANDS } from "./sorted-set-pops.js";
import { RANGE_COMMANDS } from "./sorted-set-ranges.js";

type AddFlags = Record<"nx" | "xx" | "gt" | "lt" | "ch" | "incr", boolean>;

interface Addition {
  readonly flags: AddFlags;
  readonly entries: readonly Scored[];
}

/** Parses the words of ZADD. As in Redis, ZINCRBY is ZADD with the flag INCR already set. */
function additionOf(args: Args, incr: boolean): Addition {
  const flags: AddFlags = { nx: false, xx: false, gt: false, lt: false, ch: false, incr };
  let at = 1;
  // A score usually begins with a character before the letters, which spares the conversion to lower case.
  for (; at < args.length && (args[at] as string) >= "A"; at += 1) {
    const name = (args[at] as string).toLowerCase();
    if (!Object.hasOwn(flags, name)) break;
    flags[name as keyof AddFlags] = true;
  }
  checkAddition(flags, args.length - at);
  const entries: Scored[] = [];
  for (; at < args.length; at += 2)
    entries.push([args[at + 1] as string, scoreOf(args[at] as string)]);
  return { flags, entries };
}

function checkAddition({ nx, xx, gt, lt, incr }: AddFlags, wordCount: number): void {
  if (wordCount === 0 || wordCount % 2 === 1) failSyntax();
  if (nx && xx) fail("XX and NX options at the same time are not compatible");
  if (Number(nx) + Number(gt) + Number(lt) > 1)
    fail("GT, LT, and/or NX options at the same time are not compatible");
  if (incr && wordCount > 2) fail("INCR option supports a single increment-element pair");
}

export function* addScored(db: Session, key: string, { flags, entries }: Addition): Steps<Reply> {
  const value = flags.xx ? db.get(key, "zset") : db.open(key, "zset");
  if (value === undefined) return flags.incr ? null : 0;
  const zset = new SortedSet(value);
  const oldSize = zset.size;
  let changedCount = 0;
  let score: number | undefined;
  yield* each(entries, ([member, given]) => {
    const old = zset.get(member);
    score = nextScore(old, given, flags);
    if (score === undefined || score === old) return;
    zset.set(member, score, old);
    changedCount += 1;
  });
  if (changedCount > 0) db.changed(value, flags.incr ? "zincr" : "zadd");
  if (flags.incr) return score === undefined ? null : doubleReply(score);
  return flags.ch ? changedCount : zset.size - oldSize;
}

/** Returns the score that ZADD gives a member, or undefined if a flag excludes the change. */
function nextScore(old: number | undefined, given: number, flags: AddFlags): number | undefined {
  if (old === undefined) return flags.xx ? undefined : given;
  if (flags.nx) return undefined;
  const score = flags.incr ? old + given : given;
  if (Number.isNaN(score)) fail("resulting score is not a number (NaN)");
  return (flags.gt && score <= old) || (flags.lt && score >= old) ? undefined : score;
}

function* remove(db: Session, [key, ...members]: Args): Steps<Reply> {
  const value = db.get(key, "zset");
  if (value === undefined) return 0;
  const zset = new SortedSet(value);
  const oldSize = zset.size;
  yield* each(members, (member) => zset.delete(member));
  const count = oldSize - zset.size;
  if (count > 0) db.changed(value, "zrem");
  return count;
}

function scoreReply(value: Value | undefined, member: string): Reply {
  const score = value && new SortedSet(value).get(member);
  return score === undefined ? null : doubleReply(score);
}

function rank(isReverse: boolean): Run {
  return (db, [key, member, option, ...extra]: readonly string[]) => {
    if (extra.length > 0) failArity(db.name);
    if (option !== undefined && option.toLowerCase() !== "withscore") failSyntax();
    const value = db.get(key as string, "zset");
    const found = value && new SortedSet(value).rankOf(member as string);
    if (value === undefined || found === undefined) return option === undefined ? null : NULL_ARRAY;
    const place = isReverse ? value.size - 1 - found : found;
    return option === undefined ? place : [place, scoreReply(value, member as string)];
  };
}

function scan(db: Session, args: Args): Reply {
  return scanCollection(db, "zset", args, (found, hasScores, { size }) => {
    const entries = found.map(([member, text]): Scored => [member, decodeScore(text)]);
    if (size <= MAX_LISTED_MEMBERS) entries.sort(compareScored);
    if (!hasScores) return entries.map(([member]) => member);
    return flatten(entries.map(([member, score]) => [member, doubleText(score)] as const));
  });
}

export const SORTED_SET_COMMANDS: Commands = {
  ...RANGE_COMMANDS,
  ...POP_COMMANDS,
  ...ALGEBRA_COMMANDS,
  zadd: inSteps((db, args) => addScored(db, args[0], additionOf(args, false))),
  zincrby: inSteps((db, args) => addScored(db, args[0], additionOf(args, true))),
  zrem: inSteps(remove),
  zcard: (db, [key]) => db.get(key, "zset")?.size ?? 0,
  zscore: (db, [key, member]) => scoreReply(db.get(key, "zset"), member),
  zmscore: (db, [key, ...members]) => {
    const value = db.get(key, "zset");
    return members.map((member) => scoreReply(value, member));
  },
  zrank: rank(false),
  zrevrank: rank(true),
  zscan: scan,
  zrandmember: (db, args) =>
    randomEntries(db, "zset", args, "withscores", (text) => doubleReply(decodeScore(text))),
};
