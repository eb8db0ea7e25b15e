// Tests how random simulations report a bug, using a deliberately broken membership protocol. A simulation must detect
// the bug, shrink the failure to the faults that cause it, and print a command that reproduces the failure exactly.

import { describe, expect, test, vi } from "vitest";
import type * as DialQueueModule from "../../src/membership/core/discovery/dial-queue.js";
import { type RandomRunResult, runRandom } from "./random-run.js";
import { replayCommand, shrink } from "./shrink.js";
import { storyOf } from "./story.js";

// The injected bug: an address is never redialled after one failed dial, so some splits never heal.
vi.mock("../../src/membership/core/discovery/dial-queue.js", async (importOriginal) => {
  const sound = await importOriginal<typeof DialQueueModule>();
  return {
    ...sound,
    DialQueue: class extends sound.DialQueue {
      override rest(address: string, _range: unknown, _now: number): void {
        super.rest(address, { baseMs: 1e9, maxMs: 1e9 }, 0);
      }
    },
  };
});

/** Finds the first seed whose run fails and has at least one fault that is irrelevant to the failure. */
async function failedRun(): Promise<RandomRunResult> {
  for (let seed = 0; seed < 200; seed += 1) {
    const result = await runRandom({ seed, peers: 4 });
    if (result.violations.length === 0) continue;
    const smallest = await shrink(result);
    if (smallest.faults.length < result.faults.length) return result;
  }
  return expect.fail("no run failed");
}

describe("a random run that fails", async () => {
  const failed = await failedRun();
  const smallest = await shrink(failed);
  const invariant = failed.violations[0]?.invariant;

  test("shrinking a failing random simulation yields a subset of its faults and no more peers, and the result breaks the same invariant", () => {
    expect(failed.faults).toEqual(expect.arrayContaining([...smallest.faults]));
    expect(smallest.violations[0]?.invariant).toBe(invariant);
    expect(smallest.peers).toBeLessThanOrEqual(failed.peers);
  });

  test("a shrunk failing simulation stops breaking its invariant if any one of its remaining faults is removed", async () => {
    const { seed, peers, faults, faultsForMs } = smallest;
    for (const left of faults) {
      const fewer = faults.filter((fault) => fault !== left);
      const without = await runRandom({ seed, peers, faultsForMs, faults: fewer });
      expect(without.violations[0]?.invariant).not.toBe(invariant);
    }
  });

  test("the replay command of a shrunk failing simulation reproduces it exactly, with the same trace hash", async () => {
    const command =
      /^npm run simulate -- --seed (\d+) --peers (\d+) --faults (none|[\d,]+)(?: --faults-for (\d+)ms)?$/;
    const flags = command.exec(replayCommand(smallest));
    const [, seed, peers, faults = "", faultsForMs] = flags ?? expect.fail("no command");
    const again = await runRandom({
      seed: Number(seed),
      peers: Number(peers),
      faults: faults === "none" ? [] : faults.split(",").map(Number),
      faultsForMs: faultsForMs === undefined ? undefined : Number(faultsForMs),
    });
    expect(again).toEqual(smallest);
    expect(again.traceHash).toBe(smallest.traceHash);
  });

  test("a failing random simulation is reported as a log of fewer than 50 lines that ends with the violation", async () => {
    const story = await storyOf(smallest);
    const [violation] = smallest.violations;
    expect(story.at(-1)).toContain(`BROKEN: ${invariant}: ${violation?.message}`);
    expect(story.length).toBeGreaterThan(1);
    expect(story.length).toBeLessThan(50);
  });
});

test("a random simulation without a violation has an empty failure log", async () => {
  const sound = await runRandom({ seed: 3, faults: [], peers: 2 });
  expect({ ...sound, violations: [] }).toEqual(sound);
  expect(await storyOf(sound)).toEqual([]);
});
