// Decides what a sender transmits for a value that passed its schema. The receiver validates again, so the
// schema's output can be sent only if that second pass gives the same output.

import { isDeepStrictEqual } from "node:util";

/**
 * The values to try in place of the input, best first: the output itself, and for schemas that also transform,
 * the input without the fields that the schema strips. Empty if the schema changed nothing.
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
