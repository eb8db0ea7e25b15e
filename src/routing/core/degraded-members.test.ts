import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import { DegradedMembers, withoutDegraded } from "./degraded-members.js";

const SICK = "sick:1";

function reportedBy(callers: Iterable<readonly [number, string]>): DegradedMembers {
  const degraded = new DegradedMembers();
  for (const [index, sign] of callers) {
    degraded.set(`caller:${index}`, { [SICK]: sign === "+" ? "ok" : "failed" });
  }
  return degraded;
}

test.each([
  ["", false],
  ["-", false],
  ["-+", false],
  ["--", true],
  ["--+", true],
  ["--++", false],
])(
  "a member counts as degraded only if at least two callers, and most of those reporting, report failed calls (reports: '%s', where - is a failure; degraded: %s)",
  (signs, isDegraded) => {
    expect(reportedBy([...signs].entries()).has(SICK)).toBe(isDegraded);
  },
);

test("DegradedMembers counts each caller once, ignores self-reports, and reports a member only when its degraded state changes", () => {
  const degraded = new DegradedMembers();
  const failed = { [SICK]: "failed" } as const;
  for (const caller of ["a:1", "a:1", SICK]) expect(degraded.set(caller, failed)).toEqual([]);
  expect(degraded.set("b:1", failed)).toEqual([SICK]);
  expect(degraded.set("b:1", failed)).toEqual([]);
  expect(degraded.set("a:1", undefined)).toEqual([SICK]);
  expect(["a:1", "b:1"].map((caller) => degraded.hasReportsOf(caller))).toEqual([false, true]);
});

test("whether a member is degraded does not depend on the order in which reports arrive", async () => {
  const signs = fc.array(fc.constantFrom("+", "-"), { minLength: 12, maxLength: 30 });
  await fc.assert(
    fc.property(signs, (all) => {
      const reversed = [...all.entries()].reverse();
      expect(reportedBy(reversed).has(SICK)).toBe(reportedBy(all.entries()).has(SICK));
    }),
  );
});

test("a caller publishes that its calls to a member succeed only if another caller has reported that member as failing", () => {
  expect(reportedBy([]).isWanted("a:1", SICK, "ok")).toBe(false);
  const degraded = reportedBy([..."-+"].entries());
  expect(degraded.isWanted("a:1", SICK, "ok")).toBe(true);
  expect(degraded.isWanted("caller:0", SICK, "ok")).toBe(false);
});

test.each([
  [950, true],
  [50, false],
])(
  "reports from fewer than 100 of a member's 1,000 callers are enough to decide whether it is degraded (the first %i callers see failures)",
  (failing, isDegraded) => {
    const degraded = new DegradedMembers();
    const spoken = new Map<string, CallOutcome>();
    for (let index = 0; index < 1_000; index += 1) {
      const [caller, outcome] = [`caller:${index}`, index < failing ? "failed" : "ok"] as const;
      if (!degraded.isWanted(caller, SICK, outcome)) continue;
      degraded.set(caller, { [SICK]: outcome });
      spoken.set(caller, outcome);
    }
    expect(degraded.has(SICK)).toBe(isDegraded);
    expect(spoken.size).toBeLessThan(100);
    for (const [caller, outcome] of spoken)
      expect(degraded.isWanted(caller, SICK, outcome)).toBe(true);
  },
);

test("withoutDegraded excludes degraded members, unless they are more than half of all members", () => {
  const [well, sick] = [{ health: "serving" }, { health: "degraded" }] as const;
  expect(withoutDegraded([well, sick])).toEqual([well]);
  expect(withoutDegraded([well, sick, sick])).toEqual([well, sick, sick]);
});
