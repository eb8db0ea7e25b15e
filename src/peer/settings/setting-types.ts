// The types of settings. Flags, variables and config files all give text, and one schema reads it.

import * as v from "valibot";
import { GossipError } from "../../base/core/errors.js";
import { printable } from "../../base/printable-text.js";
import {
  DURATION_RULE,
  durationMsOf,
  durationText,
  itemsOf,
  pairOf,
  pairTextsOf,
  unquoted,
} from "../../base/typed-text.js";
import { shownValue } from "../security/secrets.js";

/** One setting: its flag, its purpose and its type. */
export interface Setting<T> {
  /** As commander writes flags: `--name <value>`. */
  readonly flag: string;
  readonly description: string;
  /** Whether the flag can be given several times. */
  readonly isRepeatable?: boolean;
  /** Whether only a variable may give it. */
  readonly isSecret?: boolean;
  /** Whether a shell reads it, so that its quotes have a meaning. */
  readonly keepsQuotes?: boolean;
  /** Its possible values, for completion. */
  readonly choices?: readonly string[];
  /** Reads a variable's text, or a config file's texts, lists and maps. */
  readonly schema: v.GenericSchema<unknown, T>;
  /** The schema's input, from the texts of its flags. */
  ofFlags(texts: readonly string[]): unknown;
  /** Formats a value for display. */
  show(value: T): string;
}

type Basics = Pick<Setting<unknown>, "flag" | "description" | "isSecret" | "keepsQuotes">;

/** Values of a table of settings; a missing one has its default. */
export type SettingValues<Table> = {
  readonly [K in keyof Table]?: (Table[K] extends Setting<infer T> ? T : never) | undefined;
};

/** Environment variables by name. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** What a text has to be. */
export interface TextCheck {
  /** Turns an accepted spelling into the strict one. */
  clean?(text: string): string;
  isRight(text: string): boolean;
  readonly message: string;
  /** Advice for a text that is nearly right. */
  hint?(text: string): string | undefined;
}

const ANY: TextCheck = { isRight: () => true, message: "" };
const DURATION = `must be ${DURATION_RULE}`;

/** A text that is not empty. */
export const NOT_EMPTY: TextCheck = {
  isRight: (value) => value !== "",
  message: "must not be empty",
};

/** Text as it was written. Decoding leaves U+FFFD for bytes of another encoding. */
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

/** Reads a text by a function that returns undefined for a wrong one. */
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

/** Any text, or one that a check accepts. */
export function text(basics: Basics, check: TextCheck = ANY): Setting<string> {
  return single(basics, textSchema(check), printable);
}

/** One of a few words, in any case. */
export function choice<const T extends string>(basics: Basics, choices: readonly T[]): Setting<T> {
  const read = (typed: string): T | undefined => {
    const word = typed.toLowerCase().replace(/^warning$/, "warn");
    return choices.find((each) => each === word);
  };
  const schema = readBy(read, `must be one of ${choices.join(", ")}`);
  return { ...single<T>(basics, schema, String), choices };
}

/** A time span, in milliseconds. */
export function duration(basics: Basics): Setting<number> {
  return single(basics, readBy(durationMsOf, DURATION), durationText);
}

/** `1.000` is refused, because it is a thousand in many locales. */
export function wholeNumberOf(typed: string, least: number): number | undefined {
  const value = /^$|\.\d{3}$/.test(typed) ? NaN : Number(typed.replace(/(?<=\d)_(?=\d)/g, ""));
  return Number.isInteger(value) && value >= least ? value : undefined;
}

/** The schema of a whole number. */
export function wholeNumber(least: number): v.GenericSchema<unknown, number> {
  return readBy(
    (typed) => wholeNumberOf(typed, least),
    `must be a whole number of at least ${least}, in plain digits`,
  );
}

/** A whole number from 1 on. */
export function count(basics: Basics): Setting<number> {
  return single(basics, wholeNumber(1), String);
}

export const SWITCH_SCHEMA: v.GenericSchema<unknown, boolean> = readBy((typed) => {
  if (/^(true|yes|y|on|1)$/i.test(typed)) return true;
  return /^(false|no|n|off|0)$/i.test(typed) ? false : undefined;
}, "must be true or false");

/** A switch. */
export function toggle(basics: Basics): Setting<boolean> {
  return single<boolean>(basics, SWITCH_SCHEMA, String);
}

/** Texts, each accepted by a check. One text may hold several. */
export function list(basics: Basics, check: TextCheck): Setting<readonly string[]> {
  return {
    ...basics,
    isRepeatable: true,
    schema: v.pipe(
      v.unknown(),
      v.transform((input) => (typeof input === "string" ? itemsOf(input) : input)),
      v.array(textSchema(check), "must be a list"),
    ),
    // An empty flag is an error, not an empty list.
    ofFlags: (texts) => texts.flatMap((each) => (each.trim() === "" ? each : itemsOf(each))),
    show: (values) => (basics.isSecret ? "[hidden]" : values.map(printable).join(" ")),
  };
}

/** Keys with values: a map, a list of `key=value`, or one text with several, which `split` separates. */
export function pairs<T>(
  basics: Basics,
  value: v.GenericSchema<unknown, T>,
  split: (text: string) => readonly string[] = pairTextsOf,
): Setting<Readonly<Record<string, T>>> {
  const asMap = (input: unknown): unknown => {
    const texts: unknown = typeof input === "string" ? split(input.trim()) : input;
    if (!Array.isArray(texts)) return input;
    const entries = texts.flatMap((each) => {
      const pair = typeof each === "string" ? pairOf(each) : undefined;
      return pair === undefined ? [] : [pair];
    });
    return entries.length === texts.length ? Object.fromEntries(entries) : input;
  };
  const shown = ([key, each]: readonly [string, T]): string => {
    return printable(`${key}=${/\s/.test(String(each)) ? JSON.stringify(each) : String(each)}`);
  };
  return {
    ...basics,
    isRepeatable: true,
    schema: v.pipe(v.unknown(), v.transform(asMap), record(value)),
    ofFlags: (texts) => (split === itemsOf ? texts.flatMap(itemsOf) : texts),
    show: (values) => Object.entries(values).map(shown).join(" "),
  };
}

/** Keys with values; `v.record` would leave out those that objects have anyway, such as `constructor`. */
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

function single<T>(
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

/** Reads a setting from its flags or its variable; throws an error that names `origin`. */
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
