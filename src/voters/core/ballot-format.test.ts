import { expect, test } from "vitest";
import { ballot as ballotOf, list, voters } from "../../../test/support/voters/builders.js";
import { ballotIn, fieldsOfBallot, listIn, resolved } from "./ballot-format.js";
import { nameOf } from "./voter-list.js";

/** A ballot as voter file 1 and the registry have it. */
const FIELDS = JSON.parse(`[["a","10.0.0.1:7946",5,7],true,"x",
  [9,2,"a",[["a","10.0.0.1:7946",5,7]],[["b","10.0.0.2:7946",6,0]],[],"x",""],
  [],2,"a",[["b","witnessed"]],[]]`);

test("a stored ballot is read and written unchanged", () => {
  const ballot = resolved(ballotIn(FIELDS), new Map());
  expect(ballot).toMatchObject({
    list: { number: 2, silent: [{ id: "b" }] },
    ends: { b: "witnessed" },
  });
  expect(fieldsOfBallot(ballot, () => false)).toEqual(FIELDS);
});

test("a ballot that only names its list is unreadable until that list has arrived", () => {
  const ballot = resolved(ballotIn(FIELDS), new Map());
  const entry = ballotIn(fieldsOfBallot(ballot, () => true));
  expect(resolved(entry, new Map())).toBeUndefined();
  expect(resolved(entry, new Map([[entry.list, ballot.list]]))).toEqual(ballot);
});

test("a ballot without a list keeps its proposals and its awaited members", () => {
  const ballot = ballotOf("a", { applies: false, proposals: [list("ab")], awaited: voters("b") });
  expect(resolved(ballotIn(fieldsOfBallot(ballot, () => false)), new Map())).toEqual(ballot);
});

test("a named proposal must arrive too, unless it has been replaced", () => {
  const [agreed, proposal] = [list("a"), list("ab", { number: 2 })];
  const entry = ballotOf("a", { list: agreed, proposals: [nameOf(proposal)] });
  expect(resolved(entry, new Map())).toBeUndefined();
  expect(resolved(entry, new Map([[nameOf(proposal), proposal]])).proposals).toEqual([proposal]);
  expect(resolved(entry, new Map(), () => true)).toMatchObject({ list: agreed, proposals: [] });
});

test.each([
  ["is no array", null],
  ["is empty", []],
  ["has an inherited name as its id", FIELDS.with(0, ["__proto__", "a:1", 1, 1])],
  ["has a number as its id", FIELDS.with(0, [1, "a:1", 1, 1])],
  ["has no address", FIELDS.with(0, ["a", null, 1, 1])],
  ["has a fractional generation", FIELDS.with(0, ["a", "a:1", 1.5, 1])],
  ["has text as its directory", FIELDS.with(0, ["a", "a:1", 1, "1"])],
  ["has no arbiter", FIELDS.with(2, null)],
  ["has signed a negative number", FIELDS.with(5, -1)],
  ["has signed too high a number", FIELDS.with(5, 2 ** 53 + 2)],
  ["has signed for no proposer", FIELDS.with(6, null)],
])("a ballot that %s is ignored", (_, fields) => expect(ballotIn(fields)).toBeUndefined());

test("a data directory's id may be as high as 2 ** 53", () => {
  expect(ballotIn(FIELDS.with(0, ["a", "a:1", 1, 2 ** 53])).voter.directory).toBe(2 ** 53);
});

test.each([
  ["origin", 0],
  ["number", 1],
  ["proposer", 2],
  ["arbiter", 6],
  ["via", 7],
])("a list without its %s is ignored", (_, index) => {
  expect(listIn(FIELDS[3].with(index, null))).toBeUndefined();
});

test("malformed proposals, ends and awaited members are left out of a ballot", () => {
  const ends = [["b", "asleep"], ["toString", "presumed"], ["c", "presumed"], 5];
  const entry = ballotIn(
    FIELDS.with(4, [5])
      .with(7, ends)
      .with(8, [["b"]]),
  );
  expect([entry.proposals, entry.ends, entry.awaited]).toEqual([[], { c: "presumed" }, []]);
});

test("only the first 64 proposals of a ballot are read", () => {
  expect(ballotIn(FIELDS.with(4, Array(65).fill(FIELDS[3]))).proposals).toHaveLength(64);
});
