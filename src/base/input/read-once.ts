// Validates and copies an object from the application, and reads each property only once. The object's getters may
// throw, or return a different value on a second read.

import * as v from "valibot";
import type { GossipError } from "../core/errors.js";
import { readGiven } from "./read-given.js";
import { likelyKey } from "./typo-suggestions.js";

/**
 * Validates the options against the schema, and returns a copy. If validation fails, it picks one of the schema's
 * issues, passes it to `errorOf`, and throws the returned error. `errorOf` also receives `advice`, a hint on how to fix
 * an unknown option.
 */
export function checkedOptions<const Schema extends v.GenericSchema>(
  schema: Schema,
  options: unknown,
  errorOf: (issue: v.BaseIssue<unknown>, advice: string) => GossipError,
): v.InferOutput<Schema> {
  const checked = readGiven("INVALID_OPTION", "the options", () => v.safeParse(schema, options));
  if (checked.success) return checked.output;
  // Report an unknown option before any other issue. If a required option is also missing, the unknown one is probably
  // a misspelling of it.
  const unknown = checked.issues.find(({ expected }) => expected === "never");
  const likely = unknown && likelyKey(schema, unknown);
  const advice = likely === undefined ? "remove it, or check its spelling" : `is it ${likely}?`;
  throw errorOf(unknown ?? checked.issues[0], advice);
}

/**
 * Whether `value` has a method for each of `names`. A property whose getter throws counts as a method, because the code
 * that later calls the method catches exceptions.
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
