// Tests which of two records about one peer takes precedence. It checks every pair of cases against a table, and the
// algebraic properties that make the arrival order of records irrelevant.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Claim, comparePrecedence, mergeClaims } from "./precedence.js";

type ClaimSource = Claim["source"];
type Row = readonly [
  version: number,
  source: ClaimSource,
  status: "live" | "deleted",
  name: string,
];

const MAX_INT32 = 2 ** 31 - 1;

/** Legacy member records, each with its source, in ascending order of precedence. */
const ASCENDING: readonly Row[] = [
  [0, "relayed", "live", ""],
  [0, "relayed", "live", "a"],
  [0, "relayed", "deleted", ""],
  [0, "relayed", "deleted", "a"],
  [0, "first-hand", "live", ""],
  [0, "first-hand", "live", "a"],
  [0, "first-hand", "deleted", ""],
  [0, "first-hand", "deleted", "a"],
  [1, "relayed", "live", "B"],
  // Names are compared by UTF-16 code units and not by locale, so capitals sort first.
  [1, "relayed", "live", "a"],
  [1, "relayed", "live", "a0"],
  [1, "relayed", "live", "ä"],
  [1, "relayed", "deleted", "a"],
  [1, "relayed", "deleted", "ä"],
  [1, "first-hand", "live", "a"],
  [1, "first-hand", "live", "ä"],
  [1, "first-hand", "deleted", "a"],
  [1, "first-hand", "deleted", "ä"],
  [MAX_INT32, "relayed", "live", ""],
  [MAX_INT32, "relayed", "deleted", ""],
  [MAX_INT32, "first-hand", "live", ""],
  [MAX_INT32, "first-hand", "deleted", ""],
];

function claimOf([version, source, status, name]: Row): Claim {
  const deleted = status === "deleted";
  return { source, record: { address: "10.0.0.1:7946", version, deleted, name } };
}

/** Generates member records with their source. Each field has only a few values, so that ties are common. */
const claims: fc.Arbitrary<Claim> = fc.record({
  source: fc.constantFrom<ClaimSource>("relayed", "first-hand"),
  record: fc.record({
    address: fc.constant("10.0.0.1:7946"),
    version: fc.oneof(fc.constantFrom(0, 1, 2, MAX_INT32), fc.nat(MAX_INT32)),
    deleted: fc.boolean(),
    name: fc.oneof(fc.constantFrom("", "a", "b"), fc.string({ unit: "grapheme", maxLength: 4 })),
  }),
});

describe("a table of legacy member records in ascending order of precedence", () => {
  for (const [index, row] of ASCENDING.entries()) {
    test(`the legacy record (${row.join(" ")}), at rank ${index} in the precedence order, beats every lower-ranked record and loses to every higher-ranked record`, () => {
      const signs = ASCENDING.map((other) =>
        Math.sign(comparePrecedence(claimOf(row), claimOf(other))),
      );
      const places = ASCENDING.map((_, place) => Math.sign(index - place));
      expect(signs).toEqual(places);
    });
  }

  test("merging two legacy records about one peer returns the record with the higher precedence", () => {
    for (const [index, row] of ASCENDING.entries()) {
      for (const [otherIndex, other] of ASCENDING.entries()) {
        const winner = index >= otherIndex ? row : other;
        expect(mergeClaims(claimOf(row), claimOf(other))).toEqual(claimOf(winner));
      }
    }
  });
});

describe("the precedence order", () => {
  test("two legacy records about one peer have equal precedence only if the records and their sources are equal", async () => {
    await fc.assert(
      fc.property(claims, claims, (a, b) => {
        const order = comparePrecedence(a, b);
        expect(order).not.toBeNaN();
        if (order === 0) expect(a).toEqual(b);
        else expect(a).not.toEqual(b);
      }),
    );
  });
});

describe("merging legacy member records", () => {
  test("merging legacy member records is idempotent", async () => {
    await fc.assert(
      fc.property(claims, claims, (a, b) => {
        expect(mergeClaims(a, a)).toEqual(a);
        const merged = mergeClaims(a, b);
        expect(mergeClaims(merged, b)).toEqual(merged);
      }),
    );
  });

  test("merging legacy member records gives the same result in any order of arrival", async () => {
    const shuffled = fc
      .array(claims, { minLength: 1, maxLength: 8 })
      .chain((list) =>
        fc.tuple(fc.constant(list), fc.shuffledSubarray(list, { minLength: list.length })),
      );
    await fc.assert(
      fc.property(shuffled, ([list, reordered]) => {
        expect(reordered.reduce(mergeClaims)).toEqual(list.reduce(mergeClaims));
      }),
    );
  });
});
