// The commands that remove and return the lowest or highest members of a sorted set.

import { type Scored, SortedSet } from "../data/sorted-set.js";
import type { Value } from "../data/value.js";
import { countOf } from "../numbers.js";
import { failSyntax, NULL_ARRAY, pairsOf, type Reply } from "../replies.js";
import { atOnce, type Steps } from "../steps.js";
import { type MultiPop, multiPopOf, popOrBlock, timeoutOf } from "./collections.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";
import { scoredItems, scoredReply } from "./sorted-set-results.js";

const ENDS = ["min", "max"] as const;
type End = (typeof ENDS)[number];

/** `count` must be positive. */
function* take(db: Session, value: Value, end: End, count: number): Steps<Scored[]> {
  const zset = new SortedSet(value);
  const { size } = zset;
  const taken = Math.min(count, size);
  const start = end === "min" ? 0 : size - taken;
  const entries = zset.entries(start, start + taken);
  yield* zset.remove(start, start + taken);
  db.changed(value, end === "min" ? "zpopmin" : "zpopmax");
  return end === "min" ? entries : entries.reverse();
}

function pop(end: End): Run {
  function* run(db: Session, args: Args): Steps<Reply> {
    if (args.length > 2) failSyntax();
    const hasCount = args.length === 2;
    const count = hasCount ? countOf(args[1]) : 1;
    const value = db.get(args[0], "zset");
    if (value === undefined || count === 0) return [];
    const entries = yield* take(db, value, end, count);
    return hasCount ? scoredReply(entries) : scoredItems(entries);
  }
  return inSteps(run);
}

function blockingPop(end: End): Run {
  return (db, args) => {
    const wait = { keys: args.slice(0, -1), timeoutMs: timeoutOf(db, args.at(-1) as string) };
    return popOrBlock(db, "zset", wait, (value) => [
      value.address.key,
      ...scoredItems(atOnce(take(db, value, end, 1))),
    ]);
  };
}

function* popMany(db: Session, value: Value, { isFirstEnd, count }: MultiPop): Steps<Reply> {
  const entries = yield* take(db, value, isFirstEnd ? "min" : "max", count);
  return [value.address.key, pairsOf(scoredItems(entries))];
}

function* popFromFirst(db: Session, words: Args): Steps<Reply> {
  const request = multiPopOf(words, ENDS);
  for (const key of request.keys) {
    const value = db.get(key, "zset");
    if (value !== undefined) return yield* popMany(db, value, request);
  }
  return NULL_ARRAY;
}

export const POP_COMMANDS: Commands = {
  zpopmin: pop("min"),
  zpopmax: pop("max"),
  bzpopmin: blockingPop("min"),
  bzpopmax: blockingPop("max"),
  zmpop: inSteps(popFromFirst),
  bzmpop: (db, [timeout, ...words]) => {
    const request = multiPopOf(words, ENDS);
    const wait = { keys: request.keys, timeoutMs: timeoutOf(db, timeout) };
    return popOrBlock(db, "zset", wait, (value) => atOnce(popMany(db, value, request)));
  },
};
