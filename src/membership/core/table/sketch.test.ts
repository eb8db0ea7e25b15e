// Tests set reconciliation with sketches (rateless invertible Bloom lookup tables): enough coded symbols decode exactly
// the difference of two sets, too few decode nothing, and forged symbols cause neither an endless loop nor an
// exception.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { testEach } from "../../../../test/support/test-sets.js";
import type { Random } from "../../../base/core/random.js";
import {
  type CodedSymbol,
  checkOf,
  type Difference,
  differenceOf,
  Sketch,
  type SketchItem,
} from "./sketch.js";

function itemOf(high: number, low: number): SketchItem {
  return { high, low, check: checkOf(high, low) };
}

function randomItems(count: number, random: Random): SketchItem[] {
  const word = () => Math.floor(random() * 2 ** 32) | 0;
  return Array.from({ length: count }, () => itemOf(word(), word()));
}

function sketchOf(items: Iterable<SketchItem>, length: number): Sketch {
  const sketch = new Sketch(length);
  for (const item of items) sketch.add(item);
  return sketch;
}

function namesOf(items: readonly SketchItem[]): string[] {
  return items.map(({ high, low, check }) => `${high}:${low}:${check}`).sort();
}

function decode(
  ours: readonly SketchItem[],
  theirs: readonly SketchItem[],
  length: number,
): Difference | undefined {
  return differenceOf(sketchOf(ours, length).symbols, sketchOf(theirs, length).symbols);
}

/** Returns the smallest number of coded symbols from which a random set difference of this size can be decoded. */
function symbolsNeeded(difference: number, random: Random): number {
  const items = randomItems(difference, random);
  const half = items.splice(0, difference >> 1);
  const longest = 4 * difference + 64;
  const [ours, theirs] = [sketchOf(half, longest), sketchOf(items, longest)];
  let length = 1;
  while (
    differenceOf(ours.symbols.slice(0, length), theirs.symbols.slice(0, length)) === undefined
  ) {
    if (length === longest) throw new Error(`${longest} symbols are too few for ${difference}`);
    length += 1;
  }
  return length;
}

const words = fc.oneof(fc.constantFrom(0, 1, -1), fc.integer());
const items = fc.tuple(words, words).map(([high, low]) => itemOf(high, low));
const sets = fc.uniqueArray(items, {
  selector: ({ high, low }) => `${high}:${low}`,
  maxLength: 60,
});

describe("decoding two set-reconciliation sketches with enough symbols", () => {
  test("two sufficiently long set-reconciliation sketches decode to the exact difference of their sets, however large the intersection", async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat(60), fc.nat(60), fc.nat(3_000), (seed, some, more, shared) => {
        const all = randomItems(60, seededRandom(seed));
        const both = randomItems(shared, seededRandom(~seed));
        const [begin, end] = [Math.min(some, more), Math.max(some, more)];
        const [ours, theirs] = [all.slice(0, end), all.slice(begin)];
        const difference = decode([...both, ...ours], [...theirs, ...both], 256);
        if (difference === undefined) throw new Error("256 symbols are too few for 60");
        expect(namesOf(difference.ours)).toEqual(namesOf(all.slice(0, begin)));
        expect(namesOf(difference.theirs)).toEqual(namesOf(all.slice(end)));
      }),
      { numRuns: 60 },
    );
  });

  test("set-reconciliation sketches of equal sets decode to an empty difference, even at length 1", () => {
    const both = randomItems(1_000, seededRandom(1));
    expect(decode(both, both.toReversed(), 1)).toEqual({ ours: [], theirs: [] });
    expect(decode([], [], 64)).toEqual({ ours: [], theirs: [] });
  });

  test("two set-reconciliation sketches of different lengths are decoded from their common prefix", () => {
    const [one, two] = randomItems(2, seededRandom(2));
    if (one === undefined || two === undefined) throw new Error("there are two");
    const difference = differenceOf(sketchOf([one], 8).symbols, sketchOf([two], 64).symbols);
    expect(difference).toEqual({ ours: [one], theirs: [two] });
  });
});

test("set-reconciliation sketches that are too short decode to undefined, not to a partial difference", () => {
  const random = seededRandom(3);
  for (let round = 0; round < 100; round += 1) {
    const ours = randomItems(100, random);
    const difference = decode(ours, [], 64);
    // Each coded symbol yields at most one element, so 64 symbols cannot decode 100 elements.
    expect(difference).toBeUndefined();
  }
});

test("a set-reconciliation sketch is a prefix of any longer sketch of the same set", () => {
  const set = randomItems(200, seededRandom(4));
  const long = sketchOf(set, 512).symbols;
  for (const length of [1, 2, 63, 64, 500]) {
    expect(sketchOf(set, length).symbols).toEqual(long.slice(0, length));
  }
});

test("subtracting an element from a set-reconciliation sketch undoes adding it, and adding two sketches combines their elements", async () => {
  await fc.assert(
    fc.property(sets, sets, (stay, go) => {
      const sketch = sketchOf(go, 64);
      sketch.addSketch(sketchOf(stay, 64));
      for (const item of go) sketch.subtract(item);
      expect(sketch.symbols).toEqual(sketchOf(stay, 64).symbols);
    }),
  );
});

// The limits below come from measuring hundreds to thousands of set differences of each size. For the six sizes, 99% of
// the differences needed at most 1, 10, 32, 70, 171 and 471 coded symbols. A changed record counts as two elements: its
// old and its new version.
testEach({
  quick: [
    [1, 1, 1],
    [2, 3, 20],
    [10, 16, 40],
    [30, 46, 80],
    [100, 144, 190],
  ],
  slow: [[300, 422, 490]],
})(
  "decoding a set difference of %i elements needs a sketch of about %i coded symbols, and rarely more than %i",
  (size, typical, most) => {
    const random = seededRandom(size);
    const needed = Array.from({ length: 200 }, () => symbolsNeeded(size, random)).sort(
      (a, b) => a - b,
    );
    const median = needed[100] ?? 0;
    expect(median).toBeGreaterThanOrEqual(0.9 * typical);
    expect(median).toBeLessThanOrEqual(1.1 * typical);
    expect(needed[197]).toBeLessThanOrEqual(most);
  },
);

describe("a forged sketch", () => {
  const forged: fc.Arbitrary<CodedSymbol> = fc.oneof(
    fc.record({ high: words, low: words, check: words, count: words }),
    // Generate a forged coded symbol that appears to contain exactly one element, so that the decoder tries to extract
    // that element.
    fc.tuple(items, fc.constantFrom(1, -1)).map(([item, count]) => ({ ...item, count })),
  );

  test("decoding a forged set-reconciliation sketch terminates without throwing, and yields at most one element per coded symbol", async () => {
    await fc.assert(
      fc.property(sets, fc.array(forged, { maxLength: 128 }), (ours, symbols) => {
        const difference = differenceOf(sketchOf(ours, symbols.length).symbols, symbols);
        if (difference === undefined) return;
        const found = difference.ours.length + difference.theirs.length;
        expect(found).toBeLessThanOrEqual(symbols.length);
      }),
      { numRuns: 500 },
    );
  });

  test("a forged set-reconciliation sketch that repeats one element is rejected, and does not make the decoder loop", () => {
    const item = itemOf(5, 7);
    const symbols = Array.from({ length: 64 }, () => ({ ...item, count: 1 }));
    expect(differenceOf(symbols, new Sketch(64).symbols)).toBeUndefined();
  });

  test("a forged set-reconciliation sketch with an element at the wrong position is rejected", () => {
    const item = itemOf(5, 7);
    const symbols = sketchOf([item], 64).symbols.map((symbol) => ({ ...symbol }));
    const empty = symbols.find(({ count }) => count === 0);
    if (empty === undefined) throw new Error("an element is in few symbols");
    Object.assign(empty, item, { count: 1 });
    expect(differenceOf(symbols, new Sketch(64).symbols)).toBeUndefined();
  });

  test("a forged set-reconciliation sketch with a wrong checksum is rejected", () => {
    const symbols = sketchOf([itemOf(5, 7)], 64).symbols.map((symbol) => ({
      ...symbol,
      check: symbol.check ^ 1,
    }));
    expect(differenceOf(symbols, new Sketch(64).symbols)).toBeUndefined();
  });
});
