// Tests of random runs, by their seeds.

import { expect, test } from "vitest";
import type { PlannedKind } from "../../src/verification/faults/fault-plan.js";
import { type RandomRunResult, runRandom } from "../../src/verification/random-run.js";
import { replayCommand, shrink } from "../../src/verification/shrink.js";

/** Runs in one test, so that a run that hangs is found out soon. */
const RUNS_PER_TEST = 5;

/** The command that repeats what is left of a failed run, and what it breaks. */
async function failureOf(result: RandomRunResult): Promise<string> {
  const smallest = await shrink(result);
  const [first] = smallest.violations;
  return `${replayCommand(smallest)}  # ${first?.invariant}: ${first?.message}`;
}

/** Makes the tests that all those runs keep all invariants; gives the kinds of faults that will have happened. */
export function randomRuns(first: number, last: number): ReadonlySet<PlannedKind> {
  const fired = new Set<PlannedKind>();
  const batches = Array.from({ length: (last - first + 1) / RUNS_PER_TEST }, (_, batch) => ({
    from: first + batch * RUNS_PER_TEST,
    to: first + (batch + 1) * RUNS_PER_TEST - 1,
  }));
  test.each(batches)(
    "keep all invariants: seeds $from to $to",
    { timeout: 900_000 },
    async ({ from, to }) => {
      const failures: string[] = [];
      for (let seed = from; seed <= to; seed += 1) {
        const result = await runRandom({ seed });
        for (const kind of result.fired) fired.add(kind);
        if (result.violations.length > 0) failures.push(await failureOf(result));
      }
      expect(failures).toEqual([]);
    },
  );
  return fired;
}
