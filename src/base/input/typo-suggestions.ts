// Suggests the known name that is closest to a mistyped one.

import leven from "leven";
import type * as v from "valibot";

/** The part of a valibot schema that lists an object's keys. */
interface Shape {
  readonly entries?: Readonly<Record<string, Shape>>;
  readonly wrapped?: Shape;
}

/** The largest edit distance, as a share of the longer name's length, at which a known name is suggested. */
const MAX_DIFFERENCE = 0.5;

/**
 * Returns the schema key that is most similar to the issue's unknown key, at the same nesting level. Returns undefined
 * if no key is similar enough.
 */
export function likelyKey(
  schema: v.GenericSchema,
  issue: v.BaseIssue<unknown>,
): string | undefined {
  const path = (issue.path ?? []).map(({ key }) => String(key));
  const name = path.pop() ?? "";
  let shape: Shape | undefined = schema as Shape;
  for (const key of path) shape = entriesOf(shape)?.[key];
  return mostLike(name, Object.keys(entriesOf(shape) ?? {}));
}

/** The entry of `known` that is closest to `name`; undefined if none is close. */
export function mostLike(
  name: string,
  known: readonly string[],
  maxDifference = MAX_DIFFERENCE,
): string | undefined {
  const difference = (each: string): number =>
    leven(name.toLowerCase(), each.toLowerCase()) / Math.max(name.length, each.length);
  const close = known.filter((each) => difference(each) <= maxDifference);
  return close.sort((a, b) => difference(a) - difference(b))[0];
}

function entriesOf(shape: Shape | undefined): Shape["entries"] {
  return shape?.entries ?? shape?.wrapped?.entries;
}
