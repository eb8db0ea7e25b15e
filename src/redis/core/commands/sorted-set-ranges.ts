// The commands that read, count, store or remove a range of a sorted set.

import { SortedSet } from "../data/sorted-set.js";
import { doubleReply, indexOf } from "../numbers.js";
import { fail, failSyntax, type Reply } from "../replies.js";
import type { Steps } from "../steps.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";
import {
  byLex,
  byRank,
  byScore,
  EMPTY_SPAN,
  type Range,
  type RangeParser,
  type Span,
} from "./sorted-set-bounds.js";
import { storeScored } from "./sorted-set-results.js";

/** The options that a command's name implies, as ZREVRANGE does. Such a command does not accept them as words. */
interface Form {
  readonly by?: RangeParser;
  readonly isReverse?: boolean;
  readonly isStore?: boolean;
}

interface Options {
  by: RangeParser | undefined;
  isReverse: boolean | undefined;
  hasScores: boolean;
  offset: number;
  /** A negative count means no limit. */
  count: number;
}

interface Query {
  readonly range: Range;
  readonly isReverse: boolean;
  readonly hasScores: boolean;
  readonly offset: number;
  readonly count: number;
}

function optionsOf(words: readonly string[], { by, isReverse, isStore }: Form): Options {
  const options: Options = { by, isReverse, hasScores: false, offset: 0, count: -1 };
  for (let at = 0; at < words.length; at += 1) {
    const name = (words[at] as string).toLowerCase();
    if (name === "withscores" && !isStore) options.hasScores = true;
    else if (name === "limit" && at + 2 < words.length) {
      options.offset = indexOf(words[++at] as string);
      options.count = indexOf(words[++at] as string);
    } else if (name === "rev" && options.isReverse === undefined) options.isReverse = true;
    else if (name === "byscore" && options.by === undefined) options.by = byScore;
    else if (name === "bylex" && options.by === undefined) options.by = byLex;
    else failSyntax();
  }
  return options;
}

function queryOf(first: string, last: string, words: readonly string[], form: Form): Query {
  const { by = byRank, isReverse = false, hasScores, offset, count } = optionsOf(words, form);
  if (by === byRank && count !== -1)
    fail("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (by === byLex && hasScores)
    fail("syntax error, WITHSCORES not supported in combination with BYLEX");
  return {
    range: by(first, last, isReverse),
    isReverse,
    hasScores,
    offset: by === byRank ? 0 : offset,
    count: count < 0 ? Infinity : count,
  };
}

function spanOf(zset: SortedSet, { range, isReverse, offset, count }: Query): Span {
  const [start, end] = range(zset, offset);
  const length = Math.min(count, end - start - offset);
  if (length <= 0 || offset < 0) return EMPTY_SPAN;
  const from = isReverse ? end - offset - length : start + offset;
  return [from, from + length];
}

function readRange(form: Form): Run {
  return inSteps(function* (db, [key, first, last, ...words]) {
    const query = queryOf(first, last, words, form);
    const { hasScores, isReverse } = query;
    const value = db.get(key, "zset");
    if (value === undefined) return [];
    const zset = new SortedSet(value);
    const items = yield* zset.collect<Reply>(...spanOf(zset, query), (all, [member, score]) => {
      if (!hasScores) all.push(member);
      else if (isReverse) all.push(doubleReply(score), member);
      else all.push(member, doubleReply(score));
    });
    if (isReverse) items.reverse();
    return hasScores ? { type: "pairs", items } : items;
  });
}

function countRange(by: RangeParser): Run {
  return (db, [key, min, max]) => {
    const range = by(min, max, false);
    const value = db.get(key, "zset");
    const [start, end] = value === undefined ? EMPTY_SPAN : range(new SortedSet(value), 0);
    return end - start;
  };
}

function removeRange(by: RangeParser, event: string): Run {
  function* remove(db: Session, [key, first, last]: Args): Steps<number> {
    const range = by(first, last, false);
    const value = db.get(key, "zset");
    if (value === undefined) return 0;
    const zset = new SortedSet(value);
    const [start, end] = range(zset, 0);
    if (start === end) return 0;
    yield* zset.remove(start, end);
    db.changed(value, event);
    return end - start;
  }
  return inSteps(remove);
}

export const RANGE_COMMANDS: Commands = {
  zrange: readRange({}),
  zrevrange: readRange({ by: byRank, isReverse: true }),
  zrangebyscore: readRange({ by: byScore, isReverse: false }),
  zrevrangebyscore: readRange({ by: byScore, isReverse: true }),
  zrangebylex: readRange({ by: byLex, isReverse: false }),
  zrevrangebylex: readRange({ by: byLex, isReverse: true }),
  zrangestore: inSteps((db, [target, key, first, last, ...words]) => {
    const query = queryOf(first, last, words, { isStore: true });
    const value = db.get(key, "zset");
    const zset = value && new SortedSet(value);
    const entries = zset === undefined ? [] : zset.entries(...spanOf(zset, query));
    return storeScored(db, target, entries, "zrangestore");
  }),
  zcount: countRange(byScore),
  zlexcount: countRange(byLex),
  zremrangebyrank: removeRange(byRank, "zremrangebyrank"),
  zremrangebyscore: removeRange(byScore, "zremrangebyscore"),
  zremrangebylex: removeRange(byLex, "zremrangebylex"),
};
