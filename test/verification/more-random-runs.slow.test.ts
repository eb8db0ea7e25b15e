// Runs enough randomized simulations that every kind of fault occurs at least once.

import { describe, expect, test } from "vitest";
import { randomRuns } from "../support/random-runs.js";
import { drawFaultPlan, PLANNED_KINDS } from "./faults/fault-plan.js";
import { runRandom } from "./random-run.js";
import { drawShape } from "./run-shape.js";

const LAST_SEED = 40;

describe("random runs", () => {
  randomRuns(6, 10);
  const fired = randomRuns(11, LAST_SEED, ["release"]);

  test("additional random simulations cover every kind of fault that the earlier seeds never trigger, and violate no invariant", {
    tags: "release",
  }, async () => {
    const missing = new Set(PLANNED_KINDS.filter((kind) => !fired.has(kind)));
    for (let seed = LAST_SEED + 1; missing.size > 0 && seed <= 1_000; seed += 1) {
      const { faultsEndMs: endMs, hasLiar, isCrowded } = drawShape({ seed });
      if (!drawFaultPlan(seed, { endMs, hasLiar, isCrowded }).some(({ kind }) => missing.has(kind)))
        continue;
      const result = await runRandom({ seed });
      expect(result.violations, `seed ${seed}`).toEqual([]);
      for (const kind of result.fired) missing.delete(kind);
    }
    expect([...missing]).toEqual([]);
  });
});
