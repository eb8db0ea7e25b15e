// The value types of settings. Flags, environment variables and config files all supply text, so each type has one
// schema that parses all three.

import * as v from "valibot";
import { GossipError } from "../../base/core/errors.js";
import {
  DURATION_RULE,
  durationMsOf,
  durationText,
  itemsOf,
  pairOf,
  pairTextsOf,
  unquoted,
} from "../../base/input/typed-text.js";
import { printable } from "../../base/printable-text.js";
import { shownValue } from "../security/secrets.js";

/** The definition of one setting: its command-line flag, its description, and how its value is parsed and displayed. */
export interface Setting<T> {
  /** The flag in commander's syntax: `--name <value>`. */
  readonly flag: string;
  readonly description: string;
  /** Whether the flag can be given several times. */
  readonly isRepeatable?: boolean;
  /** Whether the value is a secret, which may be given only in an environment variable. */
  readonly isSecret?: boolean;
  /**
   * Whether the parser keeps quotes around an environment variable's value. Set it for a value that is passed to a
   * shell.
   */
  readonly keepsQuotes?: boolean;
  /** The allowed values, for shell completion. */
  readonly choices?: readonly string[];
  /** Parses the text of an environment variable, or a string, list or map from a config file. */
  readonly schema: v.GenericSchema<unknown, T>;
  /** Converts the arguments of all occurrences of the flag into the input of `schema`. */
  ofFlags(texts: readonly string[]): unknown;
  /** Formats a value for display. */
  show(value: T): string;
}

type Basics = Pick<Setting<unknown>, "flag" | "description" | "isSecret" | "keepsQuotes">;

/** The parsed values of a table of settings. A setting that is missing takes its default. */
export type SettingValues<Table> = {
  readonly [K in keyof Table]?: (Table[K] extends Setting<infer T> ? T : never) | undefined;
};

/** Environment variables by name. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** A validation rule for a text setting. */
export interface TextCheck {
  /** Normalises an accepted spelling to the canonical one, before validation. */
  clean?(text: string): string;
  isRight(text: string): boolean;
  readonly message: string;
  /** Returns extra advice for an invalid text that is nearly valid. */
  hint?(text: string): string | undefined;
}

const ANY: TextCheck = { isRight: () => true, message: "" };
const DURATION = `must be ${DURATION_RULE}`;

export const NOT_EMPTY: TextCheck = {
  isRight: (value) => value !== "",
  message: "must not be empty",
};

/** Accepts any string without U+FFFD. That character appears when text in another encoding is decoded as UTF-8. */
export const TEXT_SCHEMA: v.GenericSchema<unknown, string> = v.pipe(
  v.string("must be text: put it in quotes"),
  v.check((value) => !value.includes("\ufffd"), "must be UTF-8: save it in that encoding"),
);

function textSchema(check: TextCheck): v.GenericSchema<unknown, string> {
  const { clean = String, isRight, message, hint } = check;
  const fault = ({ input }: { readonly input: string }): string => {
    return [message, hint?.(input.trim())].filter((part) => part !== undefined).join("; ");
  };
  return v.pipe(
    TEXT_SCHEMA,
    v.check((value) => isRight(clean(value.trim())), fault),
    v.transform((value) => clean(value.trim())),
  );
}

/** Builds a schema from a parser function, which returns undefined for invalid text. */
export function readBy<T>(
  read: (text: string) => T | undefined,
  message: string,
): v.GenericSchema<unknown, T> {
  return v.pipe(
    v.string(message),
    v.check((value) => read(value.trim()) !== undefined, message),
    v.transform((value) => read(value.trim()) as T),
  );
}

/** Defines a text setting, optionally validated by `check`. */
export function text(basics: Basics, check: TextCheck = ANY): Setting<string> {
  return single(basics, textSchema(check), printable);
}

/** Defines a setting whose value is one of `choices`, matched case-insensitively. */
export function choice<const T extends string>(basics: Basics, choices: readonly T[]): Setting<T> {
  const read = (typed: string): T | undefined => {
    const word = typed.toLowerCase().replace(/^warning$/, "warn");
    return choices.find((each) => each === word);
  };
  const schema = readBy(read, `must be one of ${choices.join(", ")}`);
  return { ...single<T>(basics, schema, String), choices };
}

/** Defines a duration setting, whose value is parsed to milliseconds. */
export function duration(basics: Basics): Setting<number> {
  return single(basics, readBy(durationMsOf, DURATION), durationText);
}

/**
 * Parses an integer of at least `least`, or returns undefined. `1.000` is rejected, because it means a thousand in many
 * locales.
 */
export function wholeNumberOf(typed: string, least: number): number | undefined {
  const value = /^$|\.\d{3}$/.test(typed) ? NaN : Number(typed.replace(/(?<=\d)_(?=\d)/g, ""));
  return Number.isInteger(value) && value >= least ? value : undefined;
}

export function wholeNumber(least: number): v.GenericSchema<unknown, number> {
  return readBy(
    (typed) => wholeNumberOf(typed, least),
    `must be a whole number of at least ${least}, in plain digits`,
  );
}

/** Defines a setting whose value is a positive integer. */
export function count(basics: Basics): Setting<number> {
  return single(basics, wholeNumber(1), String);
}

export const SWITCH_SCHEMA: v.GenericSchema<unknown, boolean> = readBy((typed) => {
  if (/^(true|yes|y|on|1)$/i.test(typed)) return true;
  return /^(false|no|n|off|0)$/i.test(typed) ? false : undefined;
}, "must be true or false");

/** Defines a boolean setting. */
export function toggle(basics: Basics): Setting<boolean> {
  return single<boolean>(basics, SWITCH_SCHEMA, String);
}

/** Defines a list setting whose items are validated by `check`. A single flag or variable may contain several items. */
export function list(basics: Basics, check: TextCheck): Setting<readonly string[]> {
  return {
    ...basics,
    isRepeatable: true,
    schema: v.pipe(
      v.unknown(),
      v.transform((input) => (typeof input === "string" ? itemsOf(input) : input)),
      v.array(textSchema(check), "must be a list"),
    ),
    // Keep an empty flag value as an item, so that validation rejects it instead of accepting an empty list.
    ofFlags: (texts) => texts.flatMap((each) => (each.trim() === "" ? each : itemsOf(each))),
    show: (values) => (basics.isSecret ? "[hidden]" : values.map(printable).join(" ")),
  };
}

/**
 * Defines a setting of key-value pairs. It accepts a map, a list of `key=value` strings, or a single string that
 * `split` divides into such a list. Of a repeated key, the last value counts, unless `refusesRepeats` is set.
 */
export function pairs<T>(
  { refusesRepeats = false, ...basics }: Basics & { readonly refusesRepeats?: boolean },
  value: v.GenericSchema<unknown, T>,
  split: (text: string) => readonly string[] = pairTextsOf,
): Setting<Readonly<Record<string, T>>> {
  const asMap = v.rawTransform(({ dataset: { value: input }, addIssue }): unknown => {
    const texts: unknown = typeof input === "string" ? split(input.trim()) : input;
    if (!Array.isArray(texts)) return input;
    const entries = texts.flatMap((each) => {
      const pair = typeof each === "string" ? pairOf(each) : undefined;
      return pair === undefined ? [] : [pair];
    });
    const keys = refusesRepeats ? entries.map(([key]) => key) : [];
    const repeated = keys.find((key, index) => keys.indexOf(key) < index);
    if (repeated !== undefined)
      addIssue({ message: `names ${printable(repeated)} twice: give it one value` });
    return entries.length === texts.length ? Object.fromEntries(entries) : input;
  });
  const shown = ([key, each]: readonly [string, T]): string => {
    return printable(`${key}=${/\s/.test(String(each)) ? JSON.stringify(each) : String(each)}`);
  };
  return {
    ...basics,
    isRepeatable: true,
    schema: v.pipe(v.unknown(), asMap, record(value)),
    ofFlags: (texts) => (split === itemsOf ? texts.flatMap(itemsOf) : texts),
    show: (values) => Object.entries(values).map(shown).join(" "),
  };
}

/**
 * A schema for an object of key-value pairs. Use it instead of `v.record`, which drops keys that have the name of an
 * inherited property, such as `constructor`.
 */
export function record<T>(
  value: v.GenericSchema<unknown, T>,
): v.GenericSchema<unknown, Readonly<Record<string, T>>> {
  const isObject = (input: unknown): input is object =>
    typeof input === "object" && input !== null && !Array.isArray(input);
  return v.pipe(
    v.custom<object>(isObject, "must be keys with values, like key=value"),
    v.rawTransform(({ dataset, addIssue }) => {
      const input = dataset.value as Record<string, unknown>;
      const entries = Object.entries(input).map(([key, each]): readonly [string, T] | undefined => {
        const result = v.safeParse(value, each);
        if (result.success) return [key, result.output];
        const [{ message, expected, received, path: inner = [] }] = result.issues;
        const path = { type: "object", origin: "value", input, key, value: each } as const;
        addIssue({
          message,
          expected: expected ?? "",
          received,
          input: each,
          path: [path, ...inner],
        });
        return undefined;
      });
      return Object.fromEntries(entries.filter((entry) => entry !== undefined));
    }),
  );
}

export function single<T>(
  basics: Basics,
  schema: v.GenericSchema<unknown, T>,
  show: (value: T) => string,
): Setting<T> {
  return { ...basics, schema, ofFlags: (texts) => texts.at(-1), show };
}

/** The name of a setting's environment variable. */
export function variableOf(key: string): string {
  return `GOSSIP_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
}

/**
 * Parses a setting from the values of its command-line flags, or from the text of its environment variable. If the
 * value is invalid, throws an error that names `origin`, the flag or variable.
 */
export function parseSetting<T>(
  key: string,
  setting: Setting<T>,
  given: string | readonly string[],
  origin: string,
): T {
  const ofVariable = (typed: string): string => (setting.keepsQuotes ? typed : unquoted(typed));
  const input = typeof given === "string" ? ofVariable(given) : setting.ofFlags(given);
  const result = v.safeParse(setting.schema, input);
  if (result.success) return result.output;
  const shown = shownValue(key, JSON.stringify([given].flat().join(" ")));
  throw new GossipError("INVALID_OPTION", `${origin} ${result.issues[0].message} (it is ${shown})`);
}
