// Suggests the known name that is closest to a mistyped one.

import type * as v from "valibot";

/** The part of a valibot schema that lists an object's keys. */
interface Shape {
  readonly entries?: Readonly<Record<string, Shape>>;
  readonly wrapped?: Shape;
}

/**
 * The minimum similarity for suggesting a known name in place of a mistyped one. Similarity is the fraction of adjacent
 * letter pairs that the two names share.
 */
const MIN_SIMILARITY = 0.5;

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
export function mostLike(name: string, known: readonly string[]): string | undefined {
  const [likeliest] = known
    .map((each) => ({ each, share: sharedPairs(name, each) }))
    .sort((a, b) => b.share - a.share);
  return likeliest !== undefined && likeliest.share >= MIN_SIMILARITY ? likeliest.each : undefined;
}

function entriesOf(shape: Shape | undefined): Shape["entries"] {
  return shape?.entries ?? shape?.wrapped?.entries;
}

/**
 * The similarity of two names from 0 to 1: the share of letter pairs that they have in common (the Dice coefficient).
 */
function sharedPairs(a: string, b: string): number {
  const [left, right] = [pairsOf(a), pairsOf(b)];
  const shared = left.filter((pair) => right.includes(pair)).length;
  return (2 * shared) / Math.max(1, left.length + right.length);
}

function pairsOf(name: string): string[] {
  const letters = name.toLowerCase();
  return Array.from(letters.slice(1), (letter, index) => `${letters[index]}${letter}`);
}
