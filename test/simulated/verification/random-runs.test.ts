// Random clusters under random faults, one for each seed: no invariant is ever broken, and whatever fails is
// named by one command that repeats it.

import { describe, expect, test } from "vitest";
import { runRandom } from "../../../src/verification/random-run.js";
import { replayCommand } from "../../../src/verification/shrink.js";
import { randomRuns } from "../../support/random-runs.js";

describe("random runs", () => {
  randomRuns(1, 5);
});

describe("a run that is named by its command", () => {
  test("is the same run", async () => {
    for (const seed of [3, 4, 5]) {
      const result = await runRandom({ seed });
      const { peers, faults } = result;
      expect(replayCommand(result)).toBe(
        `gossip simulate --seed ${seed} --peers ${peers} --faults ${faults.join()}`,
      );
      expect(await runRandom({ seed, peers, faults })).toEqual(result);
    }
  });

  test("may have no faults", async () => {
    const result = await runRandom({ seed: 3, faults: [] });
    expect(result.fired).toEqual([]);
    expect(replayCommand(result)).toMatch(/ --faults none$/);
  });
});
