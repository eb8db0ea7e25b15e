// Unions, intersections and differences of sorted sets. An input may be a set, whose members have the score 1.

import { NameMap } from "../data/name-map.js";
import { compareScored, decodeScore, type Scored } from "../data/sorted-set.js";
import { indexOf, integerOf, scoreOf } from "../numbers.js";
import { fail, failSyntax, type Reply } from "../replies.js";
import { each, type Steps, sorted } from "../steps.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import { failType, type Session } from "./session.js";
import { scoredReply, storeScored } from "./sorted-set-results.js";

type Aggregate = (total: number, score: number) => number;
type Operation = (query: Query) => Steps<Scored[]>;

interface Query {
  readonly inputs: readonly Input[];
  aggregate: Aggregate;
  hasScores: boolean;
  /** An intersection ends at this many members. */
  limit: number;
}

const WEIGHTING = ["weights", "aggregate"];
const sum: Aggregate = (total, score) => zeroIfNaN(total + score);
// biome-ignore-start lint/complexity/useMathMinMax: these keep the total if the score is NaN, or a zero of the other sign.
const AGGREGATES = new Map<string, Aggregate>([
  ["sum", sum],
  ["min", (total, score) => (score < total ? score : total)],
  ["max", (total, score) => (score > total ? score : total)],
]);
// biome-ignore-end lint/complexity/useMathMinMax: see above.

/** A sorted set, a set or an absent key. Its scores are multiplied by its weight, so they may be NaN. */
class Input {
  weight = 1;
  readonly size: number;
  readonly #map: NameMap | undefined;
  readonly #isSet: boolean;

  constructor(db: Session, key: string) {
    const value = db.find(key);
    if (value !== undefined && value.type !== "zset" && value.type !== "set") failType();
    this.size = value?.size ?? 0;
    this.#map = value && new NameMap(value);
    this.#isSet = value?.type === "set";
  }

  get(member: string): number | undefined {
    const text = this.#map?.get(member);
    return text === undefined ? undefined : this.#scoreOf(text);
  }

  *entries(): Generator<Scored> {
    for (const [member, text] of this.#map ?? []) yield [member, this.#scoreOf(text)];
  }

  #scoreOf(text: string): number {
    return this.#isSet ? this.weight : this.weight * decodeScore(text);
  }
}

/** Parses the words from `numkeys` on. As in Redis, a key of the wrong type is reported before a wrong option. */
function queryOf(db: Session, words: readonly string[], allowed: readonly string[]): Query {
  const keyCount = indexOf(words[0] as string);
  if (keyCount < 1) fail(`at least 1 input key is needed for '${db.name}' command`);
  if (keyCount >= words.length) failSyntax();
  const inputs = words.slice(1, 1 + keyCount).map((key) => new Input(db, key));
  const query: Query = { inputs, aggregate: sum, hasScores: false, limit: Infinity };
  for (let at = 1 + keyCount; at < words.length;) {
    const name = (words[at] as string).toLowerCase();
    const end = at + 1 + (name === "weights" ? keyCount : Number(name !== "withscores"));
    if (!allowed.includes(name) || end > words.length) failSyntax();
    setOption(query, name, words.slice(at + 1, end));
    at = end;
  }
  return query;
}

function setOption(query: Query, name: string, values: readonly string[]): void {
  const [text = ""] = values;
  if (name === "withscores") query.hasScores = true;
  else if (name === "limit") query.limit = limitOf(text);
  else if (name === "aggregate") {
    query.aggregate = AGGREGATES.get(text.toLowerCase()) ?? failSyntax();
  } else {
    for (const [index, input] of query.inputs.entries())
      input.weight = scoreOf(values[index] as string, "weight value is not a float");
  }
}

function limitOf(text: string): number {
  const problem = "LIMIT can't be negative";
  const limit = Number(integerOf(text, problem));
  return limit < 0 ? fail(problem) : limit || Infinity;
}

function zeroIfNaN(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}

/** Redis aggregates the inputs in this order, which decides how a sum is rounded. */
function smallestFirst(inputs: readonly Input[]): Input[] {
  return inputs.toSorted((a, b) => a.size - b.size);
}

function* union({ inputs, aggregate }: Query): Steps<Scored[]> {
  const totals = new Map<string, number>();
  for (const input of smallestFirst(inputs)) {
    yield* each(input.entries(), ([member, weighted]) => {
      const score = zeroIfNaN(weighted);
      const total = totals.get(member);
      totals.set(member, total === undefined ? score : aggregate(total, score));
    });
    yield;
  }
  return [...totals];
}

function* intersection({ inputs, aggregate, limit }: Query): Steps<Scored[]> {
  const [smallest, ...others] = smallestFirst(inputs);
  const found: Scored[] = [];
  const visit = ([member, first]: Scored): void => {
    let total = zeroIfNaN(first);
    const isInAll = others.every((input) => {
      const score = input.get(member);
      if (score !== undefined) total = aggregate(total, score);
      return score !== undefined;
    });
    if (isInAll) found.push([member, total]);
  };
  yield* each((smallest as Input).entries(), visit, () => found.length >= limit);
  return found;
}

function* difference({ inputs: [first, ...others] }: Query): Steps<Scored[]> {
  const left = new Map<string, number>();
  yield* each((first as Input).entries(), ([member, score]) => left.set(member, score));
  for (const input of others) {
    // Visit the smaller side, so that the cost is bounded both by the first input and by the total size.
    if (input.size < left.size) yield* each(input.entries(), ([member]) => left.delete(member));
    else
      yield* each(left.keys(), (member) => input.get(member) !== undefined && left.delete(member));
    yield;
  }
  return [...left];
}

function replying(operation: Operation, options: readonly string[]): Run {
  const allowed = [...options, "withscores"];
  function* reply(db: Session, words: Args): Steps<Reply> {
    const query = queryOf(db, words, allowed);
    const entries = yield* sorted(yield* operation(query), compareScored);
    return query.hasScores ? scoredReply(entries) : entries.map(([member]) => member);
  }
  return inSteps(reply);
}

function storing(operation: Operation, options: readonly string[], event: string): Run {
  function* store(db: Session, [target, ...words]: Args): Steps<Reply> {
    return yield* storeScored(db, target, yield* operation(queryOf(db, words, options)), event);
  }
  return inSteps(store);
}

function* intersectionSize(db: Session, words: Args): Steps<Reply> {
  return (yield* intersection(queryOf(db, words, ["limit"]))).length;
}

export const ALGEBRA_COMMANDS: Commands = {
  zunion: replying(union, WEIGHTING),
  zinter: replying(intersection, WEIGHTING),
  zdiff: replying(difference, []),
  zunionstore: storing(union, WEIGHTING, "zunionstore"),
  zinterstore: storing(intersection, WEIGHTING, "zinterstore"),
  zdiffstore: storing(difference, [], "zdiffstore"),
  zintercard: inSteps(intersectionSize),
};
