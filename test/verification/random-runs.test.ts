// Runs a random cluster under random faults for each seed. No invariant may be violated, and each run must be
// reproducible by a single command.

import { describe, expect, test } from "vitest";
import { randomRuns } from "../support/random-runs.js";
import { runRandom } from "./random-run.js";
import { replayCommand } from "./shrink.js";

describe("random runs", () => {
  randomRuns(1, 5);
});

describe("the replay command of a random run", () => {
  test("a randomized simulation's replay command names its seed, peer count and faults, and these reproduce the run exactly", {
    tags: "slow",
  }, async () => {
    for (const seed of [3, 4, 5]) {
      const result = await runRandom({ seed });
      const { peers, faults } = result;
      expect(replayCommand(result)).toBe(
        `npm run simulate -- --seed ${seed} --peers ${peers} --faults ${faults.join()}`,
      );
      expect(await runRandom({ seed, peers, faults })).toEqual(result);
    }
  });

  test("the replay command of a randomized simulation without faults ends with --faults none", async () => {
    const result = await runRandom({ seed: 3, faults: [] });
    expect(result.fired).toEqual([]);
    expect(replayCommand(result)).toMatch(/ --faults none$/);
  });
});
