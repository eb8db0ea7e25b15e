// The geo commands, which keep positions as the scores of a sorted set.

import { type Scored, SortedSet } from "../data/sorted-set.js";
import {
  geohashOf,
  geoScoreOf,
  metersBetween,
  type Position,
  positionOf,
  rangesOf,
} from "../geohash.js";
import { narrowed } from "../numbers.js";
import { failSyntax, NULL_ARRAY, type Reply } from "../replies.js";
import { each, mapped, type Steps, sorted } from "../steps.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import { type Form, GeoQuery } from "./geo-queries.js";
import { circleIn, positionIn, type Shape, unitMetersOf } from "./geo-shapes.js";
import type { Session } from "./session.js";
import { storeScored } from "./sorted-set-results.js";
import { addScored } from "./sorted-sets.js";

/** A search reads this many members at once. */
const STEP_MEMBERS = 512;

interface Match {
  readonly member: string;
  readonly score: number;
  /** In the shape's unit. */
  readonly distance: number;
}

function zsetAt(db: Session, key: string): SortedSet | undefined {
  const value = db.get(key, "zset");
  return value && new SortedSet(value);
}

function* add(db: Session, args: Args): Steps<Reply> {
  const flags = { nx: false, xx: false, ch: false, gt: false, lt: false, incr: false };
  let start = 1;
  for (; /^(nx|xx|ch)$/i.test(args[start] ?? ""); start += 1)
    flags[args[start]?.toLowerCase() as "nx" | "xx" | "ch"] = true;
  const count = (args.length - start) / 3;
  if (!Number.isInteger(count) || count === 0 || (flags.nx && flags.xx)) failSyntax();
  const entries = yield* mapped(Array(count).keys(), (index): Scored => {
    const words = args.slice(start + 3 * index, start + 3 * index + 3);
    return [words[2] as string, geoScoreOf(positionIn(words))];
  });
  return yield* addScored(db, args[0], { flags, entries });
}

function describing(describe: (position: Position) => Reply, absent: Reply): Run {
  return inSteps((db, [key, ...members]) => {
    const zset = zsetAt(db, key);
    return mapped(members, (member) => {
      const score = zset?.get(member);
      return score === undefined ? absent : describe(positionOf(score));
    });
  });
}

function positionReply(position: Position): Reply {
  return position.map((degrees) => ({
    type: "double",
    text: degrees.toFixed(17).replace(/\.?0+$/, ""),
  }));
}

function distance(db: Session, args: Args): Reply {
  if (args.length > 4) failSyntax();
  const unitMeters = unitMetersOf(args.at(3) ?? "m");
  const zset = zsetAt(db, args[0]);
  const [from, to] = [zset?.get(args[1]), zset?.get(args[2])];
  if (from === undefined || to === undefined) return null;
  return (metersBetween(positionOf(from), positionOf(to)) / unitMeters).toFixed(4);
}

function* matchesOf(zset: SortedSet, center: Position, shape: Shape, most: number): Steps<Match[]> {
  const matches: Match[] = [];
  const visit = ([member, score]: Scored): void => {
    const point = positionOf(score);
    if (matches.length < most && shape.contains(center, point))
      matches.push({ member, score, distance: metersBetween(center, point) / shape.unitMeters });
  };
  for (const [low, high] of rangesOf(center, shape.reach, shape.boundsAround(center))) {
    const end = zset.countBefore(high, "");
    for (
      let at = zset.countBefore(low, "");
      at < end && matches.length < most;
      at += STEP_MEMBERS
    ) {
      yield* each(zset.entries(at, Math.min(end, at + STEP_MEMBERS)), visit);
      if (at + STEP_MEMBERS < end) yield;
    }
  }
  return matches;
}

function* answer(db: Session, zset: SortedSet | undefined, query: GeoQuery): Steps<Reply> {
  const { center, shape, order, count, target, extras } = query;
  let matches: Match[] = [];
  if (zset !== undefined && center !== undefined && shape !== undefined)
    matches = yield* matchesOf(zset, center, shape, query.isAny ? count : Infinity);
  if (order !== 0) matches = yield* sorted(matches, (a, b) => order * (a.distance - b.distance));
  matches = matches.slice(0, count);
  if (target === undefined) return yield* mapped(matches, (match) => matchReply(match, extras));
  const entries = matches.map(
    ({ member, score, distance }): Scored => [member, query.storesDistances ? distance : score],
  );
  const event = db.name === "geosearchstore" ? db.name : "georadiusstore";
  return yield* storeScored(db, target, entries, event);
}

function matchReply({ member, score, distance }: Match, extras: ReadonlySet<string>): Reply {
  if (extras.size === 0) return member;
  const reply: Reply[] = [member];
  if (extras.has("withdist")) reply.push(distance.toFixed(4));
  if (extras.has("withhash")) reply.push(narrowed(BigInt(Math.trunc(score))));
  if (extras.has("withcoord")) reply.push(positionReply(positionOf(score)));
  return reply;
}

function aroundPosition(form: Form): Run {
  return inSteps((db, [key, ...words]) => {
    const zset = zsetAt(db, key);
    const query = new GeoQuery(form, zset);
    query.center = positionIn(words);
    query.shape = circleIn(words.slice(2));
    query.readOptions(words.slice(4), db.name);
    return answer(db, zset, query);
  });
}

function aroundMember(form: Form): Run {
  return inSteps((db, [key, member, ...words]) => {
    const zset = zsetAt(db, key);
    const query = new GeoQuery(form, zset);
    query.centerOn(member);
    // Valkey does not check the radius if the key is absent.
    if (zset !== undefined) query.shape = circleIn(words);
    query.readOptions(words.slice(2), db.name);
    return answer(db, zset, query);
  });
}

function search(
  db: Session,
  [key = "", ...words]: readonly string[],
  target?: string,
): Steps<Reply> {
  const zset = zsetAt(db, key);
  const query = new GeoQuery(target === undefined ? "search" : "storing search", zset);
  query.target = target;
  query.readOptions(words, db.name);
  return answer(db, zset, query);
}

export const GEO_COMMANDS: Commands = {
  geoadd: inSteps(add),
  geodist: distance,
  geohash: describing(geohashOf, null),
  geopos: describing(positionReply, NULL_ARRAY),
  georadius: aroundPosition("radius"),
  georadius_ro: aroundPosition("read-only radius"),
  georadiusbymember: aroundMember("radius"),
  georadiusbymember_ro: aroundMember("read-only radius"),
  geosearch: inSteps((db, args) => search(db, args)),
  geosearchstore: inSteps((db, [target, ...words]) => search(db, words, target)),
};
