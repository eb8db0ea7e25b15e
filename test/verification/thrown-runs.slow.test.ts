// Tests that a random simulation that throws counts as failed: it is shrunk, and its printed timeline ends at the
// exception.
// @module-tag release

import { afterEach, expect, test, vi } from "vitest";
import { Simulator } from "../../src/simulator/world/simulator.js";
import { drawFaultPlan } from "./faults/fault-plan.js";
import { type RandomRunResult, runRandom, tryRandom } from "./random-run.js";
import { replayCommand, shrink } from "./shrink.js";
import { storyOf } from "./story.js";

/**
 * The time by which the planned faults have ended. Later crashes belong to the simulation's final checks, not to the
 * fault plan.
 */
const FAULTS_END_MS = 20_000;
/**
 * The number of faults in the simulation that this test shrinks, and the time before which they all start. Both are
 * small, because shrinking repeats the simulation many times.
 */
const FAULTS = 3;
const EARLY_MS = 4_000;

afterEach(() => void vi.restoreAllMocks());

/** Makes each planned crash throw an error, with a message that differs for each peer and time. */
function breakCrashes(): void {
  const { crash } = Simulator.prototype;
  vi.spyOn(Simulator.prototype, "crash").mockImplementation(function (this: Simulator, process) {
    if (this.nowMs < FAULTS_END_MS) throw new Error(`${process.name} at ${this.nowMs}`);
    crash.call(this, process);
  });
}

/** Finds the first seed whose run throws, and has other faults besides the crash. */
async function thrownRun(): Promise<RandomRunResult> {
  for (let seed = 0; seed < 10_000; seed += 1) {
    const early = drawFaultPlan(seed, { endMs: FAULTS_END_MS }).filter(
      ({ atMs }) => atMs < EARLY_MS,
    );
    if (early.length !== FAULTS || !early.some(({ kind }) => kind === "crash")) continue;
    const faults = early.map(({ number }) => number);
    const result = await tryRandom({ seed, peers: 3, faults });
    if (result.thrown !== undefined) return result;
  }
  return expect.fail("no run threw");
}

test("a random simulation that throws is shrunk to two peers and one fault, and its printed timeline ends with the exception", async () => {
  breakCrashes();
  const failed = await thrownRun();
  const { seed, peers, faults } = failed;
  await expect(runRandom({ seed, peers, faults })).rejects.toThrow(/^peer-\d at /);
  const smallest = await shrink(failed);
  expect(smallest.thrown?.error).toMatchObject({ message: expect.stringMatching(/^peer-\d at /) });
  expect(replayCommand(smallest)).toMatch(/ --peers 2 --faults \d+( --faults-for \d+ms)?$/);
  const story = await storyOf(smallest);
  expect(story.at(-1)).toMatch(/ s {2}THROWN: peer-\d at [\d.]+$/);
});
