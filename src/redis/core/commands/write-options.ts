// The options of SET and of the commands that were modelled on it.

import { failSyntax } from "../replies.js";
import {
  MILLISECONDS,
  SECONDS,
  type TimeUnit,
  UNIX_MILLISECONDS,
  UNIX_SECONDS,
} from "./lifetimes.js";

const TIME_UNITS: ReadonlyMap<string, TimeUnit> = new Map([
  ["ex", SECONDS],
  ["px", MILLISECONDS],
  ["exat", UNIX_SECONDS],
  ["pxat", UNIX_MILLISECONDS],
]);

/** The field that each option without a time sets. The options of one field exclude each other. */
const FIELD_OF = {
  nx: "condition",
  xx: "condition",
  ifeq: "condition",
  fnx: "fieldCondition",
  fxx: "fieldCondition",
  keepttl: "lifetime",
  persist: "lifetime",
  get: "reply",
} as const;

export type WriteOption = keyof typeof FIELD_OF;

export type WriteOptions = Record<(typeof FIELD_OF)[WriteOption], string | undefined> & {
  unit: TimeUnit | undefined;
  amount: string;
  /** The value after IFEQ. */
  expected: string | undefined;
};

/** Parses the words from `start` on. Each command allows a time, and the `allowed` options. */
export function writeOptionsOf(
  words: readonly string[],
  start: number,
  allowed: readonly WriteOption[],
): WriteOptions {
  const options: WriteOptions = {
    condition: undefined,
    fieldCondition: undefined,
    lifetime: undefined,
    reply: undefined,
    unit: undefined,
    amount: "",
    expected: undefined,
  };
  for (let at = start; at < words.length; at += 1) {
    const name = (words[at] as string).toLowerCase() as WriteOption;
    const unit = TIME_UNITS.get(name);
    if (unit === undefined && !allowed.includes(name)) failSyntax();
    const field = unit === undefined ? FIELD_OF[name] : "lifetime";
    if ((options[field] ?? name) !== name) failSyntax();
    options[field] = name;
    if (unit !== undefined) {
      options.unit = unit;
      options.amount = words[++at] ?? failSyntax();
    } else if (name === "ifeq")
      options.expected =
        options.expected === undefined ? (words[++at] ?? failSyntax()) : failSyntax();
  }
  return options;
}
