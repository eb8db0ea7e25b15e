// Reads an application's input once, in one place: its getters may throw, or return another value the next
// time.

import * as v from "valibot";
import type { GossipError } from "./core/errors.js";
import { readGiven } from "./read-given.js";
import { likelyKey } from "./typo-suggestions.js";

/** A copy of options that fit the schema; the first that does not is told by `errorOf`, with what to do where nobody knows it. */
export function checkedOptions<const Schema extends v.GenericSchema>(
  schema: Schema,
  options: unknown,
  errorOf: (issue: v.BaseIssue<unknown>, advice: string) => GossipError,
): v.InferOutput<Schema> {
  const checked = readGiven("INVALID_OPTION", "the options", () => v.safeParse(schema, options));
  if (checked.success) return checked.output;
  // Where one is missing, and there is one that nobody knows, the name is mistyped.
  const unknown = checked.issues.find(({ expected }) => expected === "never");
  const likely = unknown && likelyKey(schema, unknown);
  const advice = likely === undefined ? "remove it, or check its spelling" : `is it ${likely}?`;
  throw errorOf(unknown ?? checked.issues[0], advice);
}

/**
 * Whether `value` has these methods. A getter that throws is taken for one: what it gives is called where
 * nothing that it does gets further.
 */
export function hasMethods(value: unknown, names: readonly string[]): boolean {
  if (typeof value !== "object" || value === null) return false;
  return names.every((name) => {
    try {
      return typeof Reflect.get(value, name) === "function";
    } catch {
      return true;
    }
  });
}
