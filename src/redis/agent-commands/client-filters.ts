// The filters of CLIENT LIST and CLIENT KILL. They test a client's line in the list, so they apply to all agents alike.

import type { Words } from "../clients/shared-services.js";
import { positiveOf } from "../core/commands/collections.js";
import { DATABASE_COUNT } from "../core/data/stored-format.js";
import { indexOf, integerIn } from "../core/numbers.js";
import { fail, failSyntax } from "../core/replies.js";

export type ClientFields = Readonly<Record<string, string>>;
type Test = (fields: ClientFields) => boolean;

const FLAGS = /^[ABEMNOPRSTUbcdeiIrtux]*$/;

/** These filters have an opposite, whose name begins with `not-`. */
const NEGATABLE: Readonly<Record<string, (value: string) => Test>> = {
  addr: equalTo("addr"),
  laddr: equalTo("laddr"),
  name: equalTo("name"),
  "lib-name": equalTo("lib-name"),
  "lib-ver": equalTo("lib-ver"),
  ip:
    (ip) =>
    ({ addr = "" }) =>
      addr.replace(/:\d+$/, "").replace(/^\[|\]$/g, "") === ip,
  user: (name) => (name === "default" ? () => true : fail(`No such user '${name}'`)),
  type(given) {
    if (!/^(normal|pubsub|master|primary|replica|slave)$/i.test(given))
      fail(`Unknown client type '${given}'`);
    return ({ flags }) => (flags?.includes("P") ? "pubsub" : "normal") === given.toLowerCase();
  },
  db(given) {
    const index = indexOf(given, "DB is not an integer or out of range");
    if (index < 0 || index >= DATABASE_COUNT) fail("DB number should be between 0 and 15");
    return equalTo("db")(given);
  },
  flags: (given) =>
    FLAGS.test(given)
      ? ({ flags }) => [...given].every((flag) => flags?.includes(flag))
      : fail(`Unknown flags found in the provided filter: ${given}`),
  capa: (given) =>
    /^r*$/.test(given)
      ? ({ capa = "" }) => capa.includes(given.slice(0, 1))
      : fail(`Unknown capa found in the provided filter: ${given}`),
};

function equalTo(field: string): (value: string) => Test {
  return (value) => (fields) => fields[field] === value;
}

function atLeast(field: string, option: string, given: string): Test {
  indexOf(given, `${option} is not an integer or out of range`);
  const seconds = positiveOf(given, `${option} should be greater than 0`);
  return (fields) => Number(fields[field]) >= seconds;
}

/** Returns the test that a client must pass. Without SKIPME, `skipsOwn` says whether the client `ownId` fails it. */
export function clientTestOf(words: Words, ownId: number, skipsOwn: boolean): Test {
  const tests = new Map<string, Test>();
  const isOther: Test = ({ id }) => Number(id) !== ownId;
  if (skipsOwn) tests.set("skipme", isOther);
  for (let at = 0; at < words.length;) {
    const option = (words[at++] as string).toLowerCase();
    const name = option.replace(/^not-/, "");
    const value = words[at] ?? failSyntax();
    let test: Test;
    if (name === "id") {
      const ids = leadingIdsOf(words.slice(at));
      test = ({ id }) => ids.includes(Number(id));
      at += ids.length;
    } else {
      test = option === "skipme" ? skipping(value, isOther) : testOf(option, name, value);
      at += 1;
    }
    tests.set(option, name === option ? test : (fields) => !test(fields));
  }
  return (fields) => tests.values().every((test) => test(fields));
}

function leadingIdsOf(words: Words): number[] {
  const end = words.findIndex((word) => integerIn(word) === undefined);
  return words
    .slice(0, end < 0 ? undefined : end)
    .map((word) => positiveOf(word, "client-id should be greater than 0"));
}

function skipping(value: string, isOther: Test): Test {
  if (/^no$/i.test(value)) return () => true;
  return /^yes$/i.test(value) ? isOther : failSyntax();
}

function testOf(option: string, name: string, value: string): Test {
  if (option === "maxage") return atLeast("age", option, value);
  if (option === "idle") return atLeast("idle", option, value);
  return (Object.hasOwn(NEGATABLE, name) && NEGATABLE[name]?.(value)) || failSyntax();
}

export function clientFieldsIn(line: string): ClientFields {
  return Object.fromEntries(
    Array.from(line.matchAll(/([\w-]+)=(\S*)/g), (match) => match.slice(1)),
  );
}
