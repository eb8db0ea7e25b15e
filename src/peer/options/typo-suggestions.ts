// Which known name a mistyped one is most like.

import type * as v from "valibot";

/** What of a schema says which keys it knows. */
interface Shape {
  readonly entries?: Readonly<Record<string, Shape>>;
  readonly wrapped?: Shape;
}

/** Of all pairs of letters in two names, so many have to be in both. */
const ALIKE = 0.5;

/** Of the keys that the schema knows where that key was found, the one that is most like it; undefined where none is. */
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

/** The one of these that is most like that name; undefined where none is. */
export function mostLike(name: string, known: readonly string[]): string | undefined {
  const [likeliest] = known
    .map((each) => ({ each, share: sharedPairs(name, each) }))
    .sort((a, b) => b.share - a.share);
  return likeliest !== undefined && likeliest.share >= ALIKE ? likeliest.each : undefined;
}

function entriesOf(shape: Shape | undefined): Shape["entries"] {
  return shape?.entries ?? shape?.wrapped?.entries;
}

/** The share of the pairs of letters that both names have. */
function sharedPairs(a: string, b: string): number {
  const [left, right] = [pairsOf(a), pairsOf(b)];
  const shared = left.filter((pair) => right.includes(pair)).length;
  return (2 * shared) / Math.max(1, left.length + right.length);
}

function pairsOf(name: string): string[] {
  const letters = name.toLowerCase();
  return Array.from(letters.slice(1), (letter, index) => `${letters[index]}${letter}`);
}
