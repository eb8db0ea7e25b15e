// Checks that randomized store runs pass, and that they fail when a bug is injected into the store.

import { afterEach, expect, test, vi } from "vitest";
import { Store } from "../../../src/store/store.js";
import { tryRandom } from "../../verification/random-run.js";
import { shrink } from "../../verification/shrink.js";
import { storyOf } from "../../verification/story.js";
import { playStoreRun } from "../../verification/workloads/store-run.js";

afterEach(() => void vi.restoreAllMocks());

test.each([1, 2, 3, 4, 20, 34, 36, 72])(
  "the randomized store run with seed %i violates no guarantee",
  async (seed) => {
    const { violation, story } = await playStoreRun(seed);
    expect(violation, story.join("\n")).toBeUndefined();
  },
);

test.each([
  [376, "the smaller side replaces no backup while a split heals"],
  [701, "no shard opens twice if a split begins before the store has opened"],
])("in the randomized simulation with seed %i, %s", async (seed) => {
  expect((await tryRandom({ seed })).violations).toEqual([]);
});

test("the trace hash of a randomized simulation is repeatable, and changes if the store behaves differently", async () => {
  const hashOfRun = async () =>
    (await tryRandom({ seed: 4, peers: 2, faults: [], hasStoreRun: true })).traceHash;
  const hash = await hashOfRun();
  expect(await hashOfRun()).toBe(hash);
  // Only the store workload of the simulation calls `take`, so this mock affects nothing else.
  vi.spyOn(Store.prototype, "take").mockImplementation(Store.prototype.get);
  expect(await hashOfRun()).not.toBe(hash);
});

test("a randomized simulation fails if the store is not linearizable, and its failure report ends with that violation", async () => {
  vi.spyOn(Store.prototype, "take").mockImplementation(Store.prototype.get);
  const failed = await tryRandom({ seed: 4, peers: 2, faults: [], hasStoreRun: true });
  expect(failed.violations).toMatchObject([{ invariant: "store" }]);
  expect((await storyOf(await shrink(failed))).at(-1)).toMatch(
    /BROKEN: store: .* is not linearizable/,
  );
});
