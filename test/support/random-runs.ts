// Declares tests that run the simulator's randomized fault scenarios for a range of seeds.

import { expect, test } from "vitest";
import type { PlannedKind } from "../verification/faults/fault-plan.js";
import { type RandomRunResult, runRandom } from "../verification/random-run.js";
import { replayCommand, shrink } from "../verification/shrink.js";

/** The number of simulation runs in each test. It is small, so that a run that hangs is noticed soon. */
const RUNS_PER_TEST = 5;

/** Minimizes a failed simulation run. Returns the command that replays it, followed by the violated invariant. */
async function failureOf(result: RandomRunResult): Promise<string> {
  const smallest = await shrink(result);
  const [first] = smallest.violations;
  return `${replayCommand(smallest)}  # ${first?.invariant}: ${first?.message}`;
}

/**
 * Declares tests which check that the randomized simulations with seeds `first` to `last` violate no invariant. Returns
 * a set to which those tests, as they run, add each kind of fault that occurred.
 */
export function randomRuns(
  first: number,
  last: number,
  tags: string[] = [],
): ReadonlySet<PlannedKind> {
  const fired = new Set<PlannedKind>();
  const batches = Array.from({ length: (last - first + 1) / RUNS_PER_TEST }, (_, batch) => ({
    from: first + batch * RUNS_PER_TEST,
    to: first + (batch + 1) * RUNS_PER_TEST - 1,
  }));
  test.each(batches)(
    "the random runs with seeds $from to $to violate no invariant",
    { tags, timeout: 900_000 },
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
