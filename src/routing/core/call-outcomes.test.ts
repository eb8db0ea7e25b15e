import { expect, test } from "vitest";
import { CallOutcomes } from "./call-outcomes.js";
import { OUTCOME_KEPT_MS } from "./routing-timing.js";

test.each([
  ["-", "failed", [0]],
  ["+-", "ok", [0]],
  ["++++++--", "ok", [0]],
  ["++++++---", "failed", [0, 8]],
  ["--------+++", "ok", [0, 10]],
])(
  "a peer rates a member by the majority of its latest calls: the sequence %s (+ is a success, - a failure) gives the rating %s",
  (calls, result, changedBy) => {
    const outcomes = new CallOutcomes();
    const changes = [...calls].flatMap((call, index) =>
      outcomes.add("a:1", call === "+" ? "ok" : "failed", index) ? index : [],
    );
    expect(changes).toEqual(changedBy);
    expect([...outcomes.results(100)]).toEqual([["a:1", result]]);
  },
);

test("a peer forgets whether its calls to a member succeeded, either OUTCOME_KEPT_MS after the last call or when forget() is called", () => {
  const outcomes = new CallOutcomes();
  for (const address of ["a:1", "b:1"]) outcomes.add(address, "failed", 5);
  outcomes.forget("b:1");
  expect([...outcomes.results(4 + OUTCOME_KEPT_MS)]).toEqual([["a:1", "failed"]]);
  expect([...outcomes.results(5 + OUTCOME_KEPT_MS)]).toEqual([]);
});
