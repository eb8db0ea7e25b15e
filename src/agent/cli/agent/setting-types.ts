// The types that settings of an agent have: how each is written as a flag, as a variable and in the
// config file, and how its value is shown.

import { InvalidArgumentError } from "commander";
import { printable } from "gossip/internal/peer.js";
import * as v from "valibot";
import { DURATION_RULE, durationMsOf, pairOf } from "../arguments.js";
import { formatDuration } from "../output/output.js";

/** One setting: its flag, what it is for, and its type. */
export interface Setting<T> {
  /** As commander writes flags: `--name <value>`. */
  readonly flag: string;
  readonly description: string;
  /** Whether the flag can be given several times. */
  readonly isRepeatable: boolean;
  /** The values that it can have, for completion; undefined where they are not counted. */
  readonly choices: readonly string[] | undefined;
  /** Its value in the config file. */
  readonly schema: v.GenericSchema<unknown, T>;
  /** Its value as a flag, or each of its flags; throws InvalidArgumentError. */
  parse(texts: readonly string[]): T;
  /** The texts within a variable, which holds all in one. */
  split(text: string): readonly string[];
  /** For people. */
  show(value: T): string;
}

type Basics = Pick<Setting<unknown>, "flag" | "description">;

const QUOTED = "must be text: put it in quotes";
const COUNT = "must be a whole number from 1 on";
const DURATION = `must be ${DURATION_RULE}`;

/** What a text has to be. */
export interface TextCheck {
  isRight(text: string): boolean;
  readonly message: string;
  /** What to do about one that is nearly right. */
  hint?(text: string): string | undefined;
}

function textSchema({ isRight, message, hint }: TextCheck): v.GenericSchema<unknown, string> {
  const fault = ({ input }: { readonly input: string }): string => {
    return [message, hint?.(input)].filter((part) => part !== undefined).join("; ");
  };
  return v.pipe(v.string(QUOTED), v.check(isRight, fault));
}

/** Any text, or one that a check accepts. */
export function text(
  basics: Basics,
  check: TextCheck = { isRight: () => true, message: "" },
): Setting<string> {
  return single(basics, textSchema(check), printable);
}

/** One of a few words. */
export function choice<const T extends string>(basics: Basics, choices: readonly T[]): Setting<T> {
  const schema = v.picklist(choices, `must be one of ${choices.join(", ")}`);
  return { ...single<T>(basics, schema, (value) => value), choices };
}

/** A time span, in milliseconds. */
export function duration(basics: Basics): Setting<number> {
  const schema = v.pipe(
    v.string(DURATION),
    v.check((value) => durationMsOf(value) !== undefined, DURATION),
    v.transform((value) => durationMsOf(value) ?? 0),
  );
  return single(basics, schema, formatDuration);
}

/** A whole number. */
export function count(basics: Basics): Setting<number> {
  const schema = v.pipe(v.number(COUNT), v.integer(COUNT), v.minValue(1, COUNT));
  const setting = single(basics, schema, String);
  return {
    ...setting,
    parse: ([value = ""]) => parsed(schema, value === "" ? value : Number(value)),
  };
}

/** True where it is given. */
export function toggle(basics: Basics): Setting<boolean> {
  const schema = v.boolean("must be true or false");
  const setting = single<boolean>(basics, schema, String);
  const words = new Map(Object.entries({ true: true, 1: true, false: false, 0: false }));
  return { ...setting, parse: ([value = ""]) => parsed(schema, words.get(value)) };
}

/** Texts, each accepted by a check. */
export function list(basics: Basics, check: TextCheck): Setting<readonly string[]> {
  const item = textSchema(check);
  return {
    ...basics,
    isRepeatable: true,
    choices: undefined,
    schema: v.array(item, "must be a list"),
    parse: (texts) => texts.map((value) => parsed(item, value)),
    split: (value) => value.split(/[\s,]+/).filter((part) => part !== ""),
    show: (values) => values.map(printable).join(" "),
  };
}

/** `key=value`, several times. */
export function pairs<T>(
  basics: Basics,
  value: v.GenericSchema<unknown, T>,
  fromText: (text: string) => unknown,
): Setting<Readonly<Record<string, T>>> {
  return {
    ...basics,
    isRepeatable: true,
    choices: undefined,
    schema: record(value),
    parse: (texts) => {
      return Object.fromEntries(
        texts.map((each) => {
          const pair = pairOf(each);
          if (pair === undefined) throw new InvalidArgumentError("It must be key=value.");
          return [pair[0], parsed(value, fromText(pair[1]))];
        }),
      );
    },
    // A comma separates where a key follows; within a value it is a part of it.
    split: (all) => all.split(/,(?=[^,=]+=)/).filter((part) => part !== ""),
    show: (values) => {
      const entries = Object.entries(values);
      return entries.map(([key, each]) => printable(`${key}=${String(each)}`)).join(" ");
    },
  };
}

/** Keys with values; `v.record` would leave out those that objects have anyway, such as `constructor`. */
export function record<T>(
  value: v.GenericSchema<unknown, T>,
): v.GenericSchema<unknown, Readonly<Record<string, T>>> {
  const isObject = (input: unknown): input is object =>
    typeof input === "object" && input !== null && !Array.isArray(input);
  return v.pipe(
    v.custom<object>(isObject, "must be keys with values"),
    v.rawTransform(({ dataset, addIssue }) => {
      const input = dataset.value as Record<string, unknown>;
      const entries = Object.entries(input).map(([key, each]): readonly [string, T] | undefined => {
        const result = v.safeParse(value, each);
        if (result.success) return [key, result.output];
        const [{ message, expected, received }] = result.issues;
        const path = { type: "object", origin: "value", input, key, value: each } as const;
        addIssue({ message, expected: expected ?? "", received, input: each, path: [path] });
        return undefined;
      });
      return Object.fromEntries(entries.filter((entry) => entry !== undefined));
    }),
  );
}

/** The schema of text in the config file. */
export const TEXT_SCHEMA = v.string(QUOTED);

function single<T>(
  basics: Basics,
  schema: v.GenericSchema<unknown, T>,
  show: (value: T) => string,
): Setting<T> {
  return {
    ...basics,
    isRepeatable: false,
    choices: undefined,
    schema,
    parse: (texts) => parsed(schema, texts.at(-1)),
    split: (value) => [value],
    show,
  };
}

function parsed<T>(schema: v.GenericSchema<unknown, T>, value: unknown): T {
  const result = v.safeParse(schema, value);
  if (result.success) return result.output;
  throw new InvalidArgumentError(`It ${result.issues[0].message}.`);
}
