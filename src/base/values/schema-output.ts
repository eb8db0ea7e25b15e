// Decides what a sender transmits for a value that passed its schema. The receiver validates again, so the schema's
// output can be sent only if validating that output yields the same output again.

import { isDeepStrictEqual } from "node:util";

/**
 * Given a value (`input`) and its schema's `output`, returns the values that could be sent in place of the input, best
 * first. The first is the output. The second, for schemas that also transform values, is the input without the fields
 * that the schema strips. Returns an empty list if the schema changed nothing.
 */
export function replacementsOf(input: unknown, output: unknown): readonly unknown[] {
  const hasToJson = isRecord(input) && typeof input["toJSON"] === "function";
  return !hasToJson && isSameOutput(input, output) ? [] : [output, pruned(input, output)];
}

/** Deep equality that ignores what JSON ignores: the prototypes of records, and properties that are undefined. */
export function isSameOutput(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, index) => isSameOutput(item, b[index]));
  }
  if (!isRecord(a) || !isRecord(b)) return isDeepStrictEqual(a, b);
  return (
    Object.keys(a).every((key) => isSameOutput(a[key], b[key])) &&
    Object.keys(b).every((key) => Object.hasOwn(a, key) || b[key] === undefined)
  );
}

function pruned(input: unknown, output: unknown): unknown {
  if (Array.isArray(input) && Array.isArray(output)) {
    return input.map((item, index) => pruned(item, output[index]));
  }
  if (!isRecord(input) || !isRecord(output)) return input;
  const kept = Object.keys(input).filter((key) => Object.hasOwn(output, key));
  return Object.fromEntries(kept.map((key) => [key, pruned(input[key], output[key])]));
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === "[object Object]";
}
