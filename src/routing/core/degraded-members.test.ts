import fc from "fast-check";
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
])("callers that report '%s' degrade a member: %s", (signs, isDegraded) => {
  expect(reportedBy([...signs].entries()).has(SICK)).toBe(isDegraded);
});

test("a caller has one vote, a member has none about itself, and each change is reported once", () => {
  const degraded = new DegradedMembers();
  const failed = { [SICK]: "failed" } as const;
  for (const caller of ["a:1", "a:1", SICK]) expect(degraded.set(caller, failed)).toEqual([]);
  expect(degraded.set("b:1", failed)).toEqual([SICK]);
  expect(degraded.set("b:1", failed)).toEqual([]);
  expect(degraded.set("a:1", undefined)).toEqual([SICK]);
  expect(["a:1", "b:1"].map((caller) => degraded.hasReportsOf(caller))).toEqual([false, true]);
});

test("the order in which reports come does not matter", () => {
  const signs = fc.array(fc.constantFrom("+", "-"), { minLength: 12, maxLength: 30 });
  fc.assert(
    fc.property(signs, (all) => {
      const reversed = [...all.entries()].reverse();
      expect(reportedBy(reversed).has(SICK)).toBe(reportedBy(all.entries()).has(SICK));
    }),
  );
});

test("a caller reports ok only to counter another caller's failure report", () => {
  expect(reportedBy([]).isWanted("a:1", SICK, "ok")).toBe(false);
  const degraded = reportedBy([..."-+"].entries());
  expect(degraded.isWanted("a:1", SICK, "ok")).toBe(true);
  expect(degraded.isWanted("caller:0", SICK, "ok")).toBe(false);
});

test.each([
  [950, true],
  [50, false],
])("few callers need to report when %i of 1,000 fail and report first", (failing, isDegraded) => {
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
});

test("degraded members are excluded as long as they are at most half of all", () => {
  const [well, sick] = [{ health: "serving" }, { health: "degraded" }] as const;
  expect(withoutDegraded([well, sick])).toEqual([well]);
  expect(withoutDegraded([well, sick, sick])).toEqual([well, sick, sick]);
});
