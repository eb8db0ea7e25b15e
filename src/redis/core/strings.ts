// The commands for strings and counters.

import type { Args, Cell, Expiry, KeyCommand, KeyCommands } from "./cell.js";
import { read, write } from "./cell.js";
import { expiryOf, TIME_UNITS, type TimeUnit } from "./lifetimes.js";
import { countOf, floatSum, indexOf, integerOf, integerSum, isInteger } from "./numbers.js";
import { fail, failSyntax, OK, type Reply } from "./replies.js";
import { checkValueSize } from "./value-size.js";

interface Options {
  readonly flags: ReadonlySet<string>;
  readonly lifetime: readonly [TimeUnit, string] | undefined;
}

/** Parses the options of SET or GETEX. `timeFlag` is KEEPTTL or PERSIST, which cannot be combined with a lifetime. */
function optionsOf(words: readonly string[], timeFlag: string, others: readonly string[]): Options {
  const flags = new Set<string>();
  let lifetime: Options["lifetime"];
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at]?.toLowerCase() ?? "";
    if (word === timeFlag || others.includes(word)) flags.add(word);
    else if (Object.hasOwn(TIME_UNITS, word) && (lifetime?.[0] ?? word) === word) {
      at += 1;
      lifetime = [word as TimeUnit, words[at] ?? failSyntax()];
    } else failSyntax();
  }
  if ((flags.has("nx") && flags.has("xx")) || (flags.has(timeFlag) && lifetime)) failSyntax();
  return { flags, lifetime };
}

function positiveExpiry(cell: Cell, unit: TimeUnit, text: string): Expiry {
  const amount = integerOf(text);
  return amount > 0n ? expiryOf(cell, unit, amount) : fail("invalid expire time");
}

function replace(cell: Cell, text: string, expiry?: Expiry): Reply {
  cell.setText(text);
  cell.setExpiry(expiry);
  return OK;
}

function set(cell: Cell, [text, ...words]: Args): Reply {
  const { flags, lifetime } = optionsOf(words, "keepttl", ["nx", "xx", "get"]);
  const expiry = lifetime && positiveExpiry(cell, ...lifetime);
  const old = flags.has("get") ? (cell.text ?? null) : undefined;
  if (flags.has(cell.exists ? "nx" : "xx")) return old ?? null;
  if (flags.has("keepttl")) cell.setText(text);
  else replace(cell, text, expiry);
  return old === undefined ? OK : old;
}

function setWithLifetime(unit: TimeUnit): KeyCommand {
  const command = write(4, (cell, [amount, text]) =>
    replace(cell, text, positiveExpiry(cell, unit, amount)),
  );
  return { ...command, overwrites: () => true };
}

function counter(arity: number, adds: (args: Args) => bigint): KeyCommand {
  const command = write(arity, (cell, args) => {
    const amount = adds(args);
    const sum = integerSum(integerOf(cell.text ?? "0"), amount);
    cell.setText(String(sum));
    return sum;
  });
  return { ...command, adds };
}

function negated(amount: bigint): bigint {
  return isInteger(-amount) ? -amount : fail("decrement would overflow");
}

const GET_RANGE = read(4, (cell, args) => {
  const [start, end] = [indexOf(args[0]), indexOf(args[1])];
  const text = cell.text ?? "";
  if (start < 0 && end < 0 && integerOf(args[0]) > integerOf(args[1])) return "";
  const positionOf = (index: number): number =>
    Math.max(0, index < 0 ? index + text.length : index);
  return text.slice(positionOf(start), positionOf(end) + 1);
});

export const SET: KeyCommand = {
  ...write(-3, set),
  overwrites: (args: readonly string[]) =>
    args.length === 1 || (args.length === 3 && /^[ep]x$/i.test(args[1] ?? "")),
};

export const STRING_COMMANDS: KeyCommands = {
  get: read(2, (cell) => cell.text ?? null),
  getdel: write(2, (cell) => {
    const text = cell.text ?? null;
    cell.delete();
    return text;
  }),
  getex: write(-2, (cell, args) => {
    const { flags, lifetime } = optionsOf(args, "persist", []);
    const text = cell.text;
    if (text === undefined) return null;
    if (lifetime !== undefined) cell.setExpiry(positiveExpiry(cell, ...lifetime));
    else if (flags.has("persist") && cell.expiry !== undefined) cell.setExpiry(undefined);
    return text;
  }),
  getrange: GET_RANGE,
  substr: GET_RANGE,
  getset: write(3, (cell, [text]) => {
    const old = cell.text ?? null;
    replace(cell, text);
    return old;
  }),
  set: SET,
  setex: setWithLifetime("ex"),
  psetex: setWithLifetime("px"),
  setnx: write(3, (cell, [text]) => {
    if (cell.exists) return 0;
    cell.setText(text);
    return 1;
  }),
  setrange: write(4, (cell, [given, part]) => {
    const offset = countOf(given);
    const text = cell.text ?? "";
    if (part === "") return text.length;
    checkValueSize(offset + part.length);
    cell.setText(
      text.slice(0, offset).padEnd(offset, "\0") + part + text.slice(offset + part.length),
    );
    return Math.max(text.length, offset + part.length);
  }),
  append: write(3, (cell, [part]) => {
    const text = (cell.text ?? "") + part;
    checkValueSize(text.length);
    cell.setText(text);
    return text.length;
  }),
  strlen: read(2, (cell) => cell.text?.length ?? 0),
  incr: counter(2, () => 1n),
  decr: counter(2, () => -1n),
  incrby: counter(3, ([amount]) => integerOf(amount)),
  decrby: counter(3, ([amount]) => negated(integerOf(amount))),
  incrbyfloat: write(3, (cell, [amount]) => {
    const sum = floatSum(cell.text ?? "0", amount);
    cell.setText(sum);
    return sum;
  }),
};
