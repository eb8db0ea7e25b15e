import { describe, expect, test } from "vitest";
import { type ProbeReport, pairs, type ReachMap, reachState, troubles } from "./reach.js";

/** Builds the members' reachability reports. `{ a: { b: true } }` means that `a` reports that it reaches `b`. */
function reach(told: Record<string, Record<string, boolean> | undefined>): ReachMap {
  return new Map(
    Object.entries(told).map(([from, reached]): [string, ProbeReport] => [
      from,
      {
        hasAnswered: reached !== undefined,
        reached: new Map(
          Object.entries(reached ?? {}).map(([to, isOk]) => [to, { isOk, roundTripMs: undefined }]),
        ),
      },
    ]),
  );
}

describe("reachability between two members", () => {
  const map = reach({
    a: { b: false, c: false, d: true },
    b: { a: true },
    c: { a: false },
    e: undefined,
  });

  test.each([
    ["a", "d", "ok"],
    ["a", "b", "one-way"],
    ["a", "c", "cut"],
    ["c", "b", "none"],
    ["e", "a", "silent"],
    ["x", "a", "none"],
  ])(
    'the dashboard classifies the reachability from member %s to member %s as "%s", based on the members\' probe reports',
    (from, to, state) => {
      expect(reachState(map, from, to)).toBe(state);
    },
  );
});

test("the dashboard lists each pair of members only once, whether both members probe each other or only one probes the other", () => {
  const found = pairs(reach({ a: { b: true, c: true }, b: { a: true } }));
  expect(found).toEqual([
    { from: "a", to: "b", there: "ok", back: "ok" },
    { from: "a", to: "c", there: "ok", back: "none" },
  ]);
});

test("the dashboard lists links that work in only one direction before links that fail in both", () => {
  const map = reach({ a: { b: true, c: false, d: true }, c: { a: false }, d: { a: false } });
  expect(troubles(pairs(map))).toEqual([
    { type: "one-way", from: "d", to: "a" },
    { type: "cut", from: ["a"], to: "c" },
    { type: "cut", from: ["c"], to: "a" },
  ]);
});

test("the dashboard groups failed links by their unreachable target, and lists first the target that the most members cannot reach", () => {
  const map = reach({ a: { c: false, d: false }, b: { d: false } });
  expect(troubles(pairs(map))).toEqual([
    { type: "cut", from: ["a", "b"], to: "d" },
    { type: "cut", from: ["a"], to: "c" },
  ]);
});
