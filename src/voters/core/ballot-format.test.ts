import { expect, test } from "vitest";
import { ballotIn, fieldsOfBallot, resolved } from "./ballot-format.js";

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

test.each(
  [null, [], FIELDS.with(0, ["__proto__", "a:1", 1, 1]), FIELDS.with(5, -1)].map((each) => [each]),
)("a malformed ballot is ignored: %#", (fields) => expect(ballotIn(fields)).toBeUndefined());
