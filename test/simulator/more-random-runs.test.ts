// Enough random runs that every kind of fault happens in some.

import { describe, expect, test } from "vitest";
import { PLANNED_KINDS } from "../../src/simulator/fault-plan.js";
import { randomRuns } from "../support/random-runs.js";

describe("random runs", () => {
  const fired = randomRuns(21, 240);

  test("had every kind of fault happen", () => {
    expect(Array.from(fired).sort()).toEqual([...PLANNED_KINDS].sort());
  });
});
